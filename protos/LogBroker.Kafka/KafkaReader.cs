using System.Buffers;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Kafka;

/// <summary>
/// Reads the primitives of Kafka's protocol from a frame. Allocations are bounded by the frame's size: each length is checked against the
/// remaining bytes, and the total of array elements against <see cref="ElementsMax"/>.
/// </summary>
public ref struct KafkaReader
{
    /// <summary>The maximum number of elements in all arrays of one message.</summary>
    public const int ElementsMax = 1_000_000;

    private readonly NameCache? _names;
    private SequenceReader<byte> _bytes;
    private int _elementsLeft;

    /// <summary>Reads from the first byte on.</summary>
    /// <param name="bytes">A frame, or what is left of it.</param>
    /// <param name="names">A cache of recurring strings, or null.</param>
    public KafkaReader(in ReadOnlySequence<byte> bytes, NameCache? names = null)
    {
        _bytes = new SequenceReader<byte>(bytes);
        _names = names;
        _elementsLeft = ElementsMax;
    }

    /// <summary>Bytes that were not read yet.</summary>
    public readonly long Remaining => _bytes.Remaining;

    /// <summary>Bytes that were read.</summary>
    public readonly long Consumed => _bytes.Consumed;

    /// <summary>One byte, 0 for false.</summary>
    public bool Bool() => Int8() != 0;

    /// <summary>One byte.</summary>
    public sbyte Int8() => _bytes.TryRead(out byte value) ? (sbyte)value : throw Truncated();

    /// <summary>Two bytes.</summary>
    public short Int16() => _bytes.TryReadBigEndian(out short value) ? value : throw Truncated();

    /// <summary>Two bytes without a sign.</summary>
    public ushort UInt16() => (ushort)Int16();

    /// <summary>Four bytes.</summary>
    public int Int32() => _bytes.TryReadBigEndian(out int value) ? value : throw Truncated();

    /// <summary>Eight bytes.</summary>
    public long Int64() => _bytes.TryReadBigEndian(out long value) ? value : throw Truncated();

    /// <summary>A double.</summary>
    public double Float64() => BitConverter.Int64BitsToDouble(Int64());

    /// <summary>Sixteen bytes.</summary>
    public Guid Uuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        if (!_bytes.TryCopyTo(bytes))
        {
            throw Truncated();
        }

        _bytes.Advance(bytes.Length);
        return new Guid(bytes, bigEndian: true);
    }

    /// <summary>An unsigned varint of at most 32 bits.</summary>
    public uint Varint()
    {
        uint value = 0;
        for (int shift = 0; shift < 35; shift += 7)
        {
            byte next = (byte)Int8();
            if (shift == 28 && next > 0x0F)
            {
                break;
            }

            value |= (uint)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }

        throw new KafkaFormatException("a varint is longer than 32 bits");
    }

    /// <summary>A non-nullable string.</summary>
    public string String(bool isFlexible) => NullableString(isFlexible) ?? throw Null("string");

    /// <summary>A string or null.</summary>
    public string? NullableString(bool isFlexible)
    {
        int length = isFlexible ? CompactLength() : Int16();
        if (length < 0)
        {
            return null;
        }

        ReadOnlySequence<byte> utf8 = Take(length);
        return _names is null ? Encoding.UTF8.GetString(utf8) : _names.Get(utf8);
    }

    /// <summary>Non-nullable bytes, as a copy.</summary>
    public byte[] Bytes(bool isFlexible) => NullableBytes(isFlexible) ?? throw Null("byte field");

    /// <summary>Bytes or null, as a copy.</summary>
    public byte[]? NullableBytes(bool isFlexible)
    {
        int length = isFlexible ? CompactLength() : Int32();
        return length < 0 ? null : Take(length).ToArray();
    }

    /// <summary>Record batches, not copied: they are valid only as long as the frame's buffer.</summary>
    public KafkaRecords Records(bool isFlexible)
    {
        int length = isFlexible ? CompactLength() : Int32();
        return length < 0 ? KafkaRecords.Null : new KafkaRecords(Take(length));
    }

    /// <summary>The number of elements of an array, which take at least a byte each; -1 for null.</summary>
    public int Count(bool isFlexible)
    {
        int count = isFlexible ? CompactLength() : Int32();
        if (count > _bytes.Remaining)
        {
            throw Truncated();
        }

        _elementsLeft -= Math.Max(count, 0);
        return _elementsLeft < 0
            ? throw new KafkaFormatException($"the arrays have more than {ElementsMax} elements")
            : Math.Max(count, -1);
    }

    /// <summary>An array of numbers, or null.</summary>
    public int[]? Int32Array(bool isFlexible)
    {
        int count = Count(isFlexible);
        if (count < 0)
        {
            return null;
        }

        if (count * 4L > _bytes.Remaining)
        {
            throw Truncated();
        }

        var values = new int[count];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = Int32();
        }

        return values;
    }

    /// <summary>An array of 64-bit numbers, or null.</summary>
    public long[]? Int64Array(bool isFlexible)
    {
        int count = Count(isFlexible);
        if (count < 0)
        {
            return null;
        }

        if (count * 8L > _bytes.Remaining)
        {
            throw Truncated();
        }

        var values = new long[count];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = Int64();
        }

        return values;
    }

    /// <summary>An array of bytes as numbers, or null.</summary>
    public sbyte[]? Int8Array(bool isFlexible)
    {
        int count = Count(isFlexible);
        if (count < 0)
        {
            return null;
        }

        var values = new sbyte[count];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = Int8();
        }

        return values;
    }

    /// <summary>An array of strings, or null.</summary>
    public string[]? StringArray(bool isFlexible)
    {
        int count = Count(isFlexible);
        if (count < 0)
        {
            return null;
        }

        var values = new string[count];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = String(isFlexible);
        }

        return values;
    }

    /// <summary>Skips an unknown tagged field.</summary>
    public void Skip(uint size) => Take(size > int.MaxValue ? int.MaxValue : (int)size);

    /// <summary>Skips all tagged fields, for a struct that defines none.</summary>
    public void SkipTags()
    {
        for (uint left = Varint(); left > 0; left--)
        {
            _ = Varint();
            Skip(Varint());
        }
    }

    /// <summary>Checks that a tagged field had its declared size.</summary>
    public readonly void Expect(long consumed)
    {
        if (_bytes.Consumed != consumed)
        {
            throw new KafkaFormatException("a tagged field has another size than it says");
        }
    }

    /// <summary>The exception for a null where none is allowed.</summary>
    internal static KafkaFormatException Null(string what) => new($"a {what} is null that must not be");

    private static KafkaFormatException Truncated() => new("the message ends too early");

    private int CompactLength()
    {
        uint value = Varint();
        return value <= int.MaxValue ? (int)value - 1 : throw Truncated();
    }

    private ReadOnlySequence<byte> Take(int length)
    {
        if (length > _bytes.Remaining)
        {
            throw Truncated();
        }

        ReadOnlySequence<byte> taken = _bytes.Sequence.Slice(_bytes.Position, length);
        _bytes.Advance(length);
        return taken;
    }
}
