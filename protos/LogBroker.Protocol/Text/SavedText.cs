using System.Globalization;
using System.Text;

namespace LogBroker.Protocol;

/// <summary>
/// Text files as editors, Windows and spreadsheets save them: with a byte-order mark, in UTF-16, with characters that only look like
/// what a program expects. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SavedText
{
    /// <summary>The UTF-8 byte-order mark.</summary>
    public static ReadOnlySpan<byte> Utf8Mark => [0xef, 0xbb, 0xbf];

    private const char MarkChar = '\ufeff';

    private static readonly Encoding Utf16Little = new UnicodeEncoding(false, false, throwOnInvalidBytes: true);
    private static readonly Encoding Utf16Big = new UnicodeEncoding(true, false, throwOnInvalidBytes: true);

    /// <summary>Returns the UTF-16 encoding that the text's byte-order mark indicates, or null.</summary>
    public static Encoding? Utf16ByMark(ReadOnlySpan<byte> start) => start switch
    {
        [0xff, 0xfe, ..] => Utf16Little,
        [0xfe, 0xff, ..] => Utf16Big,
        _ => null,
    };

    /// <summary>Detects UTF-16 with or without a byte-order mark, in a text that begins with an ASCII character, as JSON does.</summary>
    public static Encoding? Utf16OfAscii(ReadOnlySpan<byte> start) => Utf16ByMark(start) ?? start switch
    {
        [> 0 and < 0x80, 0, ..] => Utf16Little,
        [0, > 0 and < 0x80, ..] => Utf16Big,
        _ => null,
    };

    /// <summary>Converts a file that begins with an ASCII character to UTF-8, and removes byte-order marks at line starts.</summary>
    /// <exception cref="FormatException">It begins in UTF-16 and continues in another encoding.</exception>
    public static byte[] ToUtf8(byte[] content)
    {
        if (Utf16OfAscii(content) is { } utf16)
        {
            try
            {
                content = Encoding.UTF8.GetBytes(utf16.GetString(content));
            }
            catch (DecoderFallbackException e)
            {
                throw new FormatException(
                    $"begins in UTF-16, which ends at byte {e.Index}: files in two encodings were joined, or it is truncated");
            }
        }

        return content.AsSpan().IndexOf(Utf8Mark) < 0 ? content : WithoutMarks(content);
    }

    /// <summary>
    /// Describes the character at the position of a parse error, if it is invisible or easily mistaken for another; else returns null.
    /// </summary>
    /// <param name="utf8">The text.</param>
    /// <param name="line">The line, from 0.</param>
    /// <param name="byteInLine">The byte within it, from 0.</param>
    public static string? Disguise(ReadOnlySpan<byte> utf8, long line, long byteInLine)
    {
        for (; line > 0; line--)
        {
            int end = utf8.IndexOf((byte)'\n');
            if (end < 0)
            {
                return null;
            }

            utf8 = utf8[(end + 1)..];
        }

        if (byteInLine < 0 || byteInLine >= utf8.Length || Rune.DecodeFromUtf8(utf8[(int)byteInLine..], out Rune rune, out _) != 0)
        {
            return null;
        }

        string? name = rune.Value switch
        {
            0 => "a NUL byte: part of the file is in UTF-16, or it is not text",
            MarkChar => "a byte-order mark: files were joined there",
            0x00a0 or 0x202f or 0x2007 => "a non-breaking space in place of a space",
            0x200b or 0x200c or 0x200d or 0x2060 => "an invisible zero-width space",
            0x201c or 0x201d or 0x201e or 0x00ab or 0x00bb or 0x2033 => "a typographic quotation mark in place of \"",
            0x2018 or 0x2019 or 0x201a => "a typographic apostrophe",
            0x2013 or 0x2014 or 0x2212 => "a dash in place of -",
            0xff0c or 0xff1a => "a full-width character",
            _ => null,
        };
        return name is null ? null : $"{name} (U+{rune.Value.ToString("X4", CultureInfo.InvariantCulture)})";
    }

    /// <summary>Removes byte-order marks at line starts, where concatenated files have them. Within a line they are content.</summary>
    private static byte[] WithoutMarks(ReadOnlySpan<byte> utf8)
    {
        byte[] clean = new byte[utf8.Length];
        int length = 0;
        while (!utf8.IsEmpty)
        {
            if (utf8.StartsWith(Utf8Mark))
            {
                utf8 = utf8[Utf8Mark.Length..];
            }

            int lineEnd = utf8.IndexOf((byte)'\n');
            ReadOnlySpan<byte> line = lineEnd < 0 ? utf8 : utf8[..(lineEnd + 1)];
            line.CopyTo(clean.AsSpan(length));
            length += line.Length;
            utf8 = utf8[line.Length..];
        }

        return clean[..length];
    }
}
