using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace LogBroker.Client;

/// <summary>One queue of a worker, with the handler's call for its records.</summary>
internal sealed record QueueHandler(QueueSubscription Subscription, IHandlerCall Call);

/// <summary>Runs a handler on queues: keeps the partitions and their leaders up to date, drives the timers, and stops in order.</summary>
/// <param name="client">The client.</param>
/// <param name="handlers">The queues, in order of priority.</param>
/// <param name="options">The handler's options.</param>
internal sealed class WorkerRun(LogBrokerClient client, IReadOnlyList<QueueHandler> handlers, HandlerOptions options)
{
    /// <summary>How often added topics and partitions are looked for.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(5);

    /// <summary>The same, while the servers report that nothing has changed.</summary>
    private static readonly TimeSpan IdleRefreshInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a stop waits for the broker to confirm the last settlements.</summary>
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Not disposed of, because a call that ignores its token may outlive the run.</summary>
    private readonly CancellationTokenSource _stop = new();
    private readonly TimeProvider _clock = client.Options.TimeProvider;
    private Exception? _fault;

    public async Task RunAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();

        // The caller's span must not become the parent of the handlers' spans.
        Activity.Current = null;
        using var threads = new HandlerThreads(options.Concurrency);
        var pool = new CallPool(_clock, options, Fail, _stop.Token);
        RunningQueue[] queues = [.. handlers.Select(handler => AddTo(pool, handler))];
        using var ended = new CancellationTokenSource();
        using CancellationTokenRegistration onStop = cancellation.Register(() => _ = _stop.CancelAsync());
        Task loops = Task.WhenAll(
            [WatchAsync(TickAsync(pool, queues, ended.Token)), .. queues.Select(queue => WatchAsync(RefreshAsync(queue, ended.Token)))]);

        await Task.Delay(Timeout.Infinite, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task drained = Task.WhenAll(queues.Select(static queue => queue.State.DrainAsync()));
        await WaitAsync(drained, options.DrainTimeout).ConfigureAwait(false);
        pool.AbortCalls();
        await WaitAsync(drained, PartitionWork.CancelGracePeriod).ConfigureAwait(false);
        await Task.WhenAll(queues.Select(CloseAsync)).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await loops.ConfigureAwait(false);
        ExceptionDispatchInfo.Throw(_fault ?? new OperationCanceledException(cancellation));
    }

    private RunningQueue AddTo(CallPool pool, QueueHandler handler)
    {
        (QueueSubscription subscription, IHandlerCall call) = handler;
        var attempts = new QueueAttempts(client.Calls, subscription, options, call, _stop.Token);
        var state = new WorkerState(client.Calls, subscription.Queue, options, pool, attempts);
        pool.Add(state);
        return new RunningQueue(subscription, state, new WorkerRoutes(client.Calls, client.Metadata, subscription.Queue, state, Fail));
    }

    private async Task CloseAsync(RunningQueue queue)
    {
        if (!await WaitAsync(queue.State.CloseAsync(), _fault is null ? SettleTimeout : SettleTimeout / 10).ConfigureAwait(false))
        {
            LogEvents.QueueNotSettled(client.Calls.Log, queue.Subscription.Queue);
        }

        queue.Routes.CloseAll();
    }

    /// <summary>Stops the worker with an exception, unless it is stopping already.</summary>
    private void Fail(Exception why)
    {
        if (!_stop.IsCancellationRequested)
        {
            Interlocked.CompareExchange(ref _fault, why, null);
            _ = _stop.CancelAsync();
        }
    }

    private async Task WatchAsync(Task loop)
    {
        try
        {
            await loop.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    private async Task<bool> WaitAsync(Task task, TimeSpan timeout)
    {
        await task.WaitAsync(timeout, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    private async Task TickAsync(CallPool pool, RunningQueue[] queues, CancellationToken ended)
    {
        using var timer = new PeriodicTimer(WorkerState.TickInterval, _clock);
        while (await timer.WaitForNextTickAsync(ended).ConfigureAwait(false))
        {
            pool.OnTick();
            foreach (RunningQueue queue in queues)
            {
                queue.Routes.OnTick();
            }
        }
    }

    private async Task RefreshAsync(RunningQueue queue, CancellationToken ended)
    {
        (QueueSubscription subscription, _, WorkerRoutes routes) = queue;
        for (bool useOtherServer = false; ; useOtherServer = routes.NeedsMetadata)
        {
            bool isFound = false;
            try
            {
                if (await subscription.FindPartitionsAsync(useOtherServer, ended).ConfigureAwait(false) is { } partitions)
                {
                    routes.SetPartitions(partitions);
                    isFound = true;
                }
            }
            catch (LogBrokerException e) when (WorkerRoutes.IsTransient(e))
            {
                routes.Report(e, RetryInterval, isLasting: true);
            }

            long refreshedAt = _clock.GetTimestamp();
            do
            {
                await Task.Delay(RetryInterval, _clock, ended).ConfigureAwait(false);
            }
            while (!routes.NeedsMetadata
                && _clock.GetElapsedTime(refreshedAt) < (isFound && routes.IsMetadataCurrent ? IdleRefreshInterval : RefreshInterval));
        }
    }

    private sealed record RunningQueue(QueueSubscription Subscription, WorkerState State, WorkerRoutes Routes);
}
