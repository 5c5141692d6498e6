using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace LogBroker.Schemas;

/// <summary>Reads and writes the numbers that Avro and Protobuf share: varints, zig-zag varints and little-endian words.</summary>
internal static class WireBytes
{
    public const string Truncated = "the payload ends in the middle of a value, or holds a malformed number";
    public const string NotUtf8 = "a string is not UTF-8";
    public const string TooDeep = "the record nests deeper than the limit of 64";

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadVarint(ReadOnlySpan<byte> bytes, scoped ref int at, out ulong value)
    {
        value = 0;
        for (int shift = 0, next = at; shift < 70 && (uint)next < (uint)bytes.Length; shift += 7)
        {
            byte b = bytes[next++];
            value |= (ulong)(b & 0x7f) << shift;
            if (b < 0x80)
            {
                at = next;
                return true;
            }
        }

        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadZigZag(ReadOnlySpan<byte> bytes, scoped ref int at, out long value)
    {
        bool isRead = TryReadVarint(bytes, ref at, out ulong raw);
        value = FromZigZag(raw);
        return isRead;
    }

    public static long FromZigZag(ulong raw) => (long)(raw >> 1) ^ -(long)(raw & 1);

    public static void WriteVarint(this ArrayBufferWriter<byte> output, ulong value)
    {
        Span<byte> free = output.GetSpan(10);
        int length = 0;
        for (; value >= 0x80; value >>= 7)
        {
            free[length++] = (byte)(value | 0x80);
        }

        free[length++] = (byte)value;
        output.Advance(length);
    }

    public static void WriteZigZag(this ArrayBufferWriter<byte> output, long value) =>
        output.WriteVarint((ulong)((value << 1) ^ (value >> 63)));

    /// <summary>Writes the low four or eight bytes of a number.</summary>
    public static void WriteWord(this ArrayBufferWriter<byte> output, ulong value, int bytes)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(output.GetSpan(sizeof(ulong)), value);
        output.Advance(bytes);
    }
}
