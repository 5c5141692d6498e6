using System.Buffers.Binary;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>Writes fields of Kafka's flexible messages in sequence; numbers are big-endian. Not thread-safe.</summary>
internal sealed class GroupFieldWriter
{
    private readonly MemoryStream _bytes = new();

    public byte[] ToArray() => _bytes.ToArray();

    public void Int8(sbyte value) => _bytes.WriteByte((byte)value);

    public void Int16(short value)
    {
        Span<byte> bytes = stackalloc byte[2];
        BinaryPrimitives.WriteInt16BigEndian(bytes, value);
        _bytes.Write(bytes);
    }

    public void Int32(int value)
    {
        Span<byte> bytes = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        _bytes.Write(bytes);
    }

    public void Int64(long value)
    {
        Span<byte> bytes = stackalloc byte[8];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        _bytes.Write(bytes);
    }

    public void Uuid(Guid value)
    {
        Span<byte> bytes = stackalloc byte[16];
        value.TryWriteBytes(bytes, bigEndian: true, out _);
        _bytes.Write(bytes);
    }

    /// <summary>Writes a string as record keys have it: i16 length and UTF-8.</summary>
    public void PlainString(string value)
    {
        byte[] utf8 = Encoding.UTF8.GetBytes(value);
        Invariant.RequireAtMost(utf8.Length, (int)short.MaxValue);
        Int16((short)utf8.Length);
        _bytes.Write(utf8);
    }

    /// <summary>Writes a compact string, as record values have it: varint of the length plus 1, and UTF-8.</summary>
    public void String(string value)
    {
        byte[] utf8 = Encoding.UTF8.GetBytes(value);
        UnsignedVarint(utf8.Length + 1);
        _bytes.Write(utf8);
    }

    /// <summary>Like <see cref="String"/>, but writes "" as null.</summary>
    public void OptionalString(string value)
    {
        if (value.Length == 0)
        {
            UnsignedVarint(0);
            return;
        }

        String(value);
    }

    /// <summary>Writes the element count of a compact array.</summary>
    public void Count(int count) => UnsignedVarint(count + 1);

    /// <summary>An unsigned varint.</summary>
    public void UnsignedVarint(int value)
    {
        uint rest = (uint)value;
        for (; rest >= 0x80; rest >>= 7)
        {
            _bytes.WriteByte((byte)(rest | 0x80));
        }

        _bytes.WriteByte((byte)rest);
    }

    /// <summary>Writes compact bytes: varint of the length plus 1, then the bytes.</summary>
    public void Bytes(byte[] value)
    {
        UnsignedVarint(value.Length + 1);
        _bytes.Write(value);
    }

    /// <summary>Bytes without a length prefix.</summary>
    public void Raw(byte[] value) => _bytes.Write(value);

    /// <summary>The header of a tagged field.</summary>
    public void Tag(int tag, int bytesCount)
    {
        UnsignedVarint(tag);
        UnsignedVarint(bytesCount);
    }

    public void NoTags() => UnsignedVarint(0);
}

/// <summary>Reads what <see cref="GroupFieldWriter"/> writes; past the end it returns zeros and marks the input malformed.</summary>
internal ref struct GroupFieldReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _rest = bytes;

    /// <summary>True if the input was truncated or malformed.</summary>
    public bool IsMalformed { get; private set; }

    /// <summary>True if the whole input was consumed and was well-formed.</summary>
    public readonly bool IsComplete => !IsMalformed && _rest.IsEmpty;

    public sbyte Int8() => (sbyte)Take(1)[0];

    public short Int16() => BinaryPrimitives.ReadInt16BigEndian(Take(2));

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

    public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Take(8));

    public Guid Uuid() => new(Take(16), bigEndian: true);

    public string PlainString()
    {
        int length = Int16();
        return length < 0 || length > _rest.Length ? MarkMalformed() : Encoding.UTF8.GetString(Take(length));
    }

    /// <summary>Reads a nullable compact string.</summary>
    public string? String()
    {
        int length = UnsignedVarint() - 1;
        return length < 0 ? null : length > _rest.Length ? MarkMalformed() : Encoding.UTF8.GetString(Take(length));
    }

    /// <summary>Reads a compact array's element count; 0 for a null array. A count above the remaining bytes is malformed.</summary>
    public int Count()
    {
        int count = UnsignedVarint() - 1;
        if (count > _rest.Length)
        {
            MarkMalformed();
            return 0;
        }

        return Math.Max(count, 0);
    }

    /// <summary>An unsigned varint of 31 bits.</summary>
    public int UnsignedVarint()
    {
        uint value = 0;
        for (int shift = 0; shift < 35; shift += 7)
        {
            byte next = Take(1)[0];
            value |= (uint)(next & 0x7F) << shift;
            if (next < 0x80 && (shift < 28 || next < 0x08))
            {
                return (int)value;
            }
        }

        MarkMalformed();
        return 0;
    }

    /// <summary>Reads a tagged field's header. Skips the field and returns false unless its tag and size match.</summary>
    public bool Tag(int tag, int bytesCount)
    {
        (int found, int length) = TagHeader();
        if (found == tag && length == bytesCount)
        {
            return true;
        }

        Skip(length);
        return false;
    }

    /// <summary>Reads the header of a tagged field, whatever its tag.</summary>
    public (int Tag, int BytesCount) TagHeader() => (UnsignedVarint(), UnsignedVarint());

    /// <summary>Reads compact bytes; null is returned as an empty array.</summary>
    public byte[] Bytes() => Raw(Math.Max(UnsignedVarint() - 1, 0)).ToArray();

    /// <summary>Reads this many bytes; empty if fewer remain.</summary>
    public ReadOnlySpan<byte> Raw(int bytesCount)
    {
        if (bytesCount <= _rest.Length)
        {
            return Take(bytesCount);
        }

        MarkMalformed();
        return default;
    }

    public void Skip(int bytesCount)
    {
        if (bytesCount > _rest.Length)
        {
            MarkMalformed();
        }
        else
        {
            Take(bytesCount);
        }
    }

    /// <summary>Skips unknown tagged fields.</summary>
    public void SkipTags()
    {
        for (int left = UnsignedVarint(); left > 0 && !IsMalformed; left--)
        {
            Tag(-1, 0);
        }
    }

    private string MarkMalformed()
    {
        IsMalformed = true;
        _rest = default;
        return "";
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count > _rest.Length)
        {
            MarkMalformed();
            return new byte[count];
        }

        ReadOnlySpan<byte> taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }
}
