using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Makes the lines of <c>queue peek</c>.</summary>
internal sealed class QueuePeek(LogBrokerClient client, QueueDefinition queue, TimeProvider time, DecodeOption? decode)
{
    /// <summary>A line for a dead letter, with the position of the original record.</summary>
    public ValueTask<OutputRecord> OfAsync(QueueDeadLetter dead, CancellationToken ct) => WithContentAsync(
        new OutputRecord
        {
            { "topic", dead.Letter.Topic },
            { "partition", dead.Letter.Partition },
            { "offset", dead.Letter.Offset },
            { "failedAtMs", dead.Record.TimestampMs, TimestampText.Of(dead.Record.TimestampMs) },
            { "attempts", dead.Letter.Attempts },
            { "errorType", dead.Letter.ErrorType, null, false },
            { "reason", dead.Letter.Reason },
            { "details", dead.Letter.Details, null, false },
        },
        dead.Record,
        ct);

    /// <summary>A line for each unfinished record of a partition. The caller takes at most <paramref name="count"/>.</summary>
    public IAsyncEnumerable<OutputRecord> ReadAsync(QueuePartitionDescription partition, int count, CancellationToken ct) =>
        new UnfinishedJobs(client, queue, time).ReadAsync(partition, count, ct).Select(OfAsync);

    private ValueTask<OutputRecord> OfAsync(UnfinishedJob job, CancellationToken ct) => WithContentAsync(
        new OutputRecord
        {
            { "topic", job.Record.Topic },
            { "partition", job.Record.Partition },
            { "offset", job.Record.Offset },
            { "state", QueueRecords.Word(job.Entry.State) },
            { "failures", job.Entry.Failures },
            { "dueMs", job.Entry.DueAt?.ToUnixTimeMilliseconds(), TimeUntil(job.Entry.DueAt) },
            { "workerId", job.Entry.WorkerId, null, false },
        },
        job.Record,
        ct);

    private string TimeUntil(DateTimeOffset? due)
    {
        if (due - time.GetUtcNow() is not { } left)
        {
            return "-";
        }

        return left > TimeSpan.Zero ? $"in {HumanSize.Duration(left)}" : "now";
    }

    private async ValueTask<OutputRecord> WithContentAsync(OutputRecord line, ConsumedRecord record, CancellationToken ct)
    {
        ShownRecord shown = decode is null ? ShownRecord.Of(record) : await decode.DecodeAsync(client, ShownRecord.Of(record), ct);
        line.AddDecoded("key", shown.Key, shown.KeyDecoding, shownCharsMax: 24);
        line.AddDecoded("value", shown.Value, shown.ValueDecoding, shownCharsMax: 40);
        return line;
    }
}
