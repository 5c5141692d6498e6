using System.Buffers;
using System.Numerics;
using System.Text;

namespace LogBroker.Server.Search;

/// <summary>Turns UTF-8 to upper case, per character and culture-invariant. Bytes that are not UTF-8 stay as they are. Pure.</summary>
internal static class UpperCase
{
    /// <summary>Upper-case table for characters of one or two UTF-8 bytes, which covers most alphabets.</summary>
    private static readonly char[] TwoByteTable = [.. Enumerable.Range(0, 0x800).Select(static code => (char)Of(new Rune(code)).Value)];

    /// <summary>The maximum size after conversion: some two-byte letters grow to three bytes.</summary>
    public static int BytesMax(int bytes) => bytes + (bytes / 2);

    /// <summary>Converts one character. The Turkish İ and ı become I, as i does. No other non-ASCII letter maps to ASCII.</summary>
    public static Rune Of(Rune rune)
    {
        if (rune.Value is 'İ' or 'ı')
        {
            return new Rune('I');
        }

        Rune upper = Rune.ToUpperInvariant(rune);
        return upper.IsAscii == rune.IsAscii ? upper : rune;
    }

    /// <summary>True when the bytes contain İ or ı. Otherwise <see cref="OfAscii"/> is enough to find any ASCII text in them.</summary>
    public static bool HasTurkishI(ReadOnlySpan<byte> bytes)
    {
        int at = bytes.IndexOf("İ"u8[0]);
        return at >= 0 && (bytes[at..].IndexOf("İ"u8) >= 0 || bytes[at..].IndexOf("ı"u8) >= 0);
    }

    /// <summary>Converts all letters. Returns the written part of the destination.</summary>
    public static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> bytes, Span<byte> destination)
    {
        int written = 0;
        while (!bytes.IsEmpty)
        {
            int read = 1;
            if (bytes is [< 0x80, < 0x80, < 0x80, ..])
            {
                Ascii.ToUpper(bytes, destination[written..], out read);
                written += read;
            }
            else if (bytes[0] < 0x80)
            {
                destination[written++] = (byte)TwoByteTable[bytes[0]];
            }
            else if (bytes is [>= 0xC2 and <= 0xDF, >= 0x80 and <= 0xBF, ..]
                && TwoByteTable[((bytes[0] & 0x1F) << 6) | (bytes[1] & 0x3F)] is >= '\u0080' and < '\u0800' and var upper)
            {
                destination[written++] = (byte)(0xC0 | (upper >> 6));
                destination[written++] = (byte)(0x80 | (upper & 0x3F));
                read = 2;
            }
            else if (Rune.DecodeFromUtf8(bytes, out Rune rune, out read) == OperationStatus.Done)
            {
                written += Of(rune).EncodeToUtf8(destination[written..]);
            }
            else
            {
                bytes[..read].CopyTo(destination[written..]);
                written += read;
            }

            bytes = bytes[read..];
        }

        return destination[..written];
    }

    /// <summary>Converts only a to z, vectorized even across non-ASCII bytes. Returns the written part of the destination.</summary>
    public static ReadOnlySpan<byte> OfAscii(ReadOnlySpan<byte> bytes, Span<byte> destination)
    {
        int at = 0;
        for (; at <= bytes.Length - Vector<byte>.Count; at += Vector<byte>.Count)
        {
            var block = new Vector<byte>(bytes[at..]);
            Vector<byte> isLower = Vector.LessThan(block - new Vector<byte>((byte)'a'), new Vector<byte>(26));
            (block ^ (isLower & new Vector<byte>(0x20))).CopyTo(destination[at..]);
        }

        for (; at < bytes.Length; at++)
        {
            destination[at] = (byte)(char.IsAsciiLetterLower((char)bytes[at]) ? bytes[at] ^ 0x20 : bytes[at]);
        }

        return destination[..at];
    }
}
