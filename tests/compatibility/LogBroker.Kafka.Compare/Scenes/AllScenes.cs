namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>All scenes, in the order in which they are played.</summary>
internal static class AllScenes
{
    private static readonly VersionLevel[] Once = [VersionLevel.Highest];

    public static IReadOnlyList<SceneScript> List { get; } =
    [
        new("versions", ConnectionScenes.VersionsAsync) { Levels = Once },
        new("bad-frames", ConnectionScenes.BadFramesAsync) { Levels = Once },
        new("create-topics", TopicScenes.CreateAsync),
        new("configured-topics", TopicScenes.ConfiguredAsync),
        new("metadata", TopicScenes.MetadataAsync),
        new("describe-topics", TopicScenes.DescribeAsync),
        new("more-partitions", TopicScenes.GrowAsync),
        new("delete-topics", TopicScenes.DeleteAsync),
        new("produce", ProduceScenes.WriteAsync),
        new("bad-batches", ProduceScenes.BadBatchesAsync),
        new("unusual-headers", UnusualBatchScenes.HeadersAsync) { Levels = Once },
        new("unusual-records", UnusualBatchScenes.RecordsAsync) { Levels = Once },
        new("rules-of-topics", ProduceScenes.TopicRulesAsync),
        new("idempotent-producer", ProduceScenes.IdempotentAsync),
        new("fetch", FetchScenes.LimitsAsync),
        new("fetch-session", FetchScenes.SessionAsync),
        new("delete-records", FetchScenes.DeletedRecordsAsync),
        new("offsets-by-time", OffsetScenes.ByTimeAsync),
        new("offsets-by-epoch", OffsetScenes.ByEpochAsync),
        new("coordinator", ClassicGroupScenes.CoordinatorAsync),
        new("classic-group", ClassicGroupScenes.OneMemberAsync),
        new("classic-group-of-two", ClassicGroupScenes.TwoMembersAsync),
        new("bad-joins", ClassicGroupScenes.BadJoinsAsync),
        new("static-member", ClassicGroupScenes.StaticMemberAsync),
        new("commits", CommitScenes.WithoutMembersAsync),
        new("commits-of-members", CommitScenes.OfMemberAsync),
        new("consumer-group", ConsumerGroupScenes.OneMemberAsync),
        new("bad-heartbeats", ConsumerGroupScenes.BadHeartbeatsAsync),
        new("unusual-commits", UnusualGroupScenes.CommitsAsync) { Levels = Once },
        new("unusual-members", UnusualGroupScenes.MembersAsync) { Levels = Once },
        new("both-protocols", ConsumerGroupScenes.BothProtocolsAsync),
        new("configs", AdminScenes.DescribeConfigsAsync),
        new("changed-configs", AdminScenes.AlterConfigsAsync),
        new("edge-values", AdminScenes.EdgeValuesAsync) { Levels = Once },
        new("partitions", AdminScenes.PartitionsAsync),
        new("cluster", AdminScenes.ClusterAsync),
    ];
}
