namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>All scenarios, in the order in which they run.</summary>
internal static class AllScenarios
{
    private static readonly VersionLevel[] Once = [VersionLevel.Highest];

    public static IReadOnlyList<ScenarioScript> List { get; } =
    [
        new("versions", ConnectionScenarios.VersionsAsync) { Levels = Once },
        new("bad-frames", ConnectionScenarios.BadFramesAsync) { Levels = Once },
        new("create-topics", TopicScenarios.CreateAsync),
        new("configured-topics", TopicScenarios.ConfiguredAsync),
        new("metadata", TopicScenarios.MetadataAsync),
        new("describe-topics", TopicScenarios.DescribeAsync),
        new("more-partitions", TopicScenarios.GrowAsync),
        new("delete-topics", TopicScenarios.DeleteAsync),
        new("produce", ProduceScenarios.WriteAsync),
        new("bad-batches", ProduceScenarios.BadBatchesAsync),
        new("unusual-headers", UnusualBatchScenarios.HeadersAsync) { Levels = Once },
        new("unusual-records", UnusualBatchScenarios.RecordsAsync) { Levels = Once },
        new("rules-of-topics", ProduceScenarios.TopicRulesAsync),
        new("idempotent-producer", ProduceScenarios.IdempotentAsync),
        new("fetch", FetchScenarios.LimitsAsync),
        new("fetch-session", FetchScenarios.SessionAsync),
        new("delete-records", FetchScenarios.DeletedRecordsAsync),
        new("offsets-by-time", OffsetScenarios.ByTimeAsync),
        new("offsets-by-epoch", OffsetScenarios.ByEpochAsync),
        new("coordinator", ClassicGroupScenarios.CoordinatorAsync),
        new("classic-group", ClassicGroupScenarios.OneMemberAsync),
        new("classic-group-of-two", ClassicGroupScenarios.TwoMembersAsync),
        new("bad-joins", ClassicGroupScenarios.BadJoinsAsync),
        new("static-member", ClassicGroupScenarios.StaticMemberAsync),
        new("commits", CommitScenarios.WithoutMembersAsync),
        new("commits-of-members", CommitScenarios.OfMemberAsync),
        new("consumer-group", ConsumerGroupScenarios.OneMemberAsync),
        new("bad-heartbeats", ConsumerGroupScenarios.BadHeartbeatsAsync),
        new("unusual-commits", UnusualGroupScenarios.CommitsAsync) { Levels = Once },
        new("unusual-members", UnusualGroupScenarios.MembersAsync) { Levels = Once },
        new("both-protocols", ConsumerGroupScenarios.BothProtocolsAsync),
        new("older-epochs", ChangingGroupScenarios.OlderEpochsAsync) { Levels = Once },
        new("conversions", ChangingGroupScenarios.ConversionsAsync) { Levels = Once },
        new("transactional-ids", TransactionScenarios.InitAsync),
        new("transactions", TransactionScenarios.WriteAsync),
        new("transactional-offsets", TransactionScenarios.OffsetsAsync),
        new("transactions-of-members", TransactionScenarios.MembersAsync) { Levels = Once },
        new("unusual-transactions", TransactionScenarios.UnusualAsync) { Levels = Once },
        new("markers-by-time", TransactionScenarios.MarkerByTimeAsync) { Levels = Once },
        new("transaction-tools", TransactionScenarios.ToolsAsync) { Levels = Once },
        new("configs", AdminScenarios.DescribeConfigsAsync),
        new("changed-configs", AdminScenarios.AlterConfigsAsync),
        new("edge-values", AdminScenarios.EdgeValuesAsync) { Levels = Once },
        new("partitions", AdminScenarios.PartitionsAsync),
        new("cluster", AdminScenarios.ClusterAsync),
    ];
}
