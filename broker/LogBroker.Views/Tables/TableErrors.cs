using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;
using static LogBroker.Replication.PartitionErrors;

namespace LogBroker.Views;

/// <summary>Errors of reads by key and of conditions on keys.</summary>
internal static class TableErrors
{
    public static BrokerError KeyVersionMismatch(TopicPartition partition, long expected, long actual) => With(
        Named(
            partition,
            ErrorCode.KeyVersionMismatch,
            (actual, expected) switch
            {
                ( < 0, _) => $"partition {partition} has no record of the key, and one at offset {expected} was expected",
                (_, < 0) => $"partition {partition} has a record of the key at offset {actual}, and none was expected",
                _ => $"the key's newest record in partition {partition} has offset {actual}, not {expected}",
            } + "; nothing was written"),
        ("expected", expected.ToString(CultureInfo.InvariantCulture)),
        ("actual", actual.ToString(CultureInfo.InvariantCulture)));

    /// <summary>Null if a topic can be read by key.</summary>
    public static BrokerError? CheckIsTable(TopicPartition partition, TopicConfig config) => config switch
    {
        { IsCompacted: false } => NotATable(partition),
        { HasMisplacedKeys: true } => MisplacedKeys(partition),
        _ => null,
    };

    public static BrokerError NotOneKey(TopicPartition partition, int records) => Named(
        partition,
        ErrorCode.InvalidArgument,
        $"expected_key_version: the batch must have exactly one record, with a key; it has {records}");

    public static BrokerError TableLagging(TopicPartition partition, TableView table)
    {
        TableFreshness freshness = table.Freshness;
        return With(
            Named(
                partition,
                ErrorCode.Busy,
                $"the table of partition {partition} is at offset {freshness.Applied} of {freshness.HighWatermark}"
                    + (table.LastError is { } error ? $": it cannot apply its log: {error}" : " and is catching up")),
            ("applied", freshness.Applied.ToString()),
            ("highWatermark", freshness.HighWatermark.ToString()));
    }

    private static BrokerError MisplacedKeys(TopicPartition partition) => Named(
        partition,
        ErrorCode.InvalidPartitions,
        $"topic {ShownValue.Of(partition.Topic)} got more partitions while it had records, so its keys may lie outside their partitions "
            + $"(table.keys.misplaced); use a copy from: logbroker topic copy {partition.Topic} NEW --repartition");

    private static BrokerError NotATable(TopicPartition partition) => Named(
        partition,
        ErrorCode.NotATable,
        $"topic {ShownValue.Of(partition.Topic)} is not compacted, so it has no newest record of a key; "
            + "cleanup.policy must include compact");
}
