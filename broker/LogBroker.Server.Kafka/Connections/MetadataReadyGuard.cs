using System.Buffers;
using LogBroker.Cluster;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Guards an API that responds from this node's metadata. Until the node has caught up, the response would omit topics or be an empty
/// list. So the request waits a moment, and then its connection is closed, after which every client tries again.
/// </summary>
internal sealed class MetadataReadyGuard(IKafkaHandler inner, IBroker broker) : IKafkaHandler
{
    private const int ChecksMax = 80;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(25);

    public KafkaApi Api => inner.Api;

    public short VersionMin => inner.VersionMin;

    public short VersionMax => inner.VersionMax;

    /// <summary>Guards a handler that needs it. Other APIs have retriable errors of their own, or are served by the controller.</summary>
    public static IKafkaHandler Guard(IKafkaHandler handler, IBroker broker) => handler.Api
        is KafkaApi.Metadata or KafkaApi.DescribeCluster or KafkaApi.DescribeTopicPartitions or KafkaApi.DescribeConfigs
        or KafkaApi.ListConfigResources or KafkaApi.DescribeLogDirs or KafkaApi.ListGroups or KafkaApi.DescribeAcls
        or KafkaApi.DescribeClientQuotas or KafkaApi.DescribeUserScramCredentials or KafkaApi.AlterReplicaLogDirs
        ? new MetadataReadyGuard(handler, broker)
        : handler;

    public ValueTask<IKafkaMessage?> HandleAsync(in ReadOnlySequence<byte> body, KafkaCall call) =>
        broker.NotReady is null ? inner.HandleAsync(body, call) : WaitAsync(body, call);

    private async ValueTask<IKafkaMessage?> WaitAsync(ReadOnlySequence<byte> body, KafkaCall call)
    {
        for (int checks = 0; broker.NotReady is { } why; checks++)
        {
            if (checks == ChecksMax)
            {
                throw new KafkaFormatException($"this node cannot serve {Api} yet: {why.Message}");
            }

            await Task.Delay(CheckInterval, call.Aborted);
        }

        return await inner.HandleAsync(body, call);
    }
}
