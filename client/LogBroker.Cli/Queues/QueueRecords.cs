using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Converts queues to output records, with the field names of the proto.</summary>
internal static class QueueRecords
{
    /// <summary>A line of <c>queue list</c>.</summary>
    public static OutputRecord Summary(QueueDescription queue)
    {
        var record = new OutputRecord { { "name", queue.Name }, { "topics", queue.Definition.Topics } };
        AddCounts(record, queue.IsComplete ? queue.Total : null, showsAll: false);
        record.Add("workers", queue.Workers.Count);
        record.Add("blockers", Blocked(queue).Select(p => Word(p.BlockedBy)).Distinct().ToArray());
        return record;
    }

    /// <summary>The result of a command that creates or changes a queue.</summary>
    public static OutputRecord Definition(QueueDefinition queue) => new()
    {
        { "name", queue.Name },
        { "topics", queue.Topics },
        { "settings", Settings(queue) },
    };

    /// <summary>A full description. <paramref name="at"/> is the poll time under <c>--watch</c>, which leaves out the settings.</summary>
    public static OutputRecord Details(QueueDescription queue, string? at)
    {
        OutputRecord record = at is null ? [] : new() { { "at", at } };
        record.Add("name", queue.Name);
        record.Add("topics", queue.Definition.Topics);
        record.Add("status", Status(queue));
        AddCounts(record, queue.IsComplete ? queue.Total : null, showsAll: true);
        if (at is null)
        {
            record.Add("settings", Settings(queue.Definition));
        }

        record.Add("partitions", queue.Partitions.Select(Partition).ToArray());
        record.Add("workers", queue.Workers.Select(Worker).ToArray());
        record.Add("blocked", Blocked(queue).GroupBy(p => (p.Topic, p.Detail)).Select(same => new OutputRecord
        {
            { "topic", same.Key.Topic },
            { "partitions", same.Select(p => p.Partition).ToArray() },
            { "detail", same.Key.Detail },
        }).ToArray());
        return record;
    }

    /// <summary>A fingerprint for <c>--watch</c>. It omits ages, which always change.</summary>
    public static string Fingerprint(QueueDescription queue) =>
        string.Join('\n', queue.Workers) + string.Join('\n', queue.Partitions.Select(p => p with { Counts = WithoutAges(p.Counts) }));

    /// <summary>Spells a state or a reason as the metrics do: <c>no_worker</c>.</summary>
    public static string Word(Enum value) => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    private static QueueRecordCounts? WithoutAges(QueueRecordCounts? counts) =>
        counts is null ? null : counts with { OldestReadyAge = default, OldestUnfinishedAge = default };

    private static IEnumerable<QueuePartitionDescription> Blocked(QueueDescription queue) =>
        queue.Partitions.Where(p => p.BlockedBy != QueueBlockReason.None);

    private static string Status(QueueDescription queue) => queue switch
    {
        _ when Blocked(queue).ToArray() is [var first, ..] blocked =>
            $"blocked in {blocked.Length} of {HumanSize.Counted(queue.Partitions.Count, "partition")}: {first.Detail}",
        { Partitions: [] } => "idle: it reads no topic; add one with queue alter --add-topic",
        { IsComplete: false } => "loading its state",
        { Total.Unfinished: 0 } => "idle: all records are finished",
        { Total: { Ready: 0, Held: 0, DeadLettering: 0 } } => "waiting for scheduled times or retries; queue peek shows when",
        _ => "working",
    };

    private static OutputRecord[] Settings(QueueDefinition queue) =>
    [
        .. queue.Settings.Select(s =>
            new OutputRecord { { "key", s.Key }, { "value", s.Value }, { "isDefault", s.IsDefault, null, false } }),
    ];

    private static OutputRecord Partition(QueuePartitionDescription partition)
    {
        var record = new OutputRecord
        {
            { "topic", partition.Topic },
            { "partition", partition.Partition },
            { "leaderNodeId", partition.LeaderNodeId, null, false },
            { "start", partition.Start, partition.Counts is null ? "?" : null },
            { "cursor", partition.Cursor, null, false },
            { "end", partition.End, partition.Counts is null ? "?" : null },
        };
        AddCounts(record, partition.Counts, showsAll: false);
        record.Add("blocker", partition.BlockedBy == QueueBlockReason.None ? null : Word(partition.BlockedBy));
        return record;
    }

    private static OutputRecord Worker(QueueWorkerDescription worker) => new()
    {
        { "id", worker.Id },
        { "protocol", worker.Protocol },
        { "clientId", worker.ClientId },
        { "host", worker.Host },
        { "held", worker.Held },
    };

    /// <summary>Shows unknown counts as <c>?</c>, not as zero. A row of a table has only the main ones.</summary>
    private static void AddCounts(OutputRecord record, QueueRecordCounts? counts, bool showsAll)
    {
        Add("unfinished", counts?.Unfinished, inTable: true);
        Add("ready", counts?.Ready, inTable: true);
        Add("unexamined", counts?.Unexamined, showsAll && counts?.Unexamined > 0, "of the ready ones; the filter may drop them");
        Add("held", counts?.Held, inTable: true);
        Add("waiting", counts?.Waiting, inTable: true);
        Add("blockedByKey", counts?.BlockedByKey, showsAll);
        Add("deadLettering", counts?.DeadLettering, showsAll && counts?.DeadLettering > 0);
        Add("accepted", counts?.Accepted, showsAll);
        Add("dead", counts?.Dead, inTable: true);
        Add("cancelled", counts?.Cancelled, showsAll && counts?.Cancelled > 0);
        Add("expired", counts?.Expired, showsAll && counts?.Expired > 0, "deleted from the log before they were finished");
        Add("filtered", counts?.Filtered, showsAll && counts?.Filtered > 0);
        Add("invalidSchedules", counts?.InvalidSchedules, showsAll && counts?.InvalidSchedules > 0);
        AddAge("oldestReadyAgeMs", counts?.OldestReadyAge);
        AddAge("oldestUnfinishedAgeMs", counts?.OldestUnfinishedAge);

        void AddAge(string name, TimeSpan? age) =>
            record.Add(name, (long?)age?.TotalMilliseconds, HumanSize.Duration(age ?? default), showsAll && age > TimeSpan.Zero);

        void Add(string name, long? count, bool inTable, string? meaning = null)
        {
            string number = count is { } n ? HumanSize.Count(n) : "?";
            record.Add(name, count, meaning is null ? number : $"{number} ({meaning})", inTable);
        }
    }
}
