using System.Diagnostics;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Stores offsets with the coordinator, one commit at a time, so that an older one never follows a newer one.</summary>
internal sealed class OffsetCommitter(ConsumerCore core)
{
    /// <summary>The minimum timeout, for a commit whose deadline passed before it started.</summary>
    private static readonly TimeSpan LimitMin = TimeSpan.FromMilliseconds(1);

    private readonly SemaphoreSlim _commitLock = new(1, 1);

    /// <summary>Replaces plain commits with transactions in an exactly-once handler; else null. Set before the first poll.</summary>
    public HandlerTransactions? Transactions { get; set; }

    /// <summary>Commits the processed offsets periodically until it is stopped. Failures are logged and retried on the next tick.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        Activity.Current = null; // this outlives the call that has started it
        using var timer = new PeriodicTimer(core.Options.CommitInterval, core.Calls.Options.TimeProvider);
        HeldBackCommits? heldBack = core.Partitions.TracksUnfinished ? new(core) : null;
        try
        {
            while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
            {
                heldBack?.Check();
                await AutoCommitAsync(null, core.Calls.Options.RequestTimeout, stop).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
    }

    /// <summary>Unless commits are manual, commits the given partitions (null for all). Failures are logged.</summary>
    public async Task AutoCommitAsync(IReadOnlyCollection<HeldPartition>? some, TimeSpan limit, CancellationToken cancellation)
    {
        if (core.Options.CommitMode == CommitMode.Manual)
        {
            return;
        }

        try
        {
            await CommitAsync(() => core.Partitions.Uncommitted(some), limit, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e)
        {
            LogEvents.CommitFailed(core.Calls.Log, core.Options.GroupId, e.Message);
        }
        catch (ObjectDisposedException e)
        {
            LogEvents.CommitFailed(core.Calls.Log, core.Options.GroupId, e.Message);
        }
    }

    /// <summary>Commits offsets. They are read only after earlier commits have finished, and that wait counts against the limit.</summary>
    /// <exception cref="CommitFailedException">Some were not stored.</exception>
    /// <exception cref="LogBrokerException">None was stored.</exception>
    public async Task CommitAsync(Func<List<PendingCommit>> getOffsets, TimeSpan limit, CancellationToken cancellation)
    {
        long begin = core.Calls.Options.TimeProvider.GetTimestamp();
        if (limit <= LimitMin)
        {
            limit = LimitMin;
        }

        await AcquireLockAsync(limit, cancellation).ConfigureAwait(false);
        try
        {
            TimeSpan left = limit - core.Calls.Options.TimeProvider.GetElapsedTime(begin);
            if (left <= LimitMin)
            {
                left = LimitMin;
            }

            if (Transactions is not null)
            {
                await Transactions.CommitAsync(core, getOffsets, left, cancellation).ConfigureAwait(false);
                return;
            }

            List<PendingCommit> pending = getOffsets();
            if (pending.Count == 0)
            {
                return;
            }

            using var span = CommitSpan.Start(core.Calls, core.Options.GroupId, pending.Count);
            try
            {
                await CommitLockedAsync(pending, left, cancellation).ConfigureAwait(false);
            }
            catch (LogBrokerException e)
            {
                span.Fail(e);
                throw;
            }
        }
        finally
        {
            _commitLock.Release();
        }
    }

    private async Task AcquireLockAsync(TimeSpan limit, CancellationToken cancellation)
    {
        if (_commitLock.Wait(0, cancellation))
        {
            return;
        }

        using var timeout = new CancellationTokenSource(limit, core.Calls.Options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await _commitLock.WaitAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new LogBrokerException(
                ErrorCode.Timeout,
                $"an earlier commit of group {ShownValue.Of(core.Options.GroupId)} got no response within {limit.TotalSeconds:0.###} s",
                e);
        }
    }

    private async Task CommitLockedAsync(List<PendingCommit> pending, TimeSpan limit, CancellationToken cancellation)
    {
        TimeProvider time = core.Calls.Options.TimeProvider;
        long begin = time.GetTimestamp();
        var outcome = new Outcome();
        List<PendingCommit> open = pending;
        for (int attempt = 1; open.Count > 0; attempt++)
        {
            outcome.ToRetry.Clear();
            PendingCommit[][] requests = [.. open.Chunk(CoordinatorCalls.OffsetsPerRequestMax)];
            for (int i = 0; i < requests.Length; i++)
            {
                try
                {
                    await SendAsync(requests[i], outcome, limit - time.GetElapsedTime(begin), cancellation).ConfigureAwait(false);
                }
                catch (LogBrokerException e) when (outcome.Stored > 0)
                {
                    foreach (PendingCommit unsent in requests.Skip(i).SelectMany(static r => r))
                    {
                        outcome.Failures[unsent.Held.Id] = e;
                    }

                    throw new CommitFailedException(outcome.Failures);
                }
            }

            TimeSpan wait = core.Calls.Retry.Wait(attempt);
            if (outcome.ToRetry.Count == 0 || time.GetElapsedTime(begin) + wait >= limit)
            {
                break;
            }

            foreach (PendingCommit retried in outcome.ToRetry)
            {
                outcome.Failures.Remove(retried.Held.Id);
            }

            open = [.. outcome.ToRetry];
            await Task.Delay(wait, time, cancellation).ConfigureAwait(false);
        }

        if (outcome.Failures.Count > 0)
        {
            throw new CommitFailedException(outcome.Failures);
        }
    }

    /// <summary>
    /// Sends one request. Each attempt includes only partitions that the member has owned continuously: a revoked one may belong to another
    /// member that has advanced further.
    /// </summary>
    private async Task SendAsync(PendingCommit[] commits, Outcome outcome, TimeSpan limit, CancellationToken cancellation)
    {
        PendingCommit[] sent = [];
        try
        {
            CommitOffsetsResponse response = await core.Coordinator.CallAsync(
                GroupMethods.CommitOffsets,
                () =>
                {
                    // Read the epoch first. An epoch newer than the ownership check would let stale offsets pass.
                    GroupSession? membership = core.Membership;
                    int epoch = membership?.Epoch ?? 0;
                    sent = core.Partitions.StillHeld(commits);
                    return sent.Length > 0 ? Request(membership, epoch, sent) : throw RevokedError(commits[0].Held.Id);
                },
                limit,
                cancellation).ConfigureAwait(false);
            ApplyResponse(sent, response, outcome);
        }
        catch (LogBrokerException e) when (sent.Length == 0 && e.Reason == ErrorCode.NotAssigned)
        {
            // All partitions were revoked. Each is reported below.
        }

        if (sent.Length < commits.Length)
        {
            foreach (PendingCommit revoked in commits.Except(sent))
            {
                outcome.Failures[revoked.Held.Id] = RevokedError(revoked.Held.Id);
            }
        }
    }

    /// <summary>Records which offsets were stored, which failed, and which can be retried.</summary>
    private void ApplyResponse(PendingCommit[] commits, CommitOffsetsResponse response, Outcome outcome)
    {
        for (int i = 0; i < commits.Length; i++)
        {
            PendingCommit commit = commits[i];
            if (i >= response.Offsets.Count)
            {
                outcome.Failures[commit.Held.Id] = new LogBrokerException(
                    ErrorCode.Internal, $"the broker returned {response.Offsets.Count} of {commits.Length} offsets");
            }
            else if (response.Offsets[i].Error is { Code: not 0 } status)
            {
                LogBrokerException failure = CallErrors.ToException(
                    status, new CallInfo(Topic: commit.Held.Id.Topic, Partition: commit.Held.Id.Partition));
                outcome.Failures[commit.Held.Id] = failure;
                if (CoordinatorCalls.MayRetry(failure))
                {
                    outcome.ToRetry.Add(commit);
                }
            }
            else
            {
                outcome.Stored++;
                core.Partitions.SetCommitted(commit.Held, commit.Offset, commit.Metadata);
            }
        }
    }

    /// <summary>Builds a commit request. The caller must read the member epoch before it checks that it owns the partitions.</summary>
    public CommitOffsetsRequest Request(GroupSession? membership, int epoch, PendingCommit[] pending)
    {
        var request = new CommitOffsetsRequest
        {
            Group = core.Options.GroupId,
            MemberId = membership?.MemberId ?? string.Empty,
            MemberEpoch = epoch,
        };
        request.Offsets.Add(pending.Select(static p => new CommittedOffset
        {
            Topic = p.Held.Id.Topic,
            Partition = p.Held.Id.Partition,
            Offset = p.Offset,
            LeaderEpoch = p.LeaderEpoch,
            Metadata = p.Metadata,
        }));
        return request;
    }

    private LogBrokerException RevokedError(TopicPartition id) => new(
        ErrorCode.NotAssigned,
        $"{id} is not assigned to this member of group {ShownValue.Of(core.Options.GroupId)}, or was revoked during the commit")
    {
        Topic = id.Topic,
        Partition = id.Partition,
    };

    /// <summary>The result of a commit so far.</summary>
    private sealed class Outcome
    {
        public Dictionary<TopicPartition, LogBrokerException> Failures { get; } = [];

        /// <summary>The failures that are retriable.</summary>
        public List<PendingCommit> ToRetry { get; } = [];

        public int Stored { get; set; }
    }
}
