using System.Collections;
using System.Text;
using System.Text.Json;
using LogBroker.Protocol;

namespace LogBroker.Server.Configuration;

/// <summary>A raw value from one source. Its key name may be unknown.</summary>
public readonly record struct RawConfigValue(string Name, string Text, ConfigOrigin Origin, string Source);

/// <summary>Collects the raw values of each source; validates only the syntax of the file.</summary>
public static class ConfigSources
{
    /// <summary>The prefix of every environment variable that is a configuration key.</summary>
    internal const string EnvironmentPrefix = "LOGBROKER__";

    /// <summary>Precedes a variable's name in messages, unless the variable was read from a file.</summary>
    public const string EnvironmentPlace = "environment variable";

    internal const long FileBytesMax = 1024 * 1024;

    /// <summary>Replaces bytes that are not UTF-8. JSON allows this control character in a comment, and nowhere else.</summary>
    private const char Undecodable = '\u0001';

    /// <summary>Every <c>LOGBROKER__Section__Key</c> variable, by name. Its source is <paramref name="place"/> and its name.</summary>
    public static IEnumerable<RawConfigValue> FromEnvironment(IDictionary variables, string place = EnvironmentPlace) =>
        EntriesOf(variables)
            .Where(entry => entry.Name.StartsWith(EnvironmentPrefix, StringComparison.OrdinalIgnoreCase))
            .Select(entry => new RawConfigValue(
                entry.Name[EnvironmentPrefix.Length..].Replace("__", ":", StringComparison.Ordinal),
                entry.Text,
                ConfigOrigin.Environment,
                $"{place} {entry.Name}"));

    /// <summary>All variables, by name. Strips the byte-order mark that an env file may add.</summary>
    internal static IEnumerable<(string Name, string Text)> EntriesOf(IDictionary variables) => variables.Keys.Cast<string>()
        .Select(name => (Name: name.TrimStart('\ufeff'), Text: (string?)variables[name] ?? ""))
        .OrderBy(entry => entry.Name, StringComparer.Ordinal);

    /// <summary>
    /// Reads every leaf of a JSON file: sections are objects, keys are their members, and comments are allowed. Adds errors to
    /// <paramref name="errors"/>.
    /// </summary>
    internal static IReadOnlyList<RawConfigValue> FromFile(string path, List<ConfigError> errors)
    {
        byte[] text = [];
        try
        {
            var file = new FileInfo(path);
            if (file.Exists && file.Length > FileBytesMax)
            {
                throw new IOException($"the file is larger than {FileBytesMax} bytes");
            }

            text = Encoding.UTF8.GetBytes(SavedText.DecodeLeniently(File.ReadAllBytes(path), $"{Undecodable}"));
            var options = new JsonDocumentOptions
            {
                AllowDuplicateProperties = false,
                AllowTrailingCommas = true,
                CommentHandling = JsonCommentHandling.Skip,
            };
            using var document = JsonDocument.Parse(text, options);
            var values = new List<RawConfigValue>();
            Walk(document.RootElement, "", path, values, errors);
            return values;
        }
        catch (JsonException e) when (e.LineNumber is { } line && HasUndecodable(text, line))
        {
            errors.Add(new ConfigError(path, "", null, $"line {line + 1} has bytes that are not UTF-8 text", "save the file as UTF-8"));
        }
        catch (JsonException e)
        {
            errors.Add(new ConfigError(path, "", null, ProblemOf(text, e), "correct it, or start without --config"));
        }
        catch (FormatException e)
        {
            errors.Add(new ConfigError(path, "", null, e.Message, "or start without --config"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            errors.Add(new ConfigError(path, "", null, $"cannot be read: {e.Message}", "name a readable file with --config"));
        }

        return [];
    }

    private static bool HasUndecodable(byte[] text, long line) =>
        Encoding.UTF8.GetString(text).Split('\n').ElementAtOrDefault((int)line)?.Contains(Undecodable) == true;

    private static string ProblemOf(byte[] text, JsonException e)
    {
        if (text.AsSpan().IndexOfAnyExcept(" \t\r\n"u8) < 0)
        {
            return "is empty; it must contain at least {}";
        }

        if (e.LineNumber is not { } line || e.BytePositionInLine is not { } column)
        {
            return "is not valid JSON: " + e.Message;
        }

        string? lookalike = SavedText.Disguise(text, line, column);
        return $"is not valid JSON at line {line + 1}, byte {column + 1}" + (lookalike is null ? "" : $": there is {lookalike}");
    }

    private static void Walk(JsonElement element, string name, string path, List<RawConfigValue> values, List<ConfigError> errors)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.Object:
                foreach (var member in element.EnumerateObject())
                {
                    Walk(member.Value, name.Length == 0 ? member.Name : name + ":" + member.Name, path, values, errors);
                }

                break;
            case JsonValueKind.String:
                values.Add(new RawConfigValue(name, element.GetString()!, ConfigOrigin.File, path));
                break;
            case JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False when name.Length > 0:
                values.Add(new RawConfigValue(name, element.GetRawText(), ConfigOrigin.File, path));
                break;
            default:
                errors.Add(new ConfigError(
                    path, name, element.GetRawText(), "is neither text, number nor true/false", "give a single value"));
                break;
        }
    }
}
