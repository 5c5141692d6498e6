using System.Buffers;

namespace LogBroker.Kafka;

/// <summary>Record batches in a message: either bytes, or a length and a source that the sender writes from. Immutable.</summary>
public readonly struct KafkaRecords
{
    private readonly bool _isThere;

    /// <summary>These bytes.</summary>
    public KafkaRecords(in ReadOnlySequence<byte> bytes)
    {
        _isThere = true;
        Bytes = bytes;
        Length = checked((int)bytes.Length);
    }

    /// <summary>So many bytes of a source; the output of the writer takes it (<see cref="IKafkaRecordsOutput"/>).</summary>
    public KafkaRecords(object source, int length)
    {
        _isThere = true;
        Source = source;
        Length = length;
    }

    /// <summary>No records field at all, which is not the same as an empty one.</summary>
    public static KafkaRecords Null => default;

    /// <summary>A field without bytes.</summary>
    public static KafkaRecords Empty => new(ReadOnlySequence<byte>.Empty);

    /// <summary>True for <see cref="Null"/>.</summary>
    public bool IsNull => !_isThere;

    /// <summary>The bytes, unless there is a <see cref="Source"/>.</summary>
    public ReadOnlySequence<byte> Bytes { get; }

    /// <summary>Where the bytes are, or null.</summary>
    public object? Source { get; }

    /// <summary>The size in bytes.</summary>
    public int Length { get; }
}

/// <summary>
/// An output that can put the bytes of a source of its own between those that are written to it, and that hears which errors are among
/// them.
/// </summary>
public interface IKafkaRecordsOutput : IBufferWriter<byte>
{
    /// <summary>The bytes of the source belong here.</summary>
    void Insert(object source, int length);

    /// <summary>An error code was written.</summary>
    void NoteError(short code);
}
