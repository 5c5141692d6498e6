using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Carries out a <see cref="CutRequest"/> on a single node, before the log is opened (R71 in docs/internals/replication.md). The request is
/// deleted last; after a crash all steps are repeated. Stateless. Throws the disk's failures.
/// </summary>
internal sealed class RequestedCuts(LocalNode self, LogEnvironment logs, ReplicaLogs replicaLogs)
{
    /// <summary>Returns null if the log can be opened now, or else why not.</summary>
    public CloseReason? Apply(PartitionInfo partition)
    {
        ClosedLog closed = replicaLogs.Of(partition);
        if (CutRequest.Load(logs.Disk, closed.Directory) is not { } request)
        {
            return null;
        }

        Invariant.Require(self.IsStandalone); // a voter with peers would lose entries that it has acknowledged
        Offset end = closed.FindIntactPrefix().End.Offset;
        if (end < request.End)
        {
            // The request stays, because a read error may pass.
            HostingLog.NotCut(self.Log, partition.Name.ToString(), end.Value, request.End.Value);
            return new LogDamage(closed.Directory, 0, $"it is intact only before offset {end}, and was to be cut at {request.End}");
        }

        if (Cut(partition, request.Next ?? Begin(partition, closed, end)) is { } failure)
        {
            return failure;
        }

        CutRequest.Delete(logs.Disk, closed.Directory);
        return null;
    }

    /// <summary>Stores and returns the offset of the next record.</summary>
    private Offset Begin(PartitionInfo partition, ClosedLog closed, Offset end)
    {
        // No client stores an offset of the broker's own topics, and a mirror has those of its source.
        bool reusesOffsets = partition.Topic.IsInternal || partition.Topic.Config.IsMirror;
        Offset next = reusesOffsets ? end : Offset.Max(end, closed.LoadCheckpoint()) + CutRequest.SkippedOffsets;
        new CutRequest(end, next).Store(logs.Disk, closed.Directory);
        HostingLog.Cut(self.Log, partition.Name.ToString(), end.Value, next.Value);
        return next;
    }

    private CloseReason? Cut(PartitionInfo partition, Offset next)
    {
        StateBatch batch = partition.Topic.IsInternal ? new StateBatch() : replicaLogs.ForgetTable(partition);
        replicaLogs.AssumeLostEnd(partition.Id, batch);
        logs.StoreState(replicaLogs.ForgetTransactions(partition.Id, batch), "state of a log that is cut");
        LogOpening opening = replicaLogs.KeepIntactPrefix(partition);
        using PartitionLog? log = opening.Log;
        if (log is null)
        {
            return opening.CloseReason;
        }

        if (SkipTo(log, next) is { } error)
        {
            return new ResourceShortage(log.Directory, error.Message);
        }

        log.Close();
        return null;
    }

    private BrokerError? SkipTo(PartitionLog log, Offset next)
    {
        bool needsMarker = log.Bounds.End < next && log.Epochs.Last == Epoch.None;
        BrokerError? error = needsMarker ? log.AppendMarker(new Epoch(1), self.WallClockMs, null) : null;
        while (error is null && log.Bounds.End is var end && end < next)
        {
            var empty = new byte[EmptyBatch.Bytes];
            EmptyBatch.Write(empty, log.Epochs.Last, end, end + Math.Min(next - end, EmptyBatch.SpanMax));
            error = log.Append([empty], log.Epochs.Last, self.WallClockMs).Error;
        }

        return error;
    }
}
