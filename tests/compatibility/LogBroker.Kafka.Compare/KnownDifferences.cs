using System.Text.RegularExpressions;

namespace LogBroker.Kafka.Compare;

/// <summary>An intended difference.</summary>
/// <param name="Pattern">Matches the line of each such difference.</param>
/// <param name="Reason">Why LogBroker responds differently.</param>
internal sealed record KnownDifference(string Pattern, string Reason)
{
    private readonly Regex _pattern = new(Pattern, RegexOptions.CultureInvariant);

    public bool Covers(Difference difference) => _pattern.IsMatch(difference.ToString());
}

/// <summary>
/// Lists where LogBroker's responses differ from Kafka's, and why. docs/reference/kafka-protocol.md has those that concern users.
/// </summary>
internal static class KnownDifferences
{
    public static IReadOnlyList<KnownDifference> All { get; } =
    [
        // Versions.
        new(@"^versions .*ApiKeys\[(?!7[6-9]|9[0-2])\d+\].* \| -$",
            "APIs are listed when they work: not delegation tokens and streams groups"),
        new(@"^versions .*ApiKeys\[1000\]", "DescribeSchemas is LogBroker's own, and lets a mirror read the schema registry"),
        new(@"^versions .*ApiKeys\[1001\]", "ExportQueue is LogBroker's own, and lets a mirror read a queue's unfinished records"),
        new(@"^versions .*ApiKeys\[24\]\.MaxVersion: 5 \| 3$", "later versions of AddPartitionsToTxn are only used between Kafka brokers"),
        new(@"^versions .*ApiKeys\[(2|8|9|19|20|23|27|29|30|31|32|34|35)\]\.MinVersion: [12] \| -$",
            "the versions of Kafka 3 that need no old record format are served"),
        new(@"^versions .*Features\[(?!group|metadata|share|transaction).* \| -$",
            "these features switch on what is not there, such as streams groups"),
        new(@"^versions .*SupportedFeatures\[(group|metadata|share|transaction)", "a feature has one level, which cannot be changed"),

        // Error messages.
        new(@"ErrorMessage: - \| some text$", "an error is explained where Kafka gives a bare code"),
        new(@"\.?ErrorMessage: some text \| -$", "where nothing went wrong there is no message; Kafka sends an empty one or NONE"),
        new(@"BatchIndexErrorMessage: some text \| -$", "the message of the batch says it once for all of its records"),

        // Topics.
        new(@"\| Topics\[[^]]*\]\.ErrorCode: UnknownTopicOrPartition \| LeaderNotAvailable$",
            "a topic that is being created has no leader yet, as in Kafka with ZooKeeper: kafkajs asks again only then"),
        new(@"only to see whether it would work: .*TopicId: id of trial \| -$", "a topic that is not made has no id"),
        new(@"^delete-topics \[lowest\] (it is gone|the same again): ",
            "whoever asks for a topic by name in this version has it made again, a moment sooner or later"),
        new(@"Configs\[(durability|mirror\.(origins|source)|retention\.queues|search\.index|table\.(keys\.misplaced|ttl\.ms))\]",
            "keys of LogBroker that Kafka does not have"),
        new(@"Configs\[(mirror\.promoted\.from|queue\.dead\.letters|retention\.ms\.inherited)\]", "marks that the controller sets"),
        new(@"Configs\[(confluent\.(key|value)\.[a-z.]+|schema\.content\.validation)\]", "Kafka enforces no schemas"),
        new(@"remote\.storage\.enable is set to 'true'", "a single node has an archive without a setting; Kafka needs a plug-in"),
        new(@"Configs\[min\.insync\.replicas\]", "Kafka's default is a setting of the cluster"),
        new(@"Configs\[log\.retention\.ms\]\.Value", "a node describes the value in force, where Kafka has null and log.retention.hours"),
        new(@"an operation that does not exist: .*ErrorCode: Unknown \| InvalidRequest$", "the fault is the client's"),
        new(@"Topics\[orders\]\.Partitions\[1\]\.PartitionSize: - \| some$", "a log begins with a mark for its leader's epoch"),

        // Writing.
        new(@"^(produce|bad-batches|rules-of-topics|transactions) .*LogStartOffset: - \| 0$",
            "the start of the log is told with an error too"),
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
        new(@"^(idempotent-producer|transactions) .*LogAppendTimeMs: t\+1 \| -$",
            "a batch that comes again has no time of the broker either"),

        // Transactions.
        new(@"^transactional-ids .*(a new producer aborts it|after that): .*ProducerEpoch: ",
            "one record aborts and begins the new epoch (T6)"),
        new(@"a plain batch of the producer: .*InvalidTxnState \| TransactionAbortable$", "an abort is the way out of both"),
        new(@"ActiveProducers\[\]\.(LastTimestamp|CoordinatorEpoch|ProducerEpoch|LastSequence): ",
            "a producer is described by its last batch and the broker's clock; markers have no coordinator epoch"),
        new(@"^transactions \[(lowest|common)\] .*, attributes 48, .* \| .*, attributes 48, ",
            "a marker has the number of the next transaction in place of the coordinator epoch"),
        new(@"after the abort, committed records: .*(AbortedTransactions|Records\[[34]\])", "the broker leaves aborted records out (T19)"),
        new(@"^unusual-transactions .*another transactional id: ", "the id's ACL protects the transaction, so each batch must name it"),
        new(@"^unusual-transactions .*(all records are deleted|the last stable offset): ",
            "the log start does not pass an open transaction, so no transaction is committed in part (T20)"),
        new(@"an operator names an older epoch: .*Unknown \| InvalidProducerEpoch$", "the fault is the client's"),
        new(@"^transaction-tools .*its producer commits: ", "an operator aborts the whole transaction, and fences its producer (T26)"),

        // Reading.
        new(@"that is not there: .*AbortedTransactions: \[\] \| -$", "an error has no list of aborted transactions"),

        // Groups.
        new(@"a long regular expression: ", "the limit keeps one member from stalling all groups of its coordinator"),
        new(@"^conversions .*sticky: a visitor joins: ", "the coordinator does the job of a standard assignor without its user data"),
        new(@"^conversions .*must rejoin: .*IllegalGeneration \| RebalanceInProgress$",
            "after IllegalGeneration a client drops its partitions without a commit, and repeats records"),

        // The cluster.
        new(@"^cluster .*the quorum.*(Listeners|ReplicaDirectoryId)", "the controller has no port of its own for clients"),
        new(@"^cluster .*of an ordinary topic: .*(LeaderId|LeaderEpoch|HighWatermark): - \| -1$", "unknown is -1 here as elsewhere"),
    ];
}
