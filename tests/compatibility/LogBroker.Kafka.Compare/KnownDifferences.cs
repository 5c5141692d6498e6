using System.Text.RegularExpressions;

namespace LogBroker.Kafka.Compare;

/// <summary>A difference that is meant.</summary>
/// <param name="Pattern">Fits the line of each such difference.</param>
/// <param name="Reason">Why LogBroker answers otherwise.</param>
internal sealed record KnownDifference(string Pattern, string Reason)
{
    private readonly Regex _pattern = new(Pattern, RegexOptions.CultureInvariant);

    public bool Covers(Difference difference) => _pattern.IsMatch(difference.ToString());
}

/// <summary>Where LogBroker answers otherwise than Kafka, and why. docs/guides/kafka.md tells users what of it concerns them.</summary>
internal static class KnownDifferences
{
    public static IReadOnlyList<KnownDifference> All { get; } =
    [
        // Versions.
        new(@"^versions .*ApiKeys\[\d+\].* \| -$",
            "APIs are listed when they work: not transactions, delegation tokens and share groups"),
        new(@"^versions .*Features\[(?!group|metadata).* \| -$", "these features switch on what is not there, such as new transactions"),
        new(@"^versions .*SupportedFeatures\[(group|metadata)", "a feature has one level, which cannot be changed"),

        // Messages for people.
        new(@"ErrorMessage: - \| some text$", "an error is explained where Kafka gives a bare code"),
        new(@"\.?ErrorMessage: some text \| -$", "where nothing went wrong there is no message; Kafka sends an empty one or NONE"),
        new(@"BatchIndexErrorMessage: some text \| -$", "the message of the batch says it once for all of its records"),

        // Topics.
        new(@"\| Topics\[[^]]*\]\.ErrorCode: UnknownTopicOrPartition \| LeaderNotAvailable$",
            "a topic that is being created has no leader yet, as in Kafka with ZooKeeper: kafkajs asks again only then"),
        new(@"only to see whether it would work: .*TopicId: id of trial \| -$", "a topic that is not made has no id"),
        new(@"^delete-topics \[lowest\] (it is gone|the same again): ",
            "whoever asks for a topic by name in this version has it made again, a moment sooner or later"),
        new(@"Configs\[(durability|table\.ttl\.ms)\]", "keys of LogBroker that Kafka does not have"),
        new(@"Configs\[min\.insync\.replicas\]", "Kafka's default is a setting of the cluster"),
        new(@"Configs\[(log\.)?retention\.ms\]", "the broker's key is log.retention.ms, which Kafka derives from log.retention.hours"),
        new(@"an operation that does not exist: .*ErrorCode: Unknown \| InvalidRequest$", "the fault is the client's"),
        new(@"Topics\[orders\]\.Partitions\[1\]\.PartitionSize: - \| some$", "a log begins with a mark for its leader's epoch"),

        // Writing.
        new(@"^(produce|bad-batches|rules-of-topics) .*LogStartOffset: - \| 0$", "the start of the log is told with an error too"),
        new(@"a codec that does not exist: .*Unknown \| UnsupportedCompressionType$", "clients then say what the matter is"),
        new(@"gzip that is none: .*Unknown \| InvalidRecord$", "the fault is the client's"),
        new(@"a few bytes after the batch: ", "Kafka drops them and acknowledges; they may be the beginning of more records"),
        new(@"a producer id without an epoch: ", "its retries could not be told from the batches of the producer's first epoch"),
        new(@"^unusual-records .* gzip, .*(ErrorCode: Unknown \| -|BaseOffset: \S+ \| (-|\d+))$",
            "wrong offset deltas are corrected, where Kafka fails with an unknown error; later offsets differ by those records"),
        new(@"(magic 3|a length that is too short): .*ErrorCode: CorruptMessage \| InvalidRecord$",
            "some clients send a batch again for ever when it is called corrupt"),
        new(@"^bad-batches .*what was taken: .*attributes 128, .*attributes 0, ", "bits without a meaning are cleared"),
        new(@"^bad-batches .*what was taken: .*-1000 to -1 \| .*-1000 to -998$", "Kafka takes -1 for the largest of timestamps below 0"),
        new(@"^idempotent-producer .*LogAppendTimeMs: t\+1 \| -$", "a batch that comes again has no time of the broker either"),
        new(@"^idempotent-producer .*(an unknown producer does not begin at 0|what was taken)",
            "records may be missing before the first one that arrives: the producer is told, and begins a new epoch"),
        new(@"a transactional id: .*NotCoordinator \| TransactionalIdAuthorizationFailed$",
            "there are no transactions; clients stop with this code"),

        // Reading.
        new(@"that is not there: .*AbortedTransactions: \[\] \| -$", "without transactions there is no list, as in all other answers"),

        // Groups.
        new(@"a long regular expression: ", "the limit keeps one member from stalling all groups of its coordinator"),

        // The cluster.
        new(@"^cluster .*the quorum.*(Listeners|ReplicaDirectoryId)", "the controller has no port of its own for clients"),
        new(@"^cluster .*of an ordinary topic: .*(LeaderId|LeaderEpoch|HighWatermark): - \| -1$", "unknown is -1 here as elsewhere"),
    ];
}
