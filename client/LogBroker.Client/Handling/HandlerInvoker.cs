using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Calls the application's handler with a record or a batch, and turns its exceptions into failures. Thread-safe.</summary>
internal sealed class HandlerInvoker<TInput>(
    BrokerCalls calls, string group, HandlerOptions options, Func<TInput, CancellationToken, Task> handler)
{
    /// <summary>The calls that have not returned their task yet.</summary>
    private int _blockingCalls;

    /// <summary>Cancels a call after <see cref="HandlerOptions.AttemptTimeout"/>, unless the timer is disposed of first.</summary>
    public ITimer StartTimeout(PendingRecord first, CancellationTokenSource call) =>
        calls.Options.TimeProvider.CreateTimer(_ => TimeOut(first, call), null, options.AttemptTimeout, Timeout.InfiniteTimeSpan);

    public async ValueTask<EndedCall> CallAsync(TInput input, EarlyCall? early, CancellationToken token, CancellationToken abort)
    {
        HandlerScope scope = HandlerScope.Begin(early?.EarlierOutput);
        try
        {
            bool needsThread = HandlerThreads.NeedsOwnThreads && Volatile.Read(ref _blockingCalls) > 0;
            await (needsThread ? StartOnOwnThread(input, token) : Start(input, token)).ConfigureAwait(false);
            return new EndedCall(scope);
        }
        catch (OperationCanceledException e) when (token.IsCancellationRequested && !abort.IsCancellationRequested)
        {
            var late = new TimeoutException($"the handler took longer than {nameof(options.AttemptTimeout)} = {options.AttemptTimeout}", e);
            return new EndedCall(new AttemptFailure(late, IsUnreadable: false));
        }
        catch (Exception e)
        {
            return new EndedCall(new AttemptFailure(e, IsUnreadable: false));
        }
        finally
        {
            scope.End();
        }
    }

    private Task StartOnOwnThread(TInput input, CancellationToken token) => Task.Factory
        .StartNew(() => Start(input, token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

    private Task Start(TInput input, CancellationToken token)
    {
        Interlocked.Increment(ref _blockingCalls);
        try
        {
            return handler(input, token);
        }
        finally
        {
            Interlocked.Decrement(ref _blockingCalls);
        }
    }

    private void TimeOut(PendingRecord pending, CancellationTokenSource call)
    {
        // This is the only report of a handler that hangs and ignores its token.
        DeadLetter? origin = pending.Origin;
        var partition = new TopicPartition(origin?.Topic ?? pending.Record.Topic, origin?.Partition ?? pending.Record.Partition);
        LogEvents.AttemptTimedOut(calls.Log, group, partition, origin?.Offset ?? pending.Offset, options.AttemptTimeout);
        _ = call.CancelAsync();
    }
}
