using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Schemas;

/// <summary>One field as it is on the wire. A number is in <c>Bits</c>; anything else is the range of its content.</summary>
internal readonly record struct WireField(int Number, WireType Wire, ulong Bits, int Start, int End);

/// <summary>Splits Protobuf's wire format into fields. It believes no length beyond the bytes that are left (G18).</summary>
internal static class ProtoWire
{
    public static bool TryReadField(ReadOnlySpan<byte> bytes, scoped ref int at, out WireField field, int depth = 0)
    {
        field = default;
        if (!Varint.TryReadUnsigned(bytes, ref at, out ulong tag) || tag is < 8 or > uint.MaxValue)
        {
            return false;
        }

        int number = (int)(tag >> 3);
        var wire = (WireType)(tag & 7);
        int start = at;
        switch (wire)
        {
            case WireType.Sized:
                if (!Varint.TryReadUnsigned(bytes, ref at, out ulong length) || length > (ulong)(bytes.Length - at))
                {
                    return false;
                }

                field = new WireField(number, wire, 0, at, at += (int)length);
                return true;
            case WireType.GroupStart:
                for (int end = at; depth < SchemaLimits.RecordDepthMax && TryReadField(bytes, ref at, out field, depth + 1); end = at)
                {
                    if (field.Wire == WireType.GroupEnd)
                    {
                        bool isOwn = field.Number == number;
                        field = new WireField(number, wire, 0, start, end);
                        return isOwn;
                    }
                }

                return false;
            case WireType.GroupEnd:
                field = new WireField(number, wire, 0, at, at);
                return depth > 0;
            default:
                bool isRead = TryReadNumber(bytes, ref at, wire, out ulong bits);
                field = new WireField(number, wire, bits, start, at);
                return isRead;
        }
    }

    public static bool TryReadNumber(ReadOnlySpan<byte> bytes, scoped ref int at, WireType wire, out ulong bits)
    {
        if (wire == WireType.Varint)
        {
            return Varint.TryReadUnsigned(bytes, ref at, out bits);
        }

        int size = wire == WireType.Fixed32 ? sizeof(uint) : sizeof(ulong);
        bits = 0;
        if (wire is not (WireType.Fixed32 or WireType.Fixed64) || bytes.Length - at < size)
        {
            return false;
        }

        bits = size == sizeof(uint)
            ? BinaryPrimitives.ReadUInt32LittleEndian(bytes[at..])
            : BinaryPrimitives.ReadUInt64LittleEndian(bytes[at..]);
        at += size;
        return true;
    }
}
