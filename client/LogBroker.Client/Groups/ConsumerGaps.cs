using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Reports to a consumer's caller that records were deleted before the group got to them.</summary>
internal sealed class ConsumerGaps(ConsumerCore core)
{
    /// <summary>
    /// Commits the log start in every commit mode, so that a program that ends with the exception gets past the gap at its next start. If
    /// that commit fails, the partition's next owner may report the gap again.
    /// </summary>
    public async Task CommitAndThrowAsync(PartitionCursor cursor, long logStart, CancellationToken cancellation)
    {
        long firstMissed = cursor.Next;
        if (core.Partitions.SkipDeleted(cursor, logStart, core.Options.CommitMode == CommitMode.Manual) is not { } firstUnfinished)
        {
            return;
        }

        // The process may end between the commit and the exception.
        LogEvents.ReadTruncated(core.Calls.Log, cursor.Topic, cursor.Partition, firstMissed, logStart);
        string wayOut = $"group {ShownValue.Of(core.Options.GroupId)} continues at offset {logStart}";
        if (firstUnfinished < firstMissed)
        {
            wayOut += $", so the uncommitted records from offset {firstUnfinished} on are not delivered again";
        }

        try
        {
            var commit = new PendingCommit(cursor.Held!, logStart, LeaderEpoch: -1);
            await core.Committer.CommitAsync(() => [commit], core.Calls.Options.RequestTimeout, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LogBrokerException or OperationCanceledException or ObjectDisposedException)
        {
            // The position has moved, so nothing may take the place of the exception.
            LogEvents.CommitFailed(core.Calls.Log, core.Options.GroupId, e.Message);
        }

        throw new RecordsDeletedException(cursor.Id, firstMissed, logStart, wayOut);
    }
}
