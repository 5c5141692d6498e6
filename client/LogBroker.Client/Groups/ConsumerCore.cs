using System.Runtime.ExceptionServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Owns a consumer's components and memberships. It joins the group on the first request for records (a poll). It leaves on disposal, when
/// the caller exceeds the poll interval, and on a permanent error; in the last two cases the next request rejoins.
/// </summary>
internal sealed class ConsumerCore
{
    /// <summary>The timeout for leaving. With the last callback and commit, it stays well within a host's 30 s shutdown limit.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a callback may take during disposal before it is cancelled.</summary>
    private static readonly TimeSpan CloseCallbackTimeout = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan CloseCommitTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RestartDelay = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stop = new();
    private readonly RecordPump _pump;
    private readonly Lock _lock = new();
    private GroupSession? _membership;
    private CancellationTokenSource? _membershipStop;
    private Task _running = Task.CompletedTask;
    private Task _committing = Task.CompletedTask;

    /// <summary>Completes when the last membership has left its group. The next one begins after that.</summary>
    private Task _leaving = Task.CompletedTask;
    private PollWatch? _watch;
    private Exception? _fault;

    /// <summary>The error from when a newer member took this instance id. Every poll throws it: a rejoin would fence that member.</summary>
    private Exception? _replacedError;
    private int _enumerating;
    private Task? _closing;

    public ConsumerCore(LogBrokerClient client, Consumer owner, ConsumerOptions options)
    {
        options.Validate();
        Owner = owner;
        Options = options;
        Calls = client.Calls;
        Metadata = client.Metadata;
        ReadOptions read = options.AutoOffsetReset == AutoOffsetReset.None ? options.Read with { FailOnTruncation = true } : options.Read;
        Fetcher = new Fetcher(Calls, Metadata, read with { Filter = options.GroupFilter });
        bool isWhenDone = options.CommitMode == CommitMode.WhenDone;
        Partitions = new OwnedPartitions(Fetcher) { TracksUnfinished = isWhenDone, KeepsFinished = isWhenDone };
        Coordinator = new CoordinatorCalls(Calls, options.GroupId);
        Committer = new OffsetCommitter(this);
        StartPositions = new StartPositionResolver(this);
        _pump = new RecordPump(this);
    }

    public Consumer Owner { get; }

    public ConsumerOptions Options { get; }

    public BrokerCalls Calls { get; }

    public MetadataCache Metadata { get; }

    public Fetcher Fetcher { get; }

    public OwnedPartitions Partitions { get; }

    public CoordinatorCalls Coordinator { get; }

    public OffsetCommitter Committer { get; }

    public StartPositionResolver StartPositions { get; }

    public RecordPump Pump => _pump;

    public CallbackFlow Callbacks { get; } = new();

    /// <summary>True once the group has sent it an assignment, as long as no newer member has taken its instance id.</summary>
    public bool HasJoined { get; set; }

    /// <summary>Null until the first request for records.</summary>
    public GroupSession? Membership => Volatile.Read(ref _membership);

    /// <summary>Fires when the consumer is disposed of.</summary>
    public CancellationToken Stopping => _stop.Token;

    /// <summary>Begins an enumeration.</summary>
    /// <param name="reusesBuffers">True if its caller is finished with a record's bytes when it requests the next one.</param>
    /// <exception cref="InvalidOperationException">Another one is not finished.</exception>
    /// <exception cref="ObjectDisposedException">The consumer was disposed of.</exception>
    public void BeginEnumeration(bool reusesBuffers)
    {
        ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, typeof(Consumer));
        if (Interlocked.Exchange(ref _enumerating, 1) == 1)
        {
            throw new InvalidOperationException("a consumer is read by one enumeration at a time; dispose of the other one first");
        }

        _pump.SetReuse(reusesBuffers);
        Partitions.RewindToUnfinished();
    }

    /// <summary>True while an open transaction will commit the offsets of all returned records, or rewind to them.</summary>
    public bool IsInTransaction { get; set; }

    /// <summary>Ends the enumeration. Its unprocessed records are redelivered, unless an open transaction covers them.</summary>
    public void EndEnumeration()
    {
        _pump.KeepBuffers();
        if (!_stop.IsCancellationRequested)
        {
            // With CommitMode.WhenDone, records can still be marked until the next enumeration begins.
            if (IsInTransaction || Partitions.TracksUnfinished)
            {
                Partitions.Current.MarkProcessed();
            }

            _pump.Abandon();
        }

        Interlocked.Exchange(ref _enumerating, 0);
        if (_stop.IsCancellationRequested)
        {
            ClosePump();
        }
    }

    /// <summary>
    /// Called on each poll: marks the current record as processed and joins the group if needed. It waits only for the previous membership
    /// to leave.
    /// </summary>
    public ValueTask OnPollAsync(CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, typeof(Consumer));
        Partitions.Current.MarkProcessed();
        OnPollEnded(); // a request that throws also resets the poll timer
        ThrowIfFaulted();
        Task leaving = Volatile.Read(ref _leaving);
        if (!leaving.IsCompleted)
        {
            return ResumeAfterAsync(leaving, cancellation);
        }

        Resume();
        return ValueTask.CompletedTask;
    }

    private async ValueTask ResumeAfterAsync(Task leaving, CancellationToken cancellation)
    {
        using (var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stop.Token))
        {
            await leaving.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellation.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, typeof(Consumer));
        Resume();
    }

    private void Resume()
    {
        Partitions.RestartStalled();
        StartPositions.RetryFailed();
        lock (_lock)
        {
            // A request that is about to throw because the membership ended must not start a new one.
            if (_membershipStop is null && _closing is null && !IsFaulted)
            {
                Start();
            }

            _watch?.OnPoll();
        }
    }

    /// <summary>Restarts the poll interval, because the caller's request has completed.</summary>
    public void OnPollEnded() => Volatile.Read(ref _watch)?.OnPollEnded();

    /// <summary>Fails the caller's pending request, or else its next one.</summary>
    public void Fail(Exception why)
    {
        Interlocked.CompareExchange(ref _fault, why, null);
        Fetcher.WakeReader();
    }

    /// <summary>Like <see cref="Fail(Exception)"/>, and ends the membership. Does nothing if that membership has already ended.</summary>
    public void Fail(Exception why, GroupSession ended)
    {
        lock (_lock)
        {
            if (_membershipStop is not null && _membership == ended)
            {
                if (HasJoined && why is LogBrokerException { Reason: ErrorCode.UnreleasedInstanceId })
                {
                    Volatile.Write(ref _replacedError, why);
                }

                HasJoined = false; // the group may still list this consumer's own old membership

                EndMembership();
                Fail(why);
            }
        }
    }

    /// <summary>True when the next request throws.</summary>
    public bool IsFaulted => Volatile.Read(ref _fault) is not null;

    public void ThrowIfFaulted()
    {
        if (Volatile.Read(ref _replacedError) is { } newer)
        {
            ExceptionDispatchInfo.Throw(newer);
        }

        if (Volatile.Read(ref _fault) is not null && Interlocked.Exchange(ref _fault, null) is { } why)
        {
            ExceptionDispatchInfo.Throw(why);
        }
    }

    /// <summary>Restarts stalled partitions after a delay, even if the caller is only waiting.</summary>
    public void RestartLater(LogBrokerException why)
    {
        LogEvents.PartitionStalled(Calls.Log, Options.GroupId, why.Message);
        _ = RestartAfterAsync();

        async Task RestartAfterAsync()
        {
            try
            {
                await Task.Delay(RestartDelay, Calls.Options.TimeProvider, _stop.Token).ConfigureAwait(false);
                Partitions.RestartStalled();
            }
            catch (OperationCanceledException)
            {
                // Disposed of.
            }
        }
    }

    /// <summary>Commits the processed offsets and leaves the group; further calls wait for the first.</summary>
    public Task CloseAsync()
    {
        lock (_lock)
        {
            return _closing ??= CloseOnceAsync();
        }
    }

    private void Start()
    {
        var stop = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        var membership = new GroupSession(this);
        _membershipStop = stop;
        Volatile.Write(ref _membership, membership);
        Volatile.Write(
            ref _watch,
            new PollWatch(Calls.Options.TimeProvider, Options.MaxPollInterval, () => LeaveIdle(membership)));
        _running = Task.Run(() => membership.RunAsync(stop.Token));
        if (Options.CommitMode != CommitMode.Manual)
        {
            _committing = Task.Run(() => Committer.RunAsync(stop.Token));
        }
    }

    private void EndMembership()
    {
        if (DetachMembership() is { } stop)
        {
            _ = Task.WhenAll(stop.CancelAsync(), _running, _committing).ContinueWith(
                static (_, s) => ((CancellationTokenSource)s!).Dispose(), stop, TaskScheduler.Default);
        }
    }

    /// <summary>Detaches the membership and returns the source that stops it; null if it has already ended.</summary>
    private CancellationTokenSource? DetachMembership()
    {
        CancellationTokenSource? stop = _membershipStop;
        _membershipStop = null;
        _watch?.Dispose();
        _watch = null;
        return stop;
    }

    private void LeaveIdle(GroupSession membership)
    {
        lock (_lock)
        {
            if (_membershipStop is null || _membership != membership || _closing is not null)
            {
                return;
            }

            // Fail the caller first. Otherwise a request during the leave would start a new membership, which would get this error.
            CancellationTokenSource stop = DetachMembership()!;
            var ended = Task.WhenAll(_running, _committing);
            Volatile.Write(ref _leaving, Task.Run(() => LeaveIdleAsync(membership, stop, ended)));
            Fail(new PollIntervalExceededException(Options.GroupId, Options.MaxPollInterval));
        }
    }

    private async Task LeaveIdleAsync(GroupSession membership, CancellationTokenSource stop, Task ended)
    {
        LogEvents.PollIntervalExceeded(Calls.Log, Options.GroupId, Options.MaxPollInterval);

        // Commit the processed records. The caller's current record is redelivered to the partition's next owner.
        TimeSpan callbackMax = Options.RebalanceTimeout * Rebalancer.CallbackTimeoutShare;
        TimeSpan commitMax = Options.RebalanceTimeout - callbackMax;
        try
        {
            await membership.Rebalancer.RevokeAllAsync(callbackMax, commitMax, _stop.Token).ConfigureAwait(false);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await ended.ConfigureAwait(false);
            stop.Dispose();
            await membership.LeaveAsync(LeaveTimeout).ConfigureAwait(false);
        }
    }

    private async Task CloseOnceAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        GroupSession? membership = _membership;
        if (membership is not null)
        {
            await membership.Rebalancer.RevokeAllAsync(CloseCallbackTimeout, CloseCommitTimeout, CancellationToken.None)
                .ConfigureAwait(false);
        }

        lock (_lock)
        {
            EndMembership();
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        await _committing.ConfigureAwait(false);
        await _leaving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (membership is not null)
        {
            await membership.LeaveAsync(LeaveTimeout).ConfigureAwait(false);
        }

        ClosePump();
        await Fetcher.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Closes the pump once, after both the close and the enumeration have ended, because the caller may use its record until then.
    /// </summary>
    private void ClosePump()
    {
        if (Interlocked.Exchange(ref _enumerating, 1) == 0)
        {
            _pump.Close();
        }
    }
}
