using LogBroker.Cluster;

namespace LogBroker.Server.Kafka;

/// <summary>The APIs of share groups (KIP-932). A share group is the queue of the same name.</summary>
internal static class KafkaShareGroupHandlers
{
    /// <summary>One handler for each API.</summary>
    public static IReadOnlyList<IKafkaHandler> Of(KafkaHandlerSettings settings)
    {
        IBroker broker = settings.Broker;
        var cluster = new KafkaCluster(broker, settings.ListenerName);
        var coordinator = new ShareGroupCoordinator(settings);
        return
        [
            new ShareGroupHeartbeatHandler(broker, coordinator),
            new ShareGroupDescribeHandler(coordinator),
            new ShareFetchHandler(cluster, settings.ShareSessions),
            new ShareAcknowledgeHandler(cluster, settings.ShareSessions),
            new DescribeShareGroupOffsetsHandler(cluster),
            new AlterShareGroupOffsetsHandler(cluster, coordinator),
            new DeleteShareGroupOffsetsHandler(cluster, coordinator),
            new ExportQueueHandler(broker),
        ];
    }
}
