using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Translates the RE2 regular expressions of Kafka clients to .NET syntax, and rejects constructs that RE2 lacks. Other errors, such as a
/// missing parenthesis, are found when .NET parses the result. Pure.
/// </summary>
internal static class Re2Pattern
{
    private const string PlainEscapes = "abBdDfnprPsStvwWxAz01234567";
    private const string Flags = "imsU-";

    private static readonly Dictionary<string, string> Classes = new(StringComparer.Ordinal)
    {
        ["alnum"] = "0-9A-Za-z",
        ["alpha"] = "A-Za-z",
        ["ascii"] = @"\x00-\x7F",
        ["blank"] = @"\t ",
        ["cntrl"] = @"\x00-\x1F\x7F",
        ["digit"] = "0-9",
        ["graph"] = "!-~",
        ["lower"] = "a-z",
        ["print"] = " -~",
        ["punct"] = @"!-/:-@\[-`{-~",
        ["space"] = @"\t\n\v\f\r ",
        ["upper"] = "A-Z",
        ["word"] = "0-9A-Za-z_",
        ["xdigit"] = "0-9A-Fa-f",
    };

    /// <summary>Translates an expression. <c>problem</c> describes an unsupported construct, or is "".</summary>
    public static bool TryTranslate(string re2, out string dotNet, out string problem)
    {
        var output = new StringBuilder(re2.Length);
        bool isInClass = false;
        problem = "";
        for (int at = 0; at < re2.Length && problem.Length == 0;)
        {
            char c = re2[at];
            if (c == '\\')
            {
                at = Escape(re2, at, output, ref problem);
            }
            else if (isInClass)
            {
                at = InClass(re2, at, output, ref isInClass, ref problem);
            }
            else if (c == '(' && at + 1 < re2.Length && re2[at + 1] == '?')
            {
                at = Group(re2, at, output, ref problem);
            }
            else if (c == '[')
            {
                // A closing bracket is a literal if it comes first in the class.
                int length = re2.AsSpan(at + 1) switch
                {
                    ['^', ']', ..] => 3,
                    [']' or '^', ..] => 2,
                    _ => 1,
                };
                output.Append(re2, at, length);
                at += length;
                isInClass = true;
            }
            else
            {
                output.Append(c);
                at++;
            }
        }

        dotNet = output.ToString();
        return problem.Length == 0;
    }

    private static int InClass(string re2, int at, StringBuilder output, ref bool isInClass, ref string problem)
    {
        int end = re2.AsSpan(at).StartsWith("[:") ? re2.IndexOf(":]", at + 2, StringComparison.Ordinal) : -1;
        if (end > 0)
        {
            string name = re2[(at + 2)..end];
            if (!Classes.TryGetValue(name, out string? characters))
            {
                problem = $"has the class [:{name}:], which is not supported";
            }

            output.Append(characters);
            return end + 2;
        }

        isInClass = re2[at] != ']';
        output.Append(re2[at] == '[' ? @"\[" : re2[at].ToString()); // in .NET, a bracket starts a class subtraction
        return at + 1;
    }

    private static int Escape(string re2, int at, StringBuilder output, ref string problem)
    {
        if (at + 1 == re2.Length)
        {
            problem = "ends with a backslash";
            return at + 1;
        }

        char kind = re2[at + 1];
        if (kind == 'Q')
        {
            int end = re2.IndexOf(@"\E", at, StringComparison.Ordinal);
            output.Append(Regex.Escape(re2[(at + 2)..(end < 0 ? re2.Length : end)]));
            return end < 0 ? re2.Length : end + 2;
        }

        if (kind is 'p' or 'P' && at + 2 < re2.Length && re2[at + 2] != '{')
        {
            output.Append('\\').Append(kind).Append('{').Append(re2[at + 2]).Append('}');
            return at + 3;
        }

        if (kind == 'x' && at + 2 < re2.Length && re2[at + 2] == '{')
        {
            int end = re2.IndexOf('}', at);
            ReadOnlySpan<char> digits = re2.AsSpan(at + 3, Math.Max(end - at - 3, 0));
            bool isCharacter = ushort.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort code);
            problem = isCharacter ? "" : @"has \x{…} without a character of up to four hex digits";
            output.Append(CultureInfo.InvariantCulture, $@"\u{code:X4}");
            return isCharacter ? end + 1 : re2.Length;
        }

        if (char.IsAsciiLetterOrDigit(kind) && !PlainEscapes.Contains(kind, StringComparison.Ordinal))
        {
            problem = $@"has \{kind}, which RE2 does not know";
        }

        output.Append('\\').Append(kind);
        return at + 2;
    }

    private static int Group(string re2, int at, StringBuilder output, ref string problem)
    {
        ReadOnlySpan<char> rest = re2.AsSpan(at + 2);
        if (rest.StartsWith("P<") || (rest.StartsWith("<") && !rest.StartsWith("<=") && !rest.StartsWith("<!")))
        {
            output.Append("(?<");
            return at + (rest[0] == 'P' ? 4 : 3);
        }

        int flags = 0;
        while (flags < rest.Length && Flags.Contains(rest[flags], StringComparison.Ordinal))
        {
            flags++;
        }

        if (flags == rest.Length || rest[flags] is not (':' or ')'))
        {
            problem = $"has {re2[at..Math.Min(at + 4, re2.Length)]}…, which RE2 does not know";
            return re2.Length;
        }

        // Patterns match whole names, so greediness does not matter.
        string known = rest[..flags].ToString().Replace("U", "", StringComparison.Ordinal).TrimEnd('-');
        bool isNothing = known.Length == 0 && rest[flags] == ')';
        output.Append(isNothing ? "" : $"(?{known}{rest[flags]}");
        return at + 2 + flags + 1;
    }
}
