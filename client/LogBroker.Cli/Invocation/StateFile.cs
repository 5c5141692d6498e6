using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The JSON file of <c>--state</c>, from which a command resumes.</summary>
internal static class StateFile
{
    /// <summary>The hint for a file that does not belong to the command.</summary>
    public const string OtherFileHint = "name another file, or delete this one to start again";

    private const int BytesMax = 16 * 1024 * 1024;

    /// <summary>Reads the state; null when the file is missing or empty.</summary>
    /// <exception cref="CliException">The file is unreadable, or is not this command's state.</exception>
    public static T? Load<T>(string path, JsonTypeInfo<T> type, string command, Func<T, bool> isValid)
        where T : class
    {
        if (new FileInfo(path) is not { Exists: true, Length: > 0 and var length })
        {
            return null;
        }

        T? state;
        try
        {
            state = length > BytesMax ? null : JsonSerializer.Deserialize(SavedText.Decode(File.ReadAllBytes(path)), type);
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            state = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Unexpected, $"--state: cannot read {path}: {e.Message}");
        }

        return state is not null && isValid(state)
            ? state
            : throw CliException.Usage($"--state: {path} is not a state file of {command}", OtherFileHint);
    }

    /// <summary>Replaces the file atomically.</summary>
    /// <exception cref="CliException">It cannot be written.</exception>
    public static void Save<T>(string path, T state, JsonTypeInfo<T> type)
    {
        try
        {
            using var replacement = new FileReplacement();
            replacement.Add(path, JsonSerializer.Serialize(state, type) + "\n", isSecret: false);
            replacement.Commit();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Unexpected, $"--state: cannot write {path}: {e.Message}");
        }
    }
}
