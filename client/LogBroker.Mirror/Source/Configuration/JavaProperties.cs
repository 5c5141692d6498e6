using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Source.Configuration;

/// <summary>A file in the syntax of <c>java.util.Properties</c>. Values are trimmed, as Kafka trims them.</summary>
internal sealed partial class JavaProperties
{
    private readonly Dictionary<string, (string Value, int Line)> _entries = new(StringComparer.Ordinal);
    private readonly string _file;

    /// <exception cref="SourceException">The content is not text, or has an invalid escape.</exception>
    public JavaProperties(string file, byte[] content)
    {
        _file = file;
        string[] lines = Decode(content).Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        for (int at = 0; at < lines.Length; at++)
        {
            string line = lines[at].TrimStart();
            if (line is "" or ['#' or '!', ..])
            {
                continue;
            }

            int number = at + 1;
            var joined = new StringBuilder();
            while (IsContinued(line))
            {
                joined.Append(line.TrimEnd()[..^1]);
                line = ++at < lines.Length ? lines[at].TrimStart() : "";
            }

            Match entry = Entry().Match(joined.Append(line).ToString());
            _entries[Unescape(entry.Groups["key"].Value, number)] = (Unescape(entry.Groups["value"].Value, number).Trim(), number);
        }
    }

    /// <summary>The key's last value, or null.</summary>
    public string? this[string key]
    {
        get
        {
            if (!_entries.TryGetValue(key, out var entry))
            {
                return null;
            }

            return _entries.ContainsKey("config.providers") && ProviderVariable().IsMatch(entry.Value)
                ? throw Invalid(key, "uses a config provider, which is not supported; write the value into the file")
                : entry.Value;
        }
    }

    /// <summary>Java's key, unless only librdkafka's key for the same setting is in the file.</summary>
    public string FirstSet(string javaKey, string librdkafkaKey) =>
        !_entries.ContainsKey(javaKey) && _entries.ContainsKey(librdkafkaKey) ? librdkafkaKey : javaKey;

    /// <summary>The key's value for a message. A missing line break may have put a secret into it, so such a value is hidden.</summary>
    public string Show(string key) => this[key] is { } value && !SecretMarker().IsMatch(value)
        ? $"\"{string.Concat(value.Select(c => char.IsControl(c) ? '?' : c))}\""
        : "(hidden, because it may contain a secret)";

    /// <summary>An error that names the file, the line and the key.</summary>
    public SourceException Invalid(string key, string problem) =>
        Invalid(_entries.TryGetValue(key, out var entry) ? $", line {entry.Line}: {key} {problem}" : $": {key} {problem}");

    private SourceException Invalid(string suffix) => new(SourceFailure.Configuration, _file + suffix);

    /// <summary>Unlike Java, allows spaces after the backslash. They cannot be meant as content, because values are trimmed.</summary>
    private static bool IsContinued(string line) => (line.TrimEnd().Length - line.TrimEnd().TrimEnd('\\').Length) % 2 == 1;

    private string Decode(byte[] content)
    {
        try
        {
            return SavedText.Decode(content);
        }
        catch (FormatException e)
        {
            throw Invalid(" " + e.Message);
        }
    }

    private string Unescape(string text, int line) => Escape().Replace(text, escape => escape.Value[1..] switch
    {
        "t" => "\t",
        "n" => "\n",
        "r" => "\r",
        "f" => "\f",
        "u" => throw Invalid($@", line {line}: \u needs four hexadecimal digits; write a backslash as \\"),
        ['u', .. var digits] => ((char)int.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture)).ToString(),
        var other => other,
    });

    [GeneratedRegex(@"^(?<key>(?:\\.|[^\\=:\s])*)\s*[=:]?(?<value>.*)$")]
    private static partial Regex Entry();

    [GeneratedRegex(@"\\(?:u[0-9a-fA-F]{4}|.)")]
    private static partial Regex Escape();

    [GeneratedRegex(@"\$\{\w+:[^}]*\}")]
    private static partial Regex ProviderVariable();

    [GeneratedRegex(@"=|password|-----|user\.info|\.secret|.{300}", RegexOptions.IgnoreCase)]
    private static partial Regex SecretMarker();
}
