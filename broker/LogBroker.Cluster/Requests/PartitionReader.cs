using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Serves consumer reads: long polls over several partitions, and offset lookups. Its only state is the number of parked (waiting) fetches.
/// Runs on the caller's thread, or on <see cref="ColdReads"/> if it would block on the disk; never on a partition's loop. Every log slice
/// is either returned to the caller or disposed here. Rules: docs/internals/replication.md and docs/internals/transactions.md.
/// </summary>
internal sealed class PartitionReader(LocalNode self, PeerRouter peers, IBrokerThreads threads, ChangeLock changes, ClusterView cluster)
{
    private int _fetchesParked;

    /// <summary>Fetches that wait for data.</summary>
    public int FetchesParked => Volatile.Read(ref _fetchesParked);

    private bool IsUnhealthy => peers.Liveness?.Condition == NodeCondition.Unhealthy;

    private bool MayMissLeaders => cluster.Health.Outdated is not null || cluster.UnreachableLeaders.Length > 0;

    /// <summary>See <see cref="IBroker.Fetch"/>.</summary>
    public async ValueTask<Result<FetchedSlices>> Fetch(FetchCommand command, CancellationToken cancellation)
    {
        if (CheckFetch(command) is { } error)
        {
            return error;
        }

        command = Clamp(command);
        command.Idle?.Begin(command);
        FetchAttempt attempt = await ReadOnce(command);

        // A reader that does not wait for new records would take an empty response for the end of the partition.
        bool awaitsArchive = command.WaitMsMax == 0 && attempt is { Bytes: 0, IsDownloading: true };
        if (awaitsArchive)
        {
            command = command with { BytesMin = 1, WaitMsMax = (int)ArchiveRead.WaitMax.TotalMilliseconds };
        }

        long deadlineMs = self.MonotonicMs + command.WaitMsMax;
        while (!attempt.IsFinal && attempt.Bytes < command.BytesMin)
        {
            long waitMs = deadlineMs - self.MonotonicMs;
            bool hasRoom = FetchesParked < self.Settings.FetchWaitersMax;
            if (waitMs <= 0 || changes.IsStopping || (awaitsArchive && !hasRoom))
            {
                break;
            }

            if (!hasRoom)
            {
                attempt.Response.Dispose();
                return PartitionErrors.BusyFetches(self.Settings.FetchWaitersMax);
            }

            attempt.Response.Dispose();
            Interlocked.Increment(ref _fetchesParked);
            try
            {
                await Park(command, waitMs, cancellation);
            }
            finally
            {
                Interlocked.Decrement(ref _fetchesParked);
            }

            attempt = await ReadOnce(command);
        }

        if (UnconfirmedLeaders(command, attempt.Response) is { } unconfirmed)
        {
            attempt.Response.Dispose();
            attempt = await FetchAfterLeadershipCheck(command, unconfirmed);
        }

        RecordMetrics(command, attempt.Response);
        return awaitsArchive && attempt.Bytes == 0 ? FailDownloads(command, attempt.Response) : attempt.Response;
    }

    private static FetchedSlices FailDownloads(FetchCommand command, FetchedSlices response) => new(
    [
        .. response.Items.ToArray().Select((item, i) =>
            item.IsDownloading ? item with { Error = PartitionErrors.Downloading(command.Items[i].Partition) } : item),
    ]);

    /// <summary>Leaders that got a fetch beyond their log end and have not confirmed their leadership.</summary>
    private List<PartitionReplica>? UnconfirmedLeaders(FetchCommand command, FetchedSlices response)
    {
        List<PartitionReplica>? unconfirmed = null;
        HostedTopics hosted = cluster.Hosted;
        for (int i = 0; i < command.Items.Count; i++)
        {
            bool isUnconfirmed = response.Items[i].Error is { Code: ErrorCode.OffsetNotAvailable }
                && command.Items[i].Offset > response.Items[i].HighWatermark;
            if (isUnconfirmed && hosted.Find(command.Items[i].Partition, out HostedPartition partition) is null)
            {
                (unconfirmed ??= []).Add(partition.Replica!);
            }
        }

        return unconfirmed;
    }

    /// <summary>Reads again after a leadership check that started after the first read (R29).</summary>
    private async Task<FetchAttempt> FetchAfterLeadershipCheck(FetchCommand command, List<PartitionReplica> leaders)
    {
        bool[] confirmed = await Waiting.All([.. leaders.Select(l => l.ConfirmLeadershipInTime())]);
        return FetchNow(command, confirmed.All(c => c));
    }

    /// <summary>See <see cref="IBroker.FindOffset"/>.</summary>
    public ValueTask<Result<FoundOffset>> FindOffset(TopicPartition partition, LogQuery query)
    {
        BrokerError? error = cluster.Find(partition, out HostedPartition hosted);
        if (error is not null)
        {
            return ValueTask.FromResult<Result<FoundOffset>>(error);
        }

        if (hosted.Replica!.Context.Stable.MarkersCommitted is { IsCompleted: false } markers)
        {
            return FindAfter(markers, hosted.Replica, query);
        }

        return FindNow(hosted.Replica, query);
    }

    /// <summary>
    /// A transaction's end is acknowledged once its markers are appended, so a later lookup waits until they are committed (T18).
    /// </summary>
    private async ValueTask<Result<FoundOffset>> FindAfter(Task markers, PartitionReplica replica, LogQuery query) =>
        await Waiting.InTime(markers, LeadershipChecks.TimeMax, self.Time)
            ? await FindNow(replica, query)
            : PartitionErrors.NotYetServing(replica.Name);

    private async ValueTask<Result<FoundOffset>> FindNow(PartitionReplica replica, LogQuery query)
    {
        Result<FoundOffset> found = await replica.Reads.Offsets.Find(query);
        return found.IsOk && query.WithAge ? await WithAge(replica, found.Value) : found;
    }

    private async ValueTask<Result<FoundOffset>> WithAge(PartitionReplica replica, FoundOffset response)
    {
        PartitionLog log = replica.Log;
        Offset end = replica.Context.LastStableOffset;
        StableLog stable = replica.Context.Stable;
        FirstRecord ReadOnce() => FirstRecord.Find(replica, stable, response.Offset, end, withAge: true);
        ColdReads? cold = log.IsProbablyCold(response.Offset, FirstRecord.LookAheadBytes) ? threads.Cold : null;
        FirstRecord first = cold is null ? ReadOnce() : await cold.Run(ReadOnce);
        return first.AppendedMs > 0
            ? response with { AgeMs = Math.Max(0, self.WallClockMs - first.AppendedMs) }
            : response with { OnlyMarkersFollow = first.OnlyMarkersFollow };
    }

    private static BrokerError? CheckFetch(FetchCommand command)
    {
        if (command.Items.Count > Limits.PartitionsPerNodeMax)
        {
            return new BrokerError(
                ErrorCode.LimitExceeded, $"{command.Items.Count} partitions in one fetch, at most {Limits.PartitionsPerNodeMax}");
        }

        if (command.Items.Count == 0)
        {
            return new BrokerError(ErrorCode.InvalidArgument, "partitions: a fetch names at least one partition");
        }

        if (command.BytesMin < 1 || command.BytesMax < 1)
        {
            return new BrokerError(
                ErrorCode.InvalidArgument, $"min_bytes {command.BytesMin} and max_bytes {command.BytesMax} must be at least 1");
        }

        if (command.WaitMsMax is < 0 or > Limits.FetchWaitMsMax)
        {
            return new BrokerError(
                ErrorCode.InvalidArgument, $"max_wait_ms {command.WaitMsMax} is outside 0 to {Limits.FetchWaitMsMax}");
        }

        foreach (FetchItem item in command.Items)
        {
            if (item.BytesMax < 1)
            {
                return new BrokerError(
                    ErrorCode.InvalidArgument, $"max_bytes {item.BytesMax} of partition {item.Partition} must be at least 1");
            }
        }

        return null;
    }

    /// <summary>Caps the total at the broker's limit, and lowers a minimum that the maxima make unreachable.</summary>
    private static FetchCommand Clamp(FetchCommand command)
    {
        long sum = 0;
        foreach (FetchItem item in command.Items)
        {
            sum += item.BytesMax;
        }

        int bytesMax = Math.Min(command.BytesMax, Limits.FetchBytesMax);
        return command with
        {
            BytesMax = bytesMax,
            BytesMin = (int)Math.Min(command.BytesMin, Math.Min(bytesMax, sum)),
            Idle = command.WaitMsMax == 0 ? null : command.Idle,
        };
    }

    /// <summary>Reads once, on the caller's thread unless that would block on the disk.</summary>
    private ValueTask<FetchAttempt> ReadOnce(FetchCommand command) =>
        IsProbablyCold(command) ? new ValueTask<FetchAttempt>(ReadCold(command)) : ValueTask.FromResult(FetchNow(command));

    /// <summary>The fetch's idle partitions, without those that may be outdated.</summary>
    private IdlePartitions? IdleOf(FetchCommand command, HostedTopics hosted)
    {
        if (command.Idle is not { } idle)
        {
            return null;
        }

        idle.Expire(hosted.Catalog, self.MonotonicMs);
        if (IsUnhealthy || MayMissLeaders)
        {
            idle.Clear(); // an idle partition may have to redirect
        }

        return idle;
    }

    /// <summary>A separate method, so that only a cold read allocates the closure.</summary>
    private Task<FetchAttempt> ReadCold(FetchCommand command) => threads.Cold!.Run(() => FetchNow(command));

    private bool IsProbablyCold(FetchCommand command)
    {
        if (threads.Cold is null)
        {
            return false;
        }

        HostedTopics hosted = cluster.Hosted;
        IdlePartitions? idle = IdleOf(command, hosted);
        for (int i = 0; i < command.Items.Count; i++)
        {
            if (idle?.IsIdle(i) == true)
            {
                continue;
            }

            FetchItem item = command.Items[i];
            if (hosted.Find(item.Partition, out HostedPartition partition) is null
                && partition.Replica!.Log.IsProbablyCold(item.Offset, item.BytesMax))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Reads every partition once. The first one with data may exceed the limits by one batch; the others stay within the remainder. The
    /// result is final if waiting cannot help: a partition failed, or has more data than its slice holds (a slice ends at a segment end, at
    /// an epoch marker, or before a batch that does not fit).
    /// </summary>
    private FetchAttempt FetchNow(FetchCommand command, bool isConfirmed = false)
    {
        HostedTopics hosted = cluster.Hosted;
        IdlePartitions? idle = IdleOf(command, hosted);
        var items = new FetchedItem[command.Items.Count];
        long bytes = 0;
        bool isFinal = false;
        bool isDownloading = false;
        int index = (int)((uint)command.FirstItem % (uint)items.Length);
        try
        {
            for (int i = 0; i < items.Length; i++)
            {
                if (idle?.IsIdle(index) == true)
                {
                    items[index] = idle.ResultOf(index);
                }
                else
                {
                    long bytesLeft = command.BytesMax - bytes;
                    items[index] = FetchOne(hosted, command, index, bytesLeft, isFirst: bytes == 0, isConfirmed, ref isFinal);
                    bytes += items[index].Slice.Length;
                    isDownloading |= items[index].IsDownloading;
                }

                index = index + 1 < items.Length ? index + 1 : 0;
            }
        }
        catch
        {
            foreach (var taken in items)
            {
                taken.Slice?.Dispose();
            }

            throw;
        }

        return new FetchAttempt(new FetchedSlices(items), bytes, isFinal, isDownloading);
    }

    private static BrokerError? CheckTopicId(PartitionReplica replica, in FetchItem request) =>
        request.TopicId == Guid.Empty || request.TopicId == replica.Id.Topic.Value
            ? null
            : new BrokerError(
                ErrorCode.UnknownTopicOrPartition,
                $"topic {request.Partition.Topic} was deleted and created again, so offset {request.Offset} is gone; start a new read");

    private FetchedItem FetchOne(
        HostedTopics hosted, FetchCommand command, int index, long bytesLeft, bool isFirst, bool isConfirmed, ref bool isFinal)
    {
        FetchItem request = command.Items[index];
        if ((cluster.Find(hosted, request.Partition, out HostedPartition partition)
            ?? CheckTopicId(partition.Replica!, request)
            ?? RedirectAtEnd(partition.Replica!, request)) is { } error)
        {
            isFinal = true;
            return new FetchedItem(error, LogSlice.Empty(request.Offset), Offset.None, Offset.None, Epoch.None);
        }

        ReplicaReads reads = partition.Replica!.Reads;
        long changesBefore = reads.Waiters.Changes;
        var options = new LogReadOptions(VerificationOf(command, isFirst)) { FirstBatchBytesMax = isFirst ? null : (int)bytesLeft };
        FetchedItem item = reads.Fetch(request, (int)Math.Min(request.BytesMax, bytesLeft), options, command, isConfirmed);
        command.Idle?.OnRead(index, item, reads.Waiters, changesBefore);
        if (item.AwaitsLeader)
        {
            return item;
        }

        isFinal |= item.Error is not null || (item.Slice.Length > 0 && item.Slice.NextOffset < item.End);
        isFinal |= !isFirst && item is { Slice.Length: 0, IsArchived: false } && request.Offset < item.End; // its first batch does not fit
        if (!isFirst && item.Slice.Length > bytesLeft)
        {
            item.Slice.Dispose();
            item = item with { Slice = LogSlice.Empty(request.Offset) };
            isFinal = true;
        }

        return item;
    }

    private Verification VerificationOf(FetchCommand command, bool isFirst)
    {
        if (command.OnlyMeasures || (command.PassesBatchesOn && !self.Settings.VerifiesReads))
        {
            return Verification.None;
        }

        return command.VerifiesWhileSending && !isFirst ? Verification.OnAccess : Verification.OnRead;
    }

    /// <summary>Waits for new data. Reads again after registering the waiter, so that data that arrived in between is not missed.</summary>
    private async Task Park(FetchCommand command, long waitMs, CancellationToken cancellation)
    {
        HostedTopics hosted = cluster.Hosted;
        using var waiter = new FetchWaiter(TimeSpan.FromMilliseconds(waitMs), self.Time, cancellation);
        IdlePartitions? idle = IdleOf(command, hosted);
        var parkedAt = new List<FetchWaiters>(command.Items.Count);
        try
        {
            for (int i = 0; i < command.Items.Count; i++)
            {
                if (idle?.IsIdle(i) == true)
                {
                    idle.WaitersOf(i).Add(waiter);
                    parkedAt.Add(idle.WaitersOf(i));
                    continue;
                }

                if (hosted.Find(command.Items[i].Partition, out HostedPartition partition) is not null)
                {
                    waiter.Wake();
                    continue;
                }

                PartitionReplica replica = partition.Replica!;
                replica.Reads.Waiters.Add(waiter);
                parkedAt.Add(replica.Reads.Waiters);
                if (!replica.View.Serves && !command.AllowsFollower && replica.View.Leader != self.Id)
                {
                    waiter.Wake();
                }
            }

            bool isUnchanged = IdleOf(command, cluster.Hosted)?.AreAllIdle() == true;
            long missingBytes = isUnchanged ? command.BytesMin : MissingBytes(command, waiter);
            waiter.Expect(changes.IsStopping ? 0 : missingBytes);
            await waiter.Done;
        }
        finally
        {
            foreach (FetchWaiters waiters in parkedAt)
            {
                waiters.Remove(waiter);
            }
        }
    }

    /// <summary>Reads once, to find the bytes that a waiter still needs. A download from the archive wakes it too.</summary>
    private long MissingBytes(FetchCommand command, FetchWaiter waiter)
    {
        FetchAttempt attempt = FetchNow(command with { OnlyMeasures = true });
        attempt.Response.Dispose();
        for (int i = 0; attempt.IsDownloading && i < command.Items.Count; i++)
        {
            if (attempt.Response.Items[i].Download is { } download)
            {
                _ = waiter.WakeAfter(download);
            }
        }

        return attempt.IsFinal ? 0 : command.BytesMin - attempt.Bytes;
    }

    private void RecordMetrics(FetchCommand command, FetchedSlices response)
    {
        HostedTopics hosted = cluster.Hosted;
        for (int i = 0; i < command.Items.Count; i++)
        {
            if (response.Items[i].Slice.Length > 0 && hosted.Find(command.Items[i].Partition, out HostedPartition partition) is null)
            {
                partition.Replica!.Reads.OnFetched(response.Items[i], command.Items[i].Offset);
            }
        }
    }

    /// <param name="Response">The data that is available.</param>
    /// <param name="Bytes">Its size in bytes.</param>
    /// <param name="IsFinal">True when waiting would not bring more.</param>
    /// <param name="IsDownloading">True when a partition waits for the archive.</param>
    private readonly record struct FetchAttempt(FetchedSlices Response, long Bytes, bool IsFinal, bool IsDownloading);

    /// <summary>An unhealthy or isolated follower gets no more records, so it serves what it has, then redirects to the leader.</summary>
    private BrokerError? RedirectAtEnd(PartitionReplica replica, in FetchItem request)
    {
        bool getsNoRecords = IsUnhealthy || (MayMissLeaders && !replica.HasLeader);
        if (!getsNoRecords)
        {
            return null;
        }

        ReplicaView view = replica.View;
        return view.Leader != self.Id && request.Offset >= replica.Log.Bounds.HighWatermark
            ? PartitionErrors.NotLeader(request.Partition, view, cluster.ClientAddressOf(view.Leader))
            : null;
    }
}
