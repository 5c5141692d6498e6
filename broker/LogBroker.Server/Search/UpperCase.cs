using System.Buffers;
using System.Numerics;
using System.Text;

namespace LogBroker.Server;

/// <summary>Turns UTF-8 to upper case, letter by letter and in no language. Bytes that are not UTF-8 stay as they are. Pure.</summary>
internal static class UpperCase
{
    /// <summary>Room for the upper case of so many bytes: some letters of two bytes get three.</summary>
    public static int BytesMax(int bytes) => bytes + (bytes / 2);

    /// <summary>No other letter becomes one of ASCII, so text in ASCII is found by <see cref="OfAscii"/> alone.</summary>
    public static Rune Of(Rune rune) => Rune.ToUpperInvariant(rune) is var upper && upper.IsAscii == rune.IsAscii ? upper : rune;

    /// <summary>Changes all letters. Returns what was written.</summary>
    public static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> bytes, Span<byte> destination)
    {
        int written = 0;
        while (!bytes.IsEmpty)
        {
            int read;
            if (bytes[0] < 0x80)
            {
                Ascii.ToUpper(bytes, destination[written..], out read);
                written += read;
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

    /// <summary>Changes a to z only, a vector at a time whatever lies between them. Returns what was written.</summary>
    public static ReadOnlySpan<byte> OfAscii(ReadOnlySpan<byte> bytes, Span<byte> destination)
    {
        int at = 0;
        for (; at <= bytes.Length - Vector<byte>.Count; at += Vector<byte>.Count)
        {
            var some = new Vector<byte>(bytes[at..]);
            Vector<byte> isLower = Vector.LessThan(some - new Vector<byte>((byte)'a'), new Vector<byte>(26));
            (some ^ (isLower & new Vector<byte>(0x20))).CopyTo(destination[at..]);
        }

        for (; at < bytes.Length; at++)
        {
            destination[at] = (byte)(char.IsAsciiLetterLower((char)bytes[at]) ? bytes[at] ^ 0x20 : bytes[at]);
        }

        return destination[..at];
    }
}
