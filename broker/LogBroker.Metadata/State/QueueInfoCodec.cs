using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>Encodes a queue's definition for the metadata log and for the controller. Pure.</summary>
public static class QueueInfoCodec
{
    /// <summary>0.6.0 refuses every change of a queue that stores an unknown key, so these have a field that it ignores.</summary>
    private static readonly string[] AddedKeys = [NewQueueSettings.IdKey, NewQueueSettings.ExpiryKey, NewQueueSettings.TtlKey];

    public static ByteString BytesOf(TopicId id) => id.Value.ToBytes();

    public static TopicId TopicIdOf(ByteString bytes) => new(bytes.ToIdOrEmpty());

    internal static byte[] Write(QueueInfo queue) => ToWire(queue).ToByteArray();

    internal static Result<MetadataRecord> Read(ReadOnlySpan<byte> body)
    {
        try
        {
            return new MetadataRecord.QueueChanged(FromWire(StoredQueue.Parser.ParseFrom(body)));
        }
        catch (InvalidProtocolBufferException e)
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"the definition of a queue cannot be read: {e.Message}");
        }
    }

    public static StoredQueue ToWire(QueueInfo queue) => new()
    {
        Name = queue.Name,
        Exists = queue.Exists,
        Overrides = { Sorted(queue.Overrides.Where(o => !AddedKeys.Contains(o.Key))) },
        AddedOverrides = { Sorted(queue.Overrides.Where(o => AddedKeys.Contains(o.Key))) },
        Topics =
        {
            queue.Topics.Select(topic => new StoredQueue.Types.Topic
            {
                Id = BytesOf(topic.Id),
                Generation = topic.Generation,
                Generations = { topic.Starts.Select(start => start.Generation) },
                Offsets = { topic.Starts.Select(start => start.Offset) },
            }),
        },
    };

    public static QueueInfo FromWire(StoredQueue queue) => new(
        queue.Name,
        queue.Exists,
        queue.Overrides.UnionBy(queue.AddedOverrides, o => o.Key).ToDictionary(),
        [
            .. queue.Topics.Select(topic => new QueueTopic(
                TopicIdOf(topic.Id), topic.Generation, [.. topic.Generations.Zip(topic.Offsets, (g, at) => new QueueStart(g, at))])),
        ]);

    private static Dictionary<string, string> Sorted(IEnumerable<KeyValuePair<string, string>> overrides) =>
        overrides.OrderBy(o => o.Key, StringComparer.Ordinal).ToDictionary();
}
