using System.Buffers;

namespace LogBroker.Kafka;

/// <summary>
/// Record batches in a message: either bytes, or a length and a source (such as a log slice) that is read when the message is sent.
/// Immutable.
/// </summary>
public readonly struct KafkaRecords
{
    private readonly bool _isPresent;

    /// <summary>Creates records from bytes in memory.</summary>
    public KafkaRecords(in ReadOnlySequence<byte> bytes)
    {
        _isPresent = true;
        Bytes = bytes;
        Length = checked((int)bytes.Length);
    }

    /// <summary>Creates records that stay in a source until an <see cref="IKafkaRecordsOutput"/> sends them.</summary>
    public KafkaRecords(object source, int length)
    {
        _isPresent = true;
        Source = source;
        Length = length;
    }

    /// <summary>A null records field, which differs from an empty one.</summary>
    public static KafkaRecords Null => default;

    /// <summary>A field without bytes.</summary>
    public static KafkaRecords Empty => new(ReadOnlySequence<byte>.Empty);

    /// <summary>True for <see cref="Null"/>.</summary>
    public bool IsNull => !_isPresent;

    /// <summary>The bytes, unless there is a <see cref="Source"/>.</summary>
    public ReadOnlySequence<byte> Bytes { get; }

    /// <summary>Where the bytes are, or null.</summary>
    public object? Source { get; }

    /// <summary>The size in bytes.</summary>
    public int Length { get; }
}

/// <summary>
/// An output that can insert the bytes of a source, such as a log slice, between the bytes written to it. It is also notified of each error
/// code that is written.
/// </summary>
public interface IKafkaRecordsOutput : IBufferWriter<byte>
{
    /// <summary>Inserts the source's bytes at the current position.</summary>
    void Insert(object source, int length);

    /// <summary>An error code was written.</summary>
    void NoteError(short code);
}
