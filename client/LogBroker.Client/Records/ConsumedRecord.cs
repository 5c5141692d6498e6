using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A record that was read. Its key, value and headers stay valid, and share their memory with the other records of the same fetch.
/// <para>
/// With <see cref="ReadOptions.ReuseBuffers"/> they are valid only until the next <c>MoveNextAsync</c>. Once the buffer is reused, these
/// members throw <see cref="InvalidOperationException"/>, and memory that was taken from them earlier shows other bytes.
/// </para>
/// </summary>
public readonly struct ConsumedRecord
{
    // Small, because every enumerator copies it for every record.
    private readonly LogRecord _record;
    private readonly BufferVersion? _buffer;
    private readonly int _version;

    internal ConsumedRecord(string topic, int partition, LogRecord record, BufferVersion? buffer = null)
    {
        Topic = topic;
        Partition = partition;
        _record = record;
        _buffer = buffer;
        _version = buffer?.Value ?? 0;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public int Partition { get; }

    /// <summary>The record's offset in its partition.</summary>
    public long Offset => _record.Offset.Value;

    /// <summary>The record's time in milliseconds since 1970-01-01, as it was written; -1 for none.</summary>
    public long TimestampMs => _record.TimestampMs;

    /// <summary>The record's time, limited to the years 1 to 9999.</summary>
    public DateTimeOffset Timestamp => RecordTime.Of(TimestampMs);

    /// <summary>The key; null if the record has none.</summary>
    public ReadOnlyMemory<byte>? Key => Topic is null ? null : ValidRecord.Key;

    /// <summary>The value; null is a tombstone.</summary>
    public ReadOnlyMemory<byte>? Value => Topic is null ? null : ValidRecord.Value;

    /// <summary>The headers, in order; keys may repeat. Each call decodes them.</summary>
    public IReadOnlyList<RecordHeader> Headers => _record.Headers.Count == 0 ? [] : [.. ValidRecord.Headers];

    [UnscopedRef]
    internal ref readonly LogRecord ValidRecord
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            if (_buffer is not null && _buffer.Value != _version)
            {
                ThrowReused(Topic, Partition, Offset);
            }

            return ref _record;
        }
    }

    /// <summary>Returns a copy of the record with memory of its own, which does not keep the rest of its fetch alive.</summary>
    public ConsumedRecord Copy() => new(Topic, Partition, ValidRecord.Copy());

    internal RecordHeader[] CopyHeaders() =>
        Headers is { Count: > 0 } all ? [.. all.Select(h => h with { Value = OwnBytes(h.Value) })] : [];

    // A bare `null` would become empty memory: arrays convert to memory, and so does a null one.
    internal static ReadOnlyMemory<byte>? OwnBytes(ReadOnlyMemory<byte>? bytes) =>
        bytes is { } some ? some.ToArray() : default(ReadOnlyMemory<byte>?);

    private static void ThrowReused(string topic, int partition, long offset) => throw new InvalidOperationException(
        $"the bytes of the record at offset {offset} of {topic}/{partition} are gone, because later records have reused their buffer; "
        + "call Copy() before you request the next record, as in .Select(r => r.Copy()), or leave ReadOptions.ReuseBuffers unset");
}

/// <summary>Counts how often a reader has released its buffers, so that a record can tell that its bytes are gone.</summary>
internal sealed class BufferVersion
{
    private int _value;

    public int Value => Volatile.Read(ref _value);

    public void Advance() => Interlocked.Increment(ref _value);
}

/// <summary>A record that was read, with deserialized key and value.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The record's offset in its partition.</param>
/// <param name="Timestamp">The record's time.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Headers">The headers, in order.</param>
public readonly record struct Record<TKey, TValue>(
    string Topic,
    int Partition,
    long Offset,
    DateTimeOffset Timestamp,
    TKey Key,
    TValue Value,
    IReadOnlyList<RecordHeader> Headers)
{
    /// <summary>
    /// The attempt number in a handler, from 1; otherwise 0. In a group it restarts after a crash or a rebalance, and in a replay. In a
    /// queue the broker counts it, and it restarts only with a redrive or a reset.
    /// </summary>
    public int Attempt { get; init; }

    /// <summary>The queue that has delivered it to a worker; otherwise null.</summary>
    public string? Queue { get; init; }
}
