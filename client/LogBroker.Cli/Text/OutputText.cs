using System.Globalization;
using System.Text;

namespace LogBroker.Cli;

/// <summary>Values of an <see cref="OutputRecord"/> as text.</summary>
internal static class OutputText
{
    /// <summary>The culture-independent plain form, as used in TSV.</summary>
    public static string Plain(object? value) => value switch
    {
        null => "",
        string text => text,
        ReadOnlyMemory<byte> bytes => Hex(bytes.Span),
        bool flag => flag ? "true" : "false",
        IReadOnlyList<int> list => string.Join(',', list),
        IReadOnlyList<long> list => string.Join(',', list),
        IReadOnlyList<string> list => string.Join(',', list),
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => throw new InvalidOperationException("a record holds only plain values"),
    };

    /// <summary>
    /// Formats a TSV value so that different values never look the same. Backslash, tab and line ends are <c>\\ \t \n \r</c>. An unknown
    /// (null) value is written as empty, which is unambiguous because the broker's own values are never empty.
    /// </summary>
    public static string Tsv(object? value)
    {
        if (value is ReadOnlyMemory<byte> bytes)
        {
            return Tsv((ReadOnlyMemory<byte>?)bytes);
        }

        string text = Plain(value);
        string escaped = text.AsSpan().IndexOfAny("\\\t\n\r") < 0
            ? text
            : text.Replace("\\", "\\\\").Replace("\t", "\\t").Replace("\n", "\\n").Replace("\r", "\\r");
        return IsLikeHex(text) ? "\\x30" + escaped[1..] : escaped;
    }

    /// <summary>Formats record bytes for TSV: as text if <see cref="IsText"/>, else as <see cref="Hex"/>. Null is <c>\N</c>.</summary>
    public static string Tsv(ReadOnlyMemory<byte>? bytes)
    {
        if (bytes is not { } some)
        {
            return "\\N";
        }

        return IsText(some.Span) ? Tsv((object)Encoding.UTF8.GetString(some.Span)) : Hex(some.Span);
    }

    /// <summary>True for UTF-8 without zero bytes. Zeros mean binary: small integers are valid UTF-8, and shells drop zero bytes.</summary>
    public static bool IsText(ReadOnlySpan<byte> bytes) => RecordJson.IsText(bytes) && !bytes.Contains((byte)0);

    /// <summary>Formats binary data: <c>0xff006b</c>.</summary>
    public static string Hex(ReadOnlySpan<byte> bytes) => "0x" + Convert.ToHexStringLower(bytes);

    /// <summary>True for text that could be mistaken for binary data formatted by <see cref="Hex"/>.</summary>
    private static bool IsLikeHex(string text) =>
        text.StartsWith("0x", StringComparison.Ordinal) && text.Length % 2 == 0 && text.AsSpan(2).IndexOfAnyExcept("0123456789abcdef") < 0
        && !IsText(Convert.FromHexString(text.AsSpan(2)));

    /// <summary>Escapes control characters as <c>\n</c>, <c>\t</c> or <c>\xHH</c>, so that data cannot control the terminal.</summary>
    public static string EscapeControlChars(string text) => ControlChars.Escape(text);

    /// <summary>Converts a field name to a column title: <c>logStartOffset</c> becomes <c>LOG START OFFSET</c>.</summary>
    public static string Title(string name)
    {
        var title = new StringBuilder(name.Length + 4);
        foreach (char c in name)
        {
            if (char.IsUpper(c))
            {
                title.Append(' ');
            }

            title.Append(char.ToUpperInvariant(c));
        }

        return title.ToString();
    }
}
