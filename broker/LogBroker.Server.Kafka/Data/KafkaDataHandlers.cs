namespace LogBroker.Server.Kafka;

/// <summary>The handlers of requests for records and offsets.</summary>
internal static class KafkaDataHandlers
{
    /// <summary>One handler for each API.</summary>
    public static IReadOnlyList<IKafkaHandler> Of(KafkaHandlerSettings settings)
    {
        var cluster = new KafkaCluster(settings.Broker, settings.ListenerName);
        return
        [
            new ProduceHandler(cluster, new InvalidRecordLog(settings.Log, settings.Time)),
            new FetchHandler(cluster, new FetchSessions(settings.Time)),
            new ListOffsetsHandler(settings.Broker),
            new OffsetForLeaderEpochHandler(settings.Broker),
            new DeleteRecordsHandler(settings.Broker),
        ];
    }
}
