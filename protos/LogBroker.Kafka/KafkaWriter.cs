using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace LogBroker.Kafka;

/// <summary>Writes the primitives of Kafka's protocol.</summary>
/// <param name="output">Where the bytes go.</param>
public readonly ref struct KafkaWriter(IBufferWriter<byte> output)
{
    /// <summary>The longest string of a version that is not flexible, where its length has 16 bits.</summary>
    public const int StringBytesMax = short.MaxValue;

    /// <summary>One byte.</summary>
    public void Bool(bool value) => Int8(value ? (sbyte)1 : (sbyte)0);

    /// <summary>One byte.</summary>
    public void Int8(sbyte value)
    {
        output.GetSpan(1)[0] = (byte)value;
        output.Advance(1);
    }

    /// <summary>Two bytes.</summary>
    public void Int16(short value)
    {
        BinaryPrimitives.WriteInt16BigEndian(output.GetSpan(2), value);
        output.Advance(2);
    }

    /// <summary>Writes an error code and reports it to the output.</summary>
    public void ErrorCode(short value)
    {
        Int16(value);
        if (value != 0 && output is IKafkaRecordsOutput recordsOutput)
        {
            recordsOutput.NoteError(value);
        }
    }

    /// <summary>Two bytes without a sign.</summary>
    public void UInt16(ushort value) => Int16((short)value);

    /// <summary>Four bytes.</summary>
    public void Int32(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(4), value);
        output.Advance(4);
    }

    /// <summary>Eight bytes.</summary>
    public void Int64(long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(output.GetSpan(8), value);
        output.Advance(8);
    }

    /// <summary>A double.</summary>
    public void Float64(double value) => Int64(BitConverter.DoubleToInt64Bits(value));

    /// <summary>Sixteen bytes.</summary>
    public void Uuid(Guid value)
    {
        value.TryWriteBytes(output.GetSpan(16), bigEndian: true, out _);
        output.Advance(16);
    }

    /// <summary>An unsigned varint.</summary>
    public void Varint(uint value) => output.Advance(Protocol.Varint.WriteUnsigned(output.GetSpan(Protocol.Varint.Int32BytesMax), value));

    /// <summary>A string or null.</summary>
    public void String(string? value, bool isFlexible)
    {
        int length = value is null ? -1 : Encoding.UTF8.GetByteCount(value);
        if (isFlexible)
        {
            Varint((uint)(length + 1));
        }
        else
        {
            Int16(checked((short)length));
        }

        if (length > 0)
        {
            output.Advance(Encoding.UTF8.GetBytes(value, output.GetSpan(length)));
        }
    }

    /// <summary>Bytes or null.</summary>
    public void Bytes(byte[]? value, bool isFlexible)
    {
        Count(value?.Length ?? -1, isFlexible);
        output.Write(value);
    }

    /// <summary>Record batches. If they are in a source, the output inserts them.</summary>
    public void Records(in KafkaRecords value, bool isFlexible)
    {
        Count(value.IsNull ? -1 : value.Length, isFlexible);
        if (value.Source is { } source)
        {
            ((IKafkaRecordsOutput)output).Insert(source, value.Length);
            return;
        }

        foreach (ReadOnlyMemory<byte> part in value.Bytes)
        {
            output.Write(part.Span);
        }
    }

    /// <summary>The number of elements of an array, or of bytes; -1 for null.</summary>
    public void Count(int count, bool isFlexible)
    {
        if (isFlexible)
        {
            Varint((uint)(count + 1));
        }
        else
        {
            Int32(count);
        }
    }

    /// <summary>An array of numbers, or null.</summary>
    public void Int32Array(int[]? values, bool isFlexible)
    {
        Count(values?.Length ?? -1, isFlexible);
        foreach (int value in values ?? [])
        {
            Int32(value);
        }
    }

    /// <summary>An array of 64-bit numbers, or null.</summary>
    public void Int64Array(long[]? values, bool isFlexible)
    {
        Count(values?.Length ?? -1, isFlexible);
        foreach (long value in values ?? [])
        {
            Int64(value);
        }
    }

    /// <summary>An array of bytes as numbers, or null.</summary>
    public void Int8Array(sbyte[]? values, bool isFlexible)
    {
        Count(values?.Length ?? -1, isFlexible);
        foreach (sbyte value in values ?? [])
        {
            Int8(value);
        }
    }

    /// <summary>An array of strings, or null.</summary>
    public void StringArray(string[]? values, bool isFlexible)
    {
        Count(values?.Length ?? -1, isFlexible);
        foreach (string value in values ?? [])
        {
            String(value, isFlexible);
        }
    }

    /// <summary>A tagged field whose value is already serialized.</summary>
    public void Tag(uint tag, ReadOnlySpan<byte> value)
    {
        Varint(tag);
        Varint((uint)value.Length);
        output.Write(value);
    }
}
