using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace LogBroker.Client;

/// <summary>
/// A group member that passes its records to a handler. One loop reads them and links those with the same ordering key into a chain; one
/// task per chain handles its records in order. The consumer commits as usual, but never past <see cref="PartitionWork.FirstPending"/>.
/// </summary>
internal sealed class HandlerRun
{
    private readonly HandlerOptions _options;
    private readonly Consumer _consumer;
    private readonly DeadLetterWriter _deadLetters;
    private readonly RecordAttempts _attempts;
    private readonly BatchAttempts? _batches;

    /// <summary>Null if a key's next call waits until its previous record is finished.</summary>
    private readonly EarlyCalls? _earlyCalls;
    private readonly PendingBudget _budget;
    private readonly Lock _lock = new();
    private readonly HashSet<PartitionWork> _partitions = [];

    /// <summary>Fires when a chain's task or a transaction has failed. Not disposed of, because such a task may outlive the run.</summary>
    private readonly CancellationTokenSource _failed = new();
    private Exception? _fault;

    public HandlerRun(
        LogBrokerClient client, ConsumerOptions consumer, HandlerOptions options, IHandlerCall call, IBatchCall? batchCall = null)
    {
        _options = options;
        _budget = new PendingBudget(options, batchCall is null ? 1 : options.BatchSize, () => Core.Fetcher.WakeReader());
        _deadLetters = new DeadLetterWriter(client);
        var slots = new HandlerSlots(options);
        bool runsAhead = batchCall is null
            && options is { OnFailure: FailurePolicy.DeadLetter, ExactlyOnce: false, Order: not HandlingOrder.None };
        _earlyCalls = runsAhead ? new EarlyCalls(slots, call) : null;
        _attempts = new RecordAttempts(client, consumer, options, slots, call, _deadLetters, _earlyCalls);
        _batches = batchCall is null ? null : new(client.Calls, consumer.GroupId, options, slots, _budget, batchCall, _attempts);
        _consumer = client.CreateConsumer(consumer with
        {
            Read = consumer.Read with { ReuseBuffers = true },
            OnRevoking = CloseBefore(consumer.OnRevoking, options.DrainTimeout),
            OnLost = CloseBefore(consumer.OnLost, TimeSpan.Zero),
            CommitInterval = options.ExactlyOnce && consumer.CommitInterval > HandlerTransactions.CommitIntervalMax
                ? HandlerTransactions.CommitIntervalMax
                : consumer.CommitInterval,
        });
        Core.Committer.Transactions = options.ExactlyOnce ? new HandlerTransactions(client, consumer.GroupId, Fail) : null;
        Core.Partitions.KeepsFinished = !options.ExactlyOnce; // else a record is finished only by the commit of its results
        Core.Pump.Interleaved = new InterleavedParts(Core, _budget, slots);
        Core.Pump.ReportGapAsync = new HandlerGaps(client, Core, options, _deadLetters, _attempts, WorkOf).ReportAsync;
    }

    /// <summary>The dead letters to handle when this is a replay; else null.</summary>
    public ReplayRange? Replay { get; init; }

    public RecordAttempts Attempts => _attempts;

    public ConsumerCore Core => _consumer.Core;

    public async Task RunAsync(CancellationToken cancellation)
    {
        // The caller's span must not become the parent of the handlers' spans.
        Activity.Current = null;
        using var threads = new HandlerThreads(_options.Concurrency);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _failed.Token);

        // Close immediately, so that no record is started while the loop is ending.
        Task closing = Task.CompletedTask;
        CancellationTokenRegistration onStop = stop.Token.Register(() => closing = CloseAllAsync());
        try
        {
            await Task.Run(() => ReadAsync(stop.Token), CancellationToken.None).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            if (_fault is { } fault)
            {
                ExceptionDispatchInfo.Throw(fault);
            }

            cancellation.ThrowIfCancellationRequested();
        }
        finally
        {
            await onStop.DisposeAsync().ConfigureAwait(false);
            await Task.WhenAll(closing, CloseAllAsync()).ConfigureAwait(false);
            await Task.WhenAll(_consumer.DisposeAsync().AsTask(), _deadLetters.DisposeAsync().AsTask()).ConfigureAwait(false);
            await (Core.Committer.Transactions?.DisposeAsync() ?? default).ConfigureAwait(false);
        }
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        // One enumeration for the whole run: ending it would redeliver the pending records.
        IAsyncEnumerator<ConsumedRecord> records = _consumer.ConsumeAsync(stop).GetAsyncEnumerator(CancellationToken.None);
        await using (records.ConfigureAwait(false))
        {
            while (true)
            {
                try
                {
                    await records.MoveNextAsync().ConfigureAwait(false);
                    Dispatch(Core.Pump.CurrentPartition, records.Current, stop);
                }
                catch (PollIntervalExceededException)
                {
                    // The whole process was paused. The next poll rejoins the group.
                }
            }
        }
    }

    private PartitionWork WorkOf(HeldPartition held)
    {
        if (held.Work is not { } work)
        {
            held.Work = work = new PartitionWork(held, _budget);
            lock (_lock)
            {
                _partitions.Add(work);
            }
        }

        return work;
    }

    /// <summary>Makes a record pending. That must happen before the next poll, which would let its offset be committed.</summary>
    private void Dispatch(HeldPartition held, in ConsumedRecord record, CancellationToken stop)
    {
        PartitionWork work = WorkOf(held);

        // A stop may have closed the partitions before this one was among them.
        if (stop.IsCancellationRequested || Replay?.EndsBefore(record) == true)
        {
            work.Drop(record.Offset);
            return;
        }

        if (!work.OnRead(record.Offset, Core.Pump.CurrentLeaderEpoch))
        {
            return;
        }

        DeadLetter? origin = Replay?.DeadLetterToReplay(record);
        if ((Replay is not null && origin is null) || (_options.SkipTombstones && record.Value is null))
        {
            return;
        }

        var pending = new PendingRecord(record, _options.Order) { Origin = origin };
        if (!work.Add(pending))
        {
            return;
        }

        if (pending.EarlyCall is not null)
        {
            _earlyCalls!.Start(work, pending);
        }
        else
        {
            ThreadPool.QueueUserWorkItem(
                static s => _ = s.Run.RunChainAsync(s.Work, s.First), (Run: this, Work: work, First: pending), preferLocal: false);
        }
    }

    private async Task RunChainAsync(PartitionWork work, PendingRecord pending)
    {
        try
        {
            while (await ProcessAsync(work, pending).ConfigureAwait(false) is { Next: { } next } done)
            {
                // A reference to the first record of a long chain must not keep all later ones alive.
                done.Next = null;
                pending = next;
            }
        }
        catch (Exception) when (work.Closing.IsCancellationRequested)
        {
            work.SetCutoffBefore(pending);
        }
        catch (Exception e)
        {
            work.SetCutoffBefore(pending);
            Fail(e);
        }
    }

    /// <summary>Processes a record, or a batch that starts with it. Returns the last one that is done, or null.</summary>
    private ValueTask<PendingRecord?> ProcessAsync(PartitionWork work, PendingRecord first) =>
        _batches is null ? _attempts.ProcessAsync(work, first) : _batches.ProcessAsync(work, first);

    /// <summary>Ends the run with an exception.</summary>
    private void Fail(Exception why)
    {
        Interlocked.CompareExchange(ref _fault, why, null);
        _ = _failed.CancelAsync();
    }

    /// <summary>Wraps a rebalance callback, so that work on the revoked or lost partitions ends before it runs.</summary>
    private RebalanceCallback CloseBefore(RebalanceCallback? callback, TimeSpan drainTimeout) =>
        async (consumer, partitions, cancelDrain) =>
    {
        await CloseAsync(static w => w.Held.IsRevoked || w.Held.IsLost, drainTimeout, cancelDrain).ConfigureAwait(false);
        if (callback is not null)
        {
            await callback(consumer, partitions, cancelDrain).ConfigureAwait(false);
        }
    };

    private Task CloseAllAsync() => CloseAsync(static _ => true, _options.DrainTimeout, CancellationToken.None);

    private async Task CloseAsync(Func<PartitionWork, bool> shouldClose, TimeSpan drainTimeout, CancellationToken cancelDrain)
    {
        PartitionWork[] toClose;
        lock (_lock)
        {
            toClose = [.. _partitions.Where(shouldClose)];
        }

        TimeProvider clock = Core.Calls.Options.TimeProvider;
        int[] running = await Task.WhenAll(toClose.Select(w => w.CloseAsync(drainTimeout, clock, cancelDrain))).ConfigureAwait(false);
        int calls;
        lock (_lock)
        {
            // If two callers close a partition, only the first reports it.
            calls = running.Where((_, i) => _partitions.Remove(toClose[i])).Sum();
        }

        if (calls > 0)
        {
            LogEvents.HandlersLeftBehind(Core.Calls.Log, Core.Options.GroupId, calls, PartitionWork.CancelGracePeriod.TotalSeconds);
        }
    }
}
