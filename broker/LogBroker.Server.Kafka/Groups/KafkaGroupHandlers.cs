namespace LogBroker.Server.Kafka;

/// <summary>The APIs about groups.</summary>
internal static class KafkaGroupHandlers
{
    /// <summary>One handler for each API.</summary>
    public static IReadOnlyList<IKafkaHandler> Of(KafkaHandlerSettings settings) =>
    [
        new FindCoordinatorHandler(new KafkaCluster(settings.Broker, settings.ListenerName)),
        new JoinGroupHandler(settings.Broker),
        new SyncGroupHandler(settings.Broker),
        new HeartbeatHandler(settings.Broker),
        new LeaveGroupHandler(settings.Broker),
        new ConsumerGroupHeartbeatHandler(settings.Broker),
        new OffsetCommitHandler(settings.Broker),
        new OffsetFetchHandler(settings.Broker),
        new OffsetDeleteHandler(settings.Broker),
        new ListGroupsHandler(settings.Broker, new ShareGroupCoordinator(settings)),
        new DescribeGroupsHandler(settings.Broker),
        new ConsumerGroupDescribeHandler(settings.Broker),
        new DeleteGroupsHandler(settings.Broker, new ShareGroupCoordinator(settings)),
    ];
}
