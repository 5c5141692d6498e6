namespace LogBroker.Client;

/// <summary>
/// Reconciles the owned partitions with the assignment, one change at a time. A revoked partition stops returning records immediately; then
/// its current record is finished, its offset is committed, and it is released. A new partition is read after its callback. The others are
/// not affected. One per membership.
/// </summary>
internal sealed partial class Rebalancer
{
    /// <summary>The part of the rebalance timeout that finishing records and callbacks may take; the rest is for the commit.</summary>
    public const double CallbackTimeoutShare = 0.75;

    /// <summary>With <see cref="CommitMode.WhenDone"/>, a record that has failed is never marked, so the wait for it is short.</summary>
    private static readonly TimeSpan UnfinishedWaitMax = TimeSpan.FromSeconds(10);

    private readonly ConsumerCore _core;
    private readonly SemaphoreSlim _rebalanceLock = new(1, 1);
    private readonly Lock _lock = new();
    private (HashSet<PartitionKey> Partitions, Action OnApplied, int Stream)? _target;
    private Generation _generation;

    /// <summary>Cancelled at shutdown. From then on it waits neither for the caller nor for callbacks.</summary>
    private readonly CancellationTokenSource _shutdown = new();
    private bool _isClosed;

    public Rebalancer(ConsumerCore core)
    {
        _core = core;
        _generation = new Generation(_shutdown.Token);
    }

    /// <summary>
    /// Applies a full assignment. Calls <paramref name="onApplied"/> once it is in effect, unless a later one supersedes it.
    /// </summary>
    public void Assign(HashSet<PartitionKey> target, Action onApplied)
    {
        Generation generation;
        lock (_lock)
        {
            if (_isClosed)
            {
                return;
            }

            _target = (target, onApplied, _core.Partitions.StreamNumber);
            generation = _generation;
        }

        // Stop the revoked partitions now. The rest may wait for the caller and for callbacks, and must not block the stream.
        _core.Partitions.RevokeAllBut(target);
        _ = Task.Run(() => ApplyAsync(generation), CancellationToken.None);
    }

    /// <summary>Drops unapplied assignments of earlier streams, and returns the owned partitions for the new stream to report.</summary>
    public List<HeldPartition> BeginStream()
    {
        lock (_lock)
        {
            _target = null;
        }

        return _core.Partitions.BeginStream();
    }

    /// <summary>
    /// Drops all partitions, because other members may already own them. Never fails. They are dropped when this method returns; the task
    /// then runs the callback.
    /// </summary>
    public async Task LoseAllAsync()
    {
        Generation old;
        lock (_lock)
        {
            old = _generation;
            _generation = new Generation(_shutdown.Token);
            _target = null;
        }

        List<HeldPartition> lost = _core.Partitions.LoseAll();
        await old.EndAsync().ConfigureAwait(false);
        bool hasLock = await TryAcquireLockAsync().ConfigureAwait(false);
        try
        {
            if (lost.Count > 0)
            {
                CountRebalance();
                LogEvents.PartitionsLost(_core.Calls.Log, _core.Options.GroupId, Names(lost));
                using var stop = CancellationTokenSource.CreateLinkedTokenSource(_core.Stopping, _shutdown.Token);
                await CallAsync(_core.Options.OnLost, lost, stop.Token, abandon: stop.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            ReleaseLock(hasLock);
        }
    }

    private async Task ApplyAsync(Generation generation)
    {
        try
        {
            await _rebalanceLock.WaitAsync(generation.Lost).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return;
        }

        try
        {
            await ApplyLockedAsync(generation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The membership was lost or ended; the code that ended it releases the partitions.
        }
        catch (Exception e)
        {
            _core.Fail(e);
        }
        finally
        {
            _rebalanceLock.Release();
        }
    }

    private async Task ApplyLockedAsync(Generation generation)
    {
        (HashSet<PartitionKey> Partitions, Action OnApplied, int Stream)? newest;
        lock (_lock)
        {
            // Apply the latest assignment, which supersedes the one that queued this task.
            newest = _target;
            _target = null;
        }

        if (newest is not { Partitions: var target } || generation.LostOrStopped.IsCancellationRequested)
        {
            return;
        }

        List<HeldPartition> revoked = _core.Partitions.RevokeAllBut(target);
        if (revoked.Count > 0)
        {
            await RevokeAsync(revoked, generation).ConfigureAwait(false);
            _core.Partitions.Release(revoked);
        }

        if (_core.Partitions.AddAssigned(target, newest.Value.Stream) is not { } added)
        {
            // A new stream has started, and it will send a new assignment.
            return;
        }

        newest.Value.OnApplied();
        if (revoked.Count + added.Count > 0)
        {
            CountRebalance();
            LogEvents.PartitionsAssigned(_core.Calls.Log, _core.Options.GroupId, Names(added), Names(revoked));
        }

        if (added.Count > 0)
        {
            await CallAsync(_core.Options.OnAssigned, added, generation.LostOrStopped, abandon: _shutdown.Token).ConfigureAwait(false);
            _core.StartPositions.Begin(added, generation.Lost);
        }
    }

    private async Task RevokeAsync(List<HeldPartition> revoked, Generation generation)
    {
        TimeSpan limit = _core.Options.RebalanceTimeout * CallbackTimeoutShare;
        long begin = _core.Calls.Options.TimeProvider.GetTimestamp();
        using var deadline = new CancellationTokenSource(limit, _core.Calls.Options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(generation.LostOrStopped, deadline.Token);
        try
        {
            TimeSpan waitMax = _core.Options.CommitMode == CommitMode.WhenDone ? UnfinishedWaitMax : Timeout.InfiniteTimeSpan;
            using var waited = new CancellationTokenSource(waitMax, _core.Calls.Options.TimeProvider);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(either.Token, waited.Token);
            await _core.Partitions.Current.WaitUntilFreeAsync(revoked, stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!generation.Lost.IsCancellationRequested)
        {
            // The caller is still processing a record, which will be redelivered to the next owner.
        }

        List<HeldPartition> unnotified = MarkNotified(revoked);
        await CallAsync(_core.Options.OnRevoking, unnotified, either.Token, abandon: _shutdown.Token).ConfigureAwait(false);

        // During a shutdown, the final commit covers these partitions too.
        generation.LostOrStopped.ThrowIfCancellationRequested();
        TimeSpan left = _core.Options.RebalanceTimeout - _core.Calls.Options.TimeProvider.GetElapsedTime(begin);
        await _core.Committer.AutoCommitAsync(revoked, left, generation.LostOrStopped).ConfigureAwait(false);
    }

    private void CountRebalance()
    {
        if (SdkTelemetry.Rebalances.Enabled)
        {
            SdkTelemetry.Report(_core.Calls.Log, _core.Options.GroupId, static group => SdkTelemetry.Rebalances.Add(
                1, SdkTelemetry.GroupTags("rebalance", "receive", group)));
        }
    }

    private static string Names(List<HeldPartition> partitions) =>
        partitions.Count == 0 ? "none" : string.Join(", ", partitions.Select(static h => h.Id.ToString()).Order(StringComparer.Ordinal));

    /// <summary>The period between two losses of the membership.</summary>
    private sealed class Generation
    {
        private readonly CancellationTokenSource _lost = new();

        /// <summary>Not disposed of, because a callback may have kept its token.</summary>
        private readonly CancellationTokenSource _lostOrStopped;

        public Generation(CancellationToken shutdown)
        {
            _lostOrStopped = CancellationTokenSource.CreateLinkedTokenSource(_lost.Token, shutdown);
        }

        /// <summary>Fires when the owned partitions are lost.</summary>
        public CancellationToken Lost => _lost.Token;

        /// <summary>Fires when the partitions are lost, and at shutdown.</summary>
        public CancellationToken LostOrStopped => _lostOrStopped.Token;

        public Task EndAsync() => _lost.CancelAsync();
    }
}
