using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Schemas;

/// <summary>Reads and writes the numbers that Avro and Protobuf share: varints, zig-zag varints and little-endian words.</summary>
internal static class WireBytes
{
    public const string Truncated = "the payload ends in the middle of a value, or holds a malformed number";
    public const string NotUtf8 = "a string is not UTF-8";
    public const string TooDeep = "the record nests deeper than the limit of 64";

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadZigZag(ReadOnlySpan<byte> bytes, scoped ref int at, out long value)
    {
        bool isRead = Varint.TryReadUnsigned(bytes, ref at, out ulong raw);
        value = FromZigZag(raw);
        return isRead;
    }

    public static long FromZigZag(ulong raw) => (long)(raw >> 1) ^ -(long)(raw & 1);

    public static void WriteVarint(this ArrayBufferWriter<byte> output, ulong value) =>
        output.Advance(Varint.WriteUnsigned(output.GetSpan(Varint.Int64BytesMax), value));

    public static void WriteZigZag(this ArrayBufferWriter<byte> output, long value) =>
        output.Advance(Varint.Write(output.GetSpan(Varint.Int64BytesMax), value));

    /// <summary>Writes the low four or eight bytes of a number.</summary>
    public static void WriteWord(this ArrayBufferWriter<byte> output, ulong value, int bytes)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(output.GetSpan(sizeof(ulong)), value);
        output.Advance(bytes);
    }
}
