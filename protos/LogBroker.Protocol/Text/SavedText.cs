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

    /// <summary>A reader stays strict after a UTF-8 mark only if its encoding has that mark as its preamble.</summary>
    private static readonly Encoding StrictUtf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>True if the bytes start with a byte-order mark of UTF-16.</summary>
    public static bool HasUtf16Mark(ReadOnlySpan<byte> start) => start is [0xff, 0xfe, ..] or [0xfe, 0xff, ..];

    /// <summary>Decodes a file as UTF-8, or as its byte-order mark says.</summary>
    /// <exception cref="FormatException">It is not such text. The message follows the file's name, and says what to do.</exception>
    public static string Decode(byte[] content)
    {
        string text;
        try
        {
            text = Read(content, StrictUtf8);
        }
        catch (DecoderFallbackException e)
        {
            throw new FormatException("is not UTF-8 text; save it as UTF-8", e);
        }

        return text.Contains('\0')
            ? throw new FormatException("has NUL bytes: it is UTF-16 without a byte-order mark, or not a text file; save it as UTF-8")
            : text;
    }

    /// <summary>
    /// Decodes a PEM or JSON file that a node needs to start. Its comments may be in any code page, so bytes that are not UTF-8 become
    /// <paramref name="replacement"/>. UTF-16 needs no mark: in these formats the first character is ASCII, and never NUL.
    /// </summary>
    /// <exception cref="FormatException">It is malformed UTF-16. The message follows the file's name, and says what to do.</exception>
    public static string DecodeLeniently(byte[] content, string replacement = "\ufffd") => Read(content, content switch
    {
        [not 0, 0, ..] => Encoding.Unicode,
        [0, not 0, ..] => Encoding.BigEndianUnicode,
        _ => Encoding.GetEncoding("utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback(replacement)),
    });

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
            0xfeff => "a byte-order mark: files were joined there",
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

    private static string Read(byte[] content, Encoding unmarked)
    {
        using var reader = new StreamReader(new MemoryStream(content), unmarked, detectEncodingFromByteOrderMarks: true);
        string text = reader.ReadToEnd();

        // The reader replaces invalid UTF-16 and UTF-32 without an error. Such text no longer encodes to the file's bytes.
        Encoding used = reader.CurrentEncoding;
        if (used is not UTF8Encoding && !content.AsSpan().EndsWith(used.GetBytes(text)))
        {
            throw new FormatException(
                $"is not valid {used.WebName}: files in two encodings were joined, or it is truncated; save it as UTF-8");
        }

        // Files that were joined have a mark each.
        return text.Replace("\n\ufeff", "\n", StringComparison.Ordinal);
    }
}
