using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Ends a membership and runs its callbacks, one at a time. No callback can block the shutdown.</summary>
internal sealed partial class Rebalancer
{
    /// <summary>How long to wait for a cancelled callback during shutdown.</summary>
    private static readonly TimeSpan CancelGracePeriod = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Revokes all partitions in order (callback, commit, release) without waiting for the caller's current record, and accepts no more
    /// assignments. Running callbacks are cancelled; one that ignores this is abandoned.
    /// </summary>
    /// <param name="callbackMax">How long <see cref="ConsumerOptions.OnRevoking"/> may take before it is cancelled.</param>
    /// <param name="commitMax">How long the commit may take.</param>
    /// <param name="cancellation">Cancels both.</param>
    public async Task RevokeAllAsync(TimeSpan callbackMax, TimeSpan commitMax, CancellationToken cancellation)
    {
        lock (_lock)
        {
            _isClosed = true;
        }

        BeginStream();
        TimeProvider clock = _core.Calls.Options.TimeProvider;
        await _shutdown.CancelAsync().ConfigureAwait(false);
        bool hasLock = await TryAcquireLockAsync().ConfigureAwait(false);
        try
        {
            List<HeldPartition> all = _core.Partitions.RevokeAllBut(new HashSet<PartitionKey>());
            using (var deadline = new CancellationTokenSource(callbackMax, clock))
            using (var callbackStop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation))
            {
                await CallAsync(_core.Options.OnRevoking, MarkNotified(all), callbackStop.Token, abandon: callbackStop.Token)
                    .ConfigureAwait(false);
            }

            await CommitAsync(all, commitMax, cancellation).ConfigureAwait(false);
            _core.Partitions.Release(all);
        }
        finally
        {
            ReleaseLock(hasLock);
        }
    }

    /// <summary>Commits within the time limit, best effort.</summary>
    private async Task CommitAsync(List<HeldPartition> all, TimeSpan limit, CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource(limit, _core.Calls.Options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            await _core.Committer.AutoCommitAsync(all, limit, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            LogEvents.CommitFailed(_core.Calls.Log, _core.Options.GroupId, $"it took longer than {limit.TotalSeconds:0.#} s");
        }

        List<PendingCommit> left = _core.Options.CommitMode != CommitMode.Manual ? _core.Partitions.Uncommitted(all) : [];
        if (left.Count > 0)
        {
            LogEvents.CommitGivenUp(_core.Calls.Log, _core.Options.GroupId, DescribeOffsets(left));
        }
    }

    private static string DescribeOffsets(List<PendingCommit> pending)
    {
        const int Shown = 5;
        string some = string.Join(", ", pending.Take(Shown).Select(static p => $"offset {p.Offset} of {p.Held.Id}"));
        return pending.Count > Shown ? $"{some} and {pending.Count - Shown} more" : some;
    }

    /// <summary>Takes the rebalance lock. In a shutdown it waits only briefly for cancelled callbacks, then returns false.</summary>
    private async Task<bool> TryAcquireLockAsync()
    {
        try
        {
            await _rebalanceLock.WaitAsync(_shutdown.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException)
        {
            // A shutdown has begun, but the lock may still become free.
        }

        using var late = new CancellationTokenSource(CancelGracePeriod * 2, _core.Calls.Options.TimeProvider);
        try
        {
            await _rebalanceLock.WaitAsync(late.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private void ReleaseLock(bool hasLock)
    {
        if (hasLock)
        {
            _rebalanceLock.Release();
        }
    }

    /// <summary>Marks and returns the partitions that have not been passed to the revocation callback yet.</summary>
    private static List<HeldPartition> MarkNotified(List<HeldPartition> partitions)
    {
        List<HeldPartition> unnotified = partitions.FindAll(static h => !h.IsRevocationNotified);
        foreach (HeldPartition partition in unnotified)
        {
            partition.IsRevocationNotified = true;
        }

        return unnotified;
    }

    /// <summary>Runs a callback. An exception from it fails the next request for records.</summary>
    /// <param name="callback">The callback, or null.</param>
    /// <param name="partitions">Its partitions; if there are none, it is not called.</param>
    /// <param name="cancellation">Cancels the callback.</param>
    /// <param name="abandon">After this fires, the callback gets only a short grace period.</param>
    private async Task CallAsync(
        RebalanceCallback? callback, List<HeldPartition> partitions, CancellationToken cancellation, CancellationToken abandon)
    {
        if (callback is null || partitions.Count == 0)
        {
            return;
        }

        try
        {
            TopicPartition[] ids =
            [
                .. partitions.Select(static h => h.Id).OrderBy(static p => p.Topic, StringComparer.Ordinal)
                    .ThenBy(static p => p.Partition),
            ];

            // Run it on its own task, so that a callback that blocks its thread can still be abandoned.
            var running = Task.Run(
                () => _core.Callbacks.RunAsync(() => callback(_core.Owner, ids, cancellation)), CancellationToken.None);
            await AwaitCallbackAsync(running, abandon).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // It was cancelled.
        }
        catch (Exception e)
        {
            _core.Fail(e);
        }
    }

    private async Task AwaitCallbackAsync(Task running, CancellationToken abandon)
    {
        try
        {
            await running.WaitAsync(abandon).ConfigureAwait(false);
            return;
        }
        catch (OperationCanceledException) when (abandon.IsCancellationRequested)
        {
            // Its result is observed below.
        }

        try
        {
            await running.WaitAsync(CancelGracePeriod, _core.Calls.Options.TimeProvider).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!running.IsCompleted)
        {
            LogEvents.CallbackLeftBehind(_core.Calls.Log, _core.Options.GroupId, CancelGracePeriod.TotalSeconds);
            _ = running.ContinueWith(static late => _ = late.Exception, TaskScheduler.Default);
        }
    }
}
