using System.Numerics;
using System.Runtime.CompilerServices;

namespace LogBroker.Protocol;

/// <summary>
/// Zig-zag LEB128 as in records of batch v2: small numbers of either sign take few bytes; at most 5 for 32 bits and 10 for 64.
/// Longer than necessary encodings within these bounds are read; bits beyond the width are refused.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Varint
{
    /// <summary>Longest encoding of 32 bits.</summary>
    public const int Int32BytesMax = 5;

    /// <summary>Longest encoding of 64 bits.</summary>
    public const int Int64BytesMax = 10;

    /// <summary>Reads a number and advances past it. Returns false without advancing when it is truncated or too long.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(ReadOnlySpan<byte> bytes, ref int at, out int value)
    {
        if (TryReadShort(bytes, ref at, out uint shortRaw))
        {
            value = (int)(shortRaw >> 1) ^ -(int)(shortRaw & 1);
            return true;
        }

        (ulong raw, int length) = ReadSlow(bytes, at, lastByteMax: 0x0F, Int32BytesMax);
        value = (int)((uint)raw >> 1) ^ -(int)(raw & 1);
        at += length;
        return length > 0;
    }

    /// <inheritdoc cref="TryRead(ReadOnlySpan{byte}, ref int, out int)"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(ReadOnlySpan<byte> bytes, ref int at, out long value)
    {
        if (TryReadShort(bytes, ref at, out uint shortRaw))
        {
            value = (int)(shortRaw >> 1) ^ -(int)(shortRaw & 1);
            return true;
        }

        (ulong raw, int length) = ReadSlow(bytes, at, lastByteMax: 0x01, Int64BytesMax);
        value = (long)(raw >> 1) ^ -(long)(raw & 1);
        at += length;
        return length > 0;
    }

    /// <summary>Reads a number without zig-zag, as Protobuf has it, and advances past it. Bits beyond the 64th are dropped.</summary>
    /// <returns>False, without advancing, when the number is truncated or has more than ten bytes.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadUnsigned(ReadOnlySpan<byte> bytes, scoped ref int at, out ulong value)
    {
        value = 0;
        for (int shift = 0, next = at; shift < 7 * Int64BytesMax && (uint)next < (uint)bytes.Length; shift += 7)
        {
            byte b = bytes[next++];
            value |= (ulong)(b & 0x7F) << shift;
            if (b < 0x80)
            {
                at = next;
                return true;
            }
        }

        return false;
    }

    /// <summary>Writes a number and returns its length.</summary>
    public static int Write(Span<byte> destination, long value) => WriteUnsigned(destination, ZigZag(value));

    /// <summary>Writes a number without zig-zag, and returns its length.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int WriteUnsigned(Span<byte> destination, ulong value)
    {
        int at = 0;
        while (value >= 0x80)
        {
            destination[at++] = (byte)(value | 0x80);
            value >>= 7;
        }

        destination[at++] = (byte)value;
        return at;
    }

    /// <summary>The length that <see cref="Write"/> will have.</summary>
    public static int SizeOf(long value) => SizeOfUnsigned(ZigZag(value));

    internal static int SizeOfUnsigned(ulong value) => ((BitOperations.Log2(value | 1) * 9) + 73) >> 6;

    private static ulong ZigZag(long value) => (ulong)((value << 1) ^ (value >> 63));

    /// <summary>The fast path for encodings of one or two bytes, by far the most common: numbers from -8192 to 8191.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReadShort(ReadOnlySpan<byte> bytes, ref int at, out uint raw)
    {
        raw = 0;
        if ((uint)at >= (uint)bytes.Length)
        {
            return false;
        }

        uint first = bytes[at];
        if (first < 0x80)
        {
            raw = first;
            at++;
            return true;
        }

        if (at + 1 >= bytes.Length || bytes[at + 1] >= 0x80)
        {
            return false;
        }

        raw = (first & 0x7F) | ((uint)bytes[at + 1] << 7);
        at += 2;
        return true;
    }

    /// <summary>The slow path; length 0 means malformed. It has no ref parameter, so the caller's position stays in a register.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (ulong Raw, int Length) ReadSlow(ReadOnlySpan<byte> bytes, int at, byte lastByteMax, int bytesMax)
    {
        int end = at;
        if (!TryReadUnsigned(bytes, ref end, out ulong raw))
        {
            return default;
        }

        int length = end - at;
        bool fits = length < bytesMax || (length == bytesMax && bytes[end - 1] <= lastByteMax);
        return fits ? (raw, length) : default;
    }
}
