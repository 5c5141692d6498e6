using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>The topic of a write, and the parameters that choose its partitions and schemas.</summary>
internal sealed class WriteTarget(HttpCall call, SchemaEncoder? keys, SchemaEncoder? values)
{
    private readonly IPartitioner? _partitioner = call.Partitioner;

    public SchemaEncoder? Keys => keys;

    public SchemaEncoder? Values => values;

    public int? Partition { get; } = (int?)call.Api.Number("partition", int.MaxValue);

    public static async Task<WriteTarget> OfAsync(HttpCall call)
    {
        long? version = call.Api.Number("schemaVersion", int.MaxValue);
        string? message = call.Api.Text("message");
        if (call.Api.Text("schema") is null && (version is not null || message is not null))
        {
            throw new ArgumentException("schemaVersion and message need the parameter schema");
        }

        SchemaEncoder? values = await call.EncoderAsync("schema", (int?)version ?? SchemaVersion.Latest, message);
        return new WriteTarget(call, await call.EncoderAsync("keySchema"), values);
    }

    /// <summary>The error of a record for which the producer has thrown; null for an unexpected exception.</summary>
    public static BrokerError? FailureOf(Exception thrown) => thrown switch
    {
        LogBrokerException known => ApiErrors.Of(known),
        ArgumentException => new BrokerError(ErrorCode.InvalidArgument, thrown.Message),
        ObjectDisposedException => new BrokerError(ErrorCode.ShuttingDown, "the node is stopping, or the credentials expired"),
        _ => null,
    };

    /// <summary>
    /// A request must not notice that its producer is older than the topic, than a partition that was added, or than a new size limit. The
    /// cached metadata is used only while this node's own agrees with it.
    /// </summary>
    public async Task<TopicMetadata> RefreshAsync()
    {
        string topic = call.Topic;
        TopicMetadata known = await call.Client.Metadata.GetAsync(topic, call.Cancellation);
        if (call.Api.Session.Node.FindTopic(topic) != new TopicShape(known.TopicId, known.Partitions.Count, known.MessageBytesMax))
        {
            known = await call.Client.Metadata.RefreshAsync(topic, call.Cancellation);
        }

        call.Api.Session.Producer.Core.FindTopic(topic)?.ApplyMetadata(known);
        return known;
    }

    public ProducerRecord Place(ProducerRecord record, TopicMetadata topic) => record is { Partition: null, Key: { } key }
        ? record with { Partition = _partitioner?.Choose(key.Span, topic.Partitions.Count) }
        : record;
}
