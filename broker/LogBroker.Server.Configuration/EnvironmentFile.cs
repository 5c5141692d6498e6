using System.Text;
using System.Text.RegularExpressions;

namespace LogBroker.Server.Configuration;

/// <summary>
/// Reads a file of variables by the rules of <c>EnvironmentFile=</c> in systemd.exec(5). What systemd would silently skip, or take for part
/// of a value although it looks like a comment, is an error. Messages never quote a line, which may hold a credential.
/// </summary>
public static partial class EnvironmentFile
{
    /// <summary>Returns the variables, and adds errors to <paramref name="errors"/>.</summary>
    public static Dictionary<string, string> Read(string path, List<ConfigError> errors)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            var bytes = new byte[ConfigSources.FileBytesMax + 1];
            int length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length < bytes.Length
                ? Parse(Encoding.UTF8.GetString(bytes, 0, length), path, errors)
                : throw new IOException($"the file is larger than {ConfigSources.FileBytesMax} bytes");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            string problem = "cannot be read: " + e.Message.TrimEnd('.');
            errors.Add(new(path, "", null, problem, "name a readable file with --env-file, or run this as a user who may read it"));
            return [];
        }
    }

    internal static Dictionary<string, string> Parse(string text, string path, List<ConfigError> errors)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        if (text.Contains('\0', StringComparison.Ordinal))
        {
            errors.Add(new(path, "", null, "has NUL bytes, as UTF-16 does", "save it as UTF-8"));
            return variables;
        }

        foreach (Match entry in Entry().Matches(text))
        {
            if (MistakeOf(entry) is var (problem, remedy))
            {
                int line = text.AsSpan(0, entry.Index).Count('\n') + 1;
                errors.Add(new($"{path}, line {line}", entry.Groups["name"].Value, null, problem, remedy));
            }
            else if (entry.Groups["name"].Success)
            {
                variables[entry.Groups["name"].Value] = ValueOf(entry);
            }
        }

        return variables;
    }

    private static (string Problem, string Remedy)? MistakeOf(Match entry)
    {
        if (entry.Groups["comment"].Success)
        {
            return entry.Value.EndsWith('\\')
                ? ("the comment ends with a backslash, so systemd before version 254 skips the next line too", "remove the backslash")
                : null;
        }

        if (!entry.Groups["name"].Success)
        {
            return entry.Value.StartsWith('\ufeff')
                ? ("systemd skips a variable after a byte-order mark", "save the file as UTF-8 without one")
                : ("systemd skips this line", "write NAME=VALUE, as in LOGBROKER__Node__Id=1, without `export`; or begin a comment with #");
        }

        if (entry.Value.Contains('\ufffd', StringComparison.Ordinal))
        {
            return ("the value is not UTF-8", "save the file as UTF-8");
        }

        string unquoted = entry.Groups["unquoted"].Value;
        if (unquoted is ['"' or '\'', ..])
        {
            return ("the quote is never closed, so systemd takes the rest of the file for the value", "close it");
        }

        return Comment().IsMatch(unquoted)
            ? ("systemd takes the comment for part of the value", "put it on a line of its own, or quote a value that has \" #\"")
            : null;
    }

    private static string ValueOf(Match entry)
    {
        var value = new StringBuilder();
        foreach (Capture quoted in entry.Groups["quoted"].Captures)
        {
            string inner = quoted.Value[1..^1];
            value.Append(quoted.Value[0] == '"' ? EscapeInQuotes().Replace(inner, "$1") : inner);
        }

        return value.Append(Escape().Replace(entry.Groups["unquoted"].Value, "$1").TrimEnd(' ', '\t')).ToString();
    }

    /// <summary>Matches a comment, an assignment with its continuation lines, or any other line that is not blank.</summary>
    [GeneratedRegex(
        """
          \ufeff? [ \t]* (?<comment> [\#;] [^\r\n]* | (?<=\ufeff) (?=[\r\n]|\z) )
        | (?<name> [A-Za-z_][A-Za-z0-9_]* ) [ \t]* = [ \t]*
          (?: (?<quoted> '[^']*' | "(?:\\.|[^"\\])*" ) [ \t]* )*
          (?<unquoted> (?:\\.?|[^\\\r\n])* )
        | [^ \t\r\n] [^\r\n]*
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline)]
    private static partial Regex Entry();

    [GeneratedRegex(@"(^|[ \t])#")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\\(?:[\r\n]|\z|(.))")]
    private static partial Regex Escape();

    [GeneratedRegex("""\\(?:\n|(["\\`$]))""")]
    private static partial Regex EscapeInQuotes();
}
