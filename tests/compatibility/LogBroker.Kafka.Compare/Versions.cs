namespace LogBroker.Kafka.Compare;

/// <summary>Selects the API versions of a run, so that the behaviour of old versions is compared too.</summary>
internal enum VersionLevel
{
    /// <summary>The oldest that Kafka still supports.</summary>
    Lowest,

    /// <summary>The newest that all seven well-known clients speak.</summary>
    Common,

    /// <summary>The newest.</summary>
    Highest,
}

/// <summary>The version of each API at a level.</summary>
internal static class Versions
{
    /// <summary>Kafka 4 has removed the older versions of these, which LogBroker serves.</summary>
    private static readonly Dictionary<KafkaApi, short> Lowest = new()
    {
        [KafkaApi.ListOffsets] = 1,
        [KafkaApi.OffsetCommit] = 2,
        [KafkaApi.OffsetFetch] = 1,
        [KafkaApi.CreateTopics] = 2,
        [KafkaApi.DeleteTopics] = 1,
        [KafkaApi.OffsetForLeaderEpoch] = 2,
        [KafkaApi.WriteTxnMarkers] = 1,
        [KafkaApi.DescribeAcls] = 1,
        [KafkaApi.CreateAcls] = 1,
        [KafkaApi.DeleteAcls] = 1,
        [KafkaApi.DescribeConfigs] = 1,
        [KafkaApi.AlterReplicaLogDirs] = 1,
        [KafkaApi.DescribeLogDirs] = 1,
    };

    private static readonly Dictionary<KafkaApi, short> Common = new()
    {
        [KafkaApi.Produce] = 7,
        [KafkaApi.Fetch] = 11,
        [KafkaApi.ListOffsets] = 2,
        [KafkaApi.Metadata] = 4,
        [KafkaApi.OffsetCommit] = 3,
        [KafkaApi.OffsetFetch] = 3,
        [KafkaApi.FindCoordinator] = 1,
        [KafkaApi.JoinGroup] = 5,
        [KafkaApi.Heartbeat] = 1,
        [KafkaApi.LeaveGroup] = 1,
        [KafkaApi.SyncGroup] = 3,
        [KafkaApi.DescribeGroups] = 2,
        [KafkaApi.ListGroups] = 1,
        [KafkaApi.CreateTopics] = 3,
        [KafkaApi.DeleteTopics] = 1,
        [KafkaApi.CreatePartitions] = 1,
        [KafkaApi.InitProducerId] = 0,
        [KafkaApi.AddOffsetsToTxn] = 2,
        [KafkaApi.EndTxn] = 2,
        [KafkaApi.TxnOffsetCommit] = 3,
        [KafkaApi.OffsetForLeaderEpoch] = 2,
        [KafkaApi.DescribeConfigs] = 1,
        [KafkaApi.AlterConfigs] = 1,
        [KafkaApi.IncrementalAlterConfigs] = 1,
        [KafkaApi.ConsumerGroupHeartbeat] = 1,
        [KafkaApi.ConsumerGroupDescribe] = 0,
    };

    /// <summary>Kafka defines a newer version of these APIs, but does not offer it yet.</summary>
    private static readonly Dictionary<KafkaApi, short> Highest = new() { [KafkaApi.InitProducerId] = 5 };

    public static short Of(KafkaApi api, VersionLevel level)
    {
        var known = KafkaApis.Find((short)api)!;
        return level switch
        {
            VersionLevel.Lowest => Lowest.GetValueOrDefault(api, known.Min),
            VersionLevel.Common when Common.TryGetValue(api, out short common) => common,
            _ => Highest.GetValueOrDefault(api, known.Max),
        };
    }
}
