using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>A record to write. Do not modify its key or value until the returned task completes: they may not be copied yet.</summary>
public readonly record struct ProducerRecord
{
    private readonly IReadOnlyList<RecordHeader>? _headers;

    /// <summary>A record with a value and no key.</summary>
    public ProducerRecord(ReadOnlyMemory<byte>? value)
    {
        Value = value;
    }

    /// <summary>A record with a value and no key; a null array is a null value, not an empty one.</summary>
    public ProducerRecord(byte[]? value)
        : this(null, value)
    {
    }

    /// <summary>A record with a key and a value; a null value is a tombstone: "delete this key".</summary>
    public ProducerRecord(ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value)
    {
        Key = key;
        Value = value;
    }

    /// <summary>A record with a key and a value; a null array is null, not empty.</summary>
    public ProducerRecord(byte[]? key, byte[]? value)
    {
        Key = key is null ? default(ReadOnlyMemory<byte>?) : key;
        Value = value is null ? default(ReadOnlyMemory<byte>?) : value;
    }

    /// <summary>The key; null means no key, which is not the same as an empty one.</summary>
    public ReadOnlyMemory<byte>? Key { get; init; }

    /// <summary>The value; null is a tombstone, which is not the same as an empty one.</summary>
    public ReadOnlyMemory<byte>? Value { get; init; }

    /// <summary>The partition; null lets the producer choose.</summary>
    public int? Partition { get; init; }

    /// <summary>The record's time; null for the time at which the producer accepts it.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    /// <summary>
    /// The raw <see cref="ConsumedRecord.TimestampMs"/>, which may exceed the date range. Overrides <see cref="Timestamp"/>.
    /// </summary>
    public long? TimestampMs { get; init; }

    /// <summary>Headers, in order; keys may repeat. At most 1,000; null for none.</summary>
    public IReadOnlyList<RecordHeader>? Headers
    {
        get => _headers;
        init => _headers = _headers is JobTimeHeaders times ? JobTimeHeaders.Of(value, times.DeliverAt, times.ExpiresAt) : value;
    }

    /// <summary>
    /// The time before which queues do not deliver the record; null for none. It adds <c>deliver-at</c> to the <see cref="Headers"/>.
    /// Consumer groups and other readers see the record at once.
    /// </summary>
    public DateTimeOffset? DeliverAt
    {
        get => (_headers as JobTimeHeaders)?.DeliverAt;
        init
        {
            if (value is not null)
            {
                _headers = JobTimeHeaders.Of(_headers, value, expiresAt: null);
            }
            else if (_headers is JobTimeHeaders { DeliverAt: not null } times)
            {
                _headers = times.WithoutDeliverAt();
            }
        }
    }

    /// <summary>
    /// The time from which queues make the record a dead letter in place of delivering it; null for none. It adds <c>expires-at</c> to the
    /// <see cref="Headers"/>. A queue obeys it if it has the setting <see cref="QueueSetting.Expiry"/>. Other readers still get the record.
    /// </summary>
    public DateTimeOffset? ExpiresAt
    {
        get => (_headers as JobTimeHeaders)?.ExpiresAt;
        init
        {
            if (value is not null)
            {
                _headers = JobTimeHeaders.Of(_headers, deliverAt: null, value);
            }
            else if (_headers is JobTimeHeaders { ExpiresAt: not null } times)
            {
                _headers = times.WithoutExpiresAt();
            }
        }
    }

    /// <summary>
    /// The offset that the record must get, that is, the next one of the partition; null for any. If it would get another, nothing is
    /// written, and the call fails with <see cref="ErrorCode.OffsetMismatch"/> and <c>expected</c> and <c>actual</c> in its details. Set
    /// the <see cref="Partition"/> or a <see cref="Key"/> too. The record is sent in a batch of its own.
    /// </summary>
    public long? ExpectedOffset { get; init; }

    /// <summary>
    /// For records with a key in compacted topics: the offset of the newest record of the key, or -1 if there must be none; null for any.
    /// On a mismatch, nothing is written, and the call fails with <see cref="ErrorCode.KeyVersionMismatch"/> and <c>expected</c> and
    /// <c>actual</c> in its details. The record is sent in a batch of its own.
    /// </summary>
    public long? ExpectedKeyVersion { get; init; }

    internal bool IsConditional => ExpectedOffset is not null || ExpectedKeyVersion is not null;

    /// <summary>The bytes of its key, value and headers.</summary>
    internal long Bytes => (long)(Key?.Length ?? 0) + (Value?.Length ?? 0)
        + (Headers?.Sum(static h => (long)Encoding.UTF8.GetByteCount(h.Key) + (h.Value?.Length ?? 0)) ?? 0);

    /// <summary>Returns a copy that owns its memory.</summary>
    internal ProducerRecord Copy() => this with
    {
        Key = ConsumedRecord.OwnBytes(Key),
        Value = ConsumedRecord.OwnBytes(Value),
        Headers = Headers is null ? null : [.. Headers.Select(static h => h with { Value = ConsumedRecord.OwnBytes(h.Value) })],
    };
}
