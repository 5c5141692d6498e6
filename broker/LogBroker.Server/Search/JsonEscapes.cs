using System.Globalization;
using System.Text;

namespace LogBroker.Server;

/// <summary>The escapes of JSON strings, in bytes that need not be JSON: what is no escape stays as it is. Pure.</summary>
internal static class JsonEscapes
{
    /// <summary>The characters that have an escape of two bytes.</summary>
    public static ReadOnlySpan<byte> Short => "\"\\/\b\f\n\r\t"u8;

    /// <summary>
    /// Reads the escape at the backslash that the bytes begin with, and returns its length; 0 when it is none. Half a surrogate pair is
    /// U+FFFD.
    /// </summary>
    public static int Read(ReadOnlySpan<byte> bytes, out Rune rune)
    {
        if (TryReadCode(bytes, out char code))
        {
            if (char.IsHighSurrogate(code) && TryReadCode(bytes[6..], out char low) && Rune.TryCreate(code, low, out rune))
            {
                return 12;
            }

            rune = char.IsSurrogate(code) ? Rune.ReplacementChar : new Rune(code);
            return 6;
        }

        int known = bytes.Length < 2 ? -1 : "\"\\/bfnrt"u8.IndexOf(bytes[1]);
        rune = known < 0 ? default : new Rune(Short[known]);
        return known < 0 ? 0 : 2;
    }

    /// <summary>Writes the bytes with UTF-8 in the place of their escapes, which is never longer. Returns what was written.</summary>
    public static ReadOnlySpan<byte> Unescape(ReadOnlySpan<byte> bytes, Span<byte> destination)
    {
        int written = 0;
        for (int plain; (plain = bytes.IndexOf((byte)'\\')) >= 0;)
        {
            bytes[..plain].CopyTo(destination[written..]);
            written += plain;
            int length = Read(bytes[plain..], out Rune rune);
            written += (length == 0 ? new Rune('\\') : rune).EncodeToUtf8(destination[written..]);
            bytes = bytes[(plain + Math.Max(length, 1))..];
        }

        bytes.CopyTo(destination[written..]);
        return destination[..(written + bytes.Length)];
    }

    private static bool TryReadCode(ReadOnlySpan<byte> bytes, out char code)
    {
        ushort value = 0;
        bool isCode = bytes is [(byte)'\\', (byte)'u', _, _, _, not 0, ..]
            && ushort.TryParse(bytes[2..6], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value);
        code = (char)value;
        return isCode;
    }
}
