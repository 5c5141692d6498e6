using System.Text.Json;
using System.Text.Json.Serialization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>How far <c>produce --follow</c> has come, as <c>--state</c> keeps it.</summary>
/// <param name="Topic">Where the records went.</param>
/// <param name="Mark">The file.</param>
/// <param name="Records">How many of its records are done.</param>
internal sealed partial record FollowState(string Topic, FileMark Mark, long Records)
{
    private const int BytesMax = 16 * 1024 * 1024;

    /// <summary>With <c>--from end</c>: the records that end within so many bytes of the file are not sent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long OldBytes { get; init; }

    /// <summary>With <c>-i csv</c>: what the rows are read by.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public CsvHeader? Header { get; init; }

    /// <summary>Reads it; null when the file is not there or empty.</summary>
    /// <exception cref="CliException">The file is something else, or is for another topic.</exception>
    public static FollowState? Load(string path, string topic)
    {
        const string Way = "name another file, or delete this one to begin anew";
        if (new FileInfo(path) is not { Exists: true, Length: > 0 and var length })
        {
            return null;
        }

        FollowState? state;
        try
        {
            state = length > BytesMax
                ? null
                : JsonSerializer.Deserialize(SavedText.ToUtf8(File.ReadAllBytes(path)), Json.Default.FollowState);
        }
        catch (JsonException)
        {
            state = null;
        }

        return state is not { Records: >= 0, Mark.Bytes: >= 0, OldBytes: >= 0, Header: not { Separator: '"' or '\r' or '\n' } }
            ? throw CliException.Usage($"--state: {path} is no state of produce", Way)
            : state.Topic != topic ? throw CliException.Usage($"--state: {path} is for topic {ShownValue.Of(state.Topic)}", Way)
            : state;
    }

    /// <summary>Replaces the file in one step.</summary>
    /// <exception cref="CliException">It cannot be written.</exception>
    public void Save(string path)
    {
        try
        {
            using var replacement = new FileReplacement();
            replacement.Add(path, JsonSerializer.Serialize(this, Json.Default.FollowState) + "\n", isSecret: false);
            replacement.Commit();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Unexpected, $"--state: cannot write {path}: {e.Message}");
        }
    }

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(FollowState))]
    private sealed partial class Json : JsonSerializerContext;
}
