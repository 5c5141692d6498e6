using Google.Protobuf;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>Finds the lowest unfinished offsets in one partition of the state topic, for a restore. Not thread-safe.</summary>
public sealed class StoredStarts(QueueSettings settings)
{
    private readonly Dictionary<QueueStateKey, (QueueHead Head, long WrittenMs)> _heads = [];
    private readonly Dictionary<QueueStateKey, SortedDictionary<long, ByteString>> _items = [];

    /// <summary>Applies the next record. Returns why it cannot be read, or null.</summary>
    public BrokerError? Apply(LogRecord record)
    {
        try
        {
            (QueueStateKey key, long? item) = QueueStateKey.Read(record.Key.GetValueOrDefault().ToArray());
            if (item is { } id)
            {
                ApplyItem(key, id, record.Value);
            }
            else if (record.Value is { } head)
            {
                _heads[key] = (QueueHead.Parser.ParseFrom(head.Span), record.TimestampMs);
            }
            else
            {
                _heads.Remove(key);
            }

            return null;
        }
        catch (Exception e) when (e is KafkaFormatException or InvalidProtocolBufferException)
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"the state of a queue cannot be read: {e.Message}");
        }
    }

    /// <summary>Returns the start of each state, with the time of its last write.</summary>
    /// <exception cref="IOException">A page cannot be read.</exception>
    public IEnumerable<(QueueStateKey Key, long Start, long WrittenMs)> All()
    {
        foreach ((QueueStateKey key, (QueueHead head, long writtenMs)) in _heads)
        {
            var state = new QueueState(settings, head, keyBytes: 0);
            SortedDictionary<long, ByteString> items = _items.GetValueOrDefault(key, []);
            state.Load(items.Select(item => new QueueStateItem { Id = item.Key, Value = item.Value }), lockEndMs: 0);
            yield return (key, state.Start, writtenMs);
        }
    }

    private void ApplyItem(QueueStateKey key, long id, ReadOnlyMemory<byte>? value)
    {
        _items.TryAdd(key, []);
        if (value is { } bytes)
        {
            _items[key][id] = ByteString.CopyFrom(bytes.Span);
        }
        else
        {
            _items[key].Remove(id);
        }
    }
}
