using System.Runtime.CompilerServices;
using System.Text;

namespace LogBroker.Server.Search;

/// <summary>Decodes JSON string escapes in bytes that need not be JSON. Invalid escapes are left unchanged. Pure.</summary>
internal static class JsonEscapes
{
    /// <summary>The value of each byte as a hex digit, or -1.</summary>
    private static readonly sbyte[] Digits =
        [.. Enumerable.Range(0, 256).Select(static b => (sbyte)"0123456789abcdef".IndexOf(char.ToLowerInvariant((char)b)))];

    /// <summary>The characters that have an escape of two bytes.</summary>
    public static ReadOnlySpan<byte> ShortEscapeChars => "\"\\/\b\f\n\r\t"u8;

    /// <summary>Reads the escape at the leading backslash. Returns its length, or 0 if invalid. A lone surrogate is U+FFFD.</summary>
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
        rune = known < 0 ? default : new Rune(ShortEscapeChars[known]);
        return known < 0 ? 0 : 2;
    }

    /// <summary>Copies the bytes, replacing escapes with UTF-8, which is never longer. Returns what was written.</summary>
    public static ReadOnlySpan<byte> Unescape(ReadOnlySpan<byte> bytes, Span<byte> destination)
    {
        int written = 0;
        for (int plain; (plain = bytes is [(byte)'\\', ..] ? 0 : bytes.IndexOf((byte)'\\')) >= 0;)
        {
            if (plain > 0)
            {
                bytes[..plain].CopyTo(destination[written..]);
                written += plain;
            }

            int length = Read(bytes[plain..], out Rune rune);
            written += (length == 0 ? new Rune('\\') : rune).EncodeToUtf8(destination[written..]);
            bytes = bytes[(plain + Math.Max(length, 1))..];
        }

        bytes.CopyTo(destination[written..]);
        return destination[..(written + bytes.Length)];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReadCode(ReadOnlySpan<byte> bytes, out char code)
    {
        int value = bytes is [(byte)'\\', (byte)'u', var a, var b, var c, var d, ..]
            ? (Digits[a] << 12) | (Digits[b] << 8) | (Digits[c] << 4) | (int)Digits[d]
            : -1;
        code = (char)value;
        return value >= 0;
    }
}
