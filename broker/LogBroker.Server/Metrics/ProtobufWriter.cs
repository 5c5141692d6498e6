using System.Buffers.Binary;
using System.Text;

namespace LogBroker.Server.Metrics;

/// <summary>Writes a Protobuf message in one pass, without an object for each of its parts. Not thread-safe.</summary>
internal sealed class ProtobufWriter
{
    /// <summary>A nested field's length is not known at its start, so its varint is padded to this size. That allows 256 MiB.</summary>
    private const int LengthBytes = 4;

    private readonly Stack<int> _starts = [];
    private byte[] _buffer = new byte[16 * 1024];

    private enum WireType
    {
        Varint = 0,
        Fixed64 = 1,
        LengthDelimited = 2,
    }

    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Written => _buffer.AsMemory(0, Length);

    /// <summary>Begins a nested message or a packed list, which lasts until the matching <see cref="End"/>.</summary>
    public void Begin(int field)
    {
        WriteTag(field, WireType.LengthDelimited);
        Append(LengthBytes);
        _starts.Push(Length);
    }

    public void End()
    {
        int start = _starts.Pop();
        int length = Length - start;
        for (int i = 0; i < LengthBytes; i++)
        {
            int continues = i < LengthBytes - 1 ? 0x80 : 0;
            _buffer[start - LengthBytes + i] = (byte)(((length >> (7 * i)) & 0x7F) | continues);
        }
    }

    public void WriteVarint(int field, long value)
    {
        WriteTag(field, WireType.Varint);
        AppendVarint((ulong)value);
    }

    public void WriteFixed64(int field, long value)
    {
        WriteTag(field, WireType.Fixed64);
        WritePacked(value);
    }

    public void WriteDouble(int field, double value) => WriteFixed64(field, BitConverter.DoubleToInt64Bits(value));

    public void WriteString(int field, string? value)
    {
        int bytes = Encoding.UTF8.GetByteCount(value.AsSpan());
        WriteTag(field, WireType.LengthDelimited);
        AppendVarint((ulong)bytes);
        Encoding.UTF8.GetBytes(value, Append(bytes));
    }

    /// <summary>Writes an element of a packed list of fixed64.</summary>
    public void WritePacked(long value) => BinaryPrimitives.WriteInt64LittleEndian(Append(sizeof(long)), value);

    public void WritePacked(double value) => WritePacked(BitConverter.DoubleToInt64Bits(value));

    private void WriteTag(int field, WireType type) => AppendVarint((ulong)((field << 3) | (int)type));

    private void AppendVarint(ulong value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            Append(1)[0] = (byte)((value & 0x7F) | 0x80);
        }

        Append(1)[0] = (byte)value;
    }

    private Span<byte> Append(int bytes)
    {
        if (Length + bytes > _buffer.Length)
        {
            Array.Resize(ref _buffer, Math.Max(Length + bytes, 2 * _buffer.Length));
        }

        Length += bytes;
        return _buffer.AsSpan(Length - bytes, bytes);
    }
}
