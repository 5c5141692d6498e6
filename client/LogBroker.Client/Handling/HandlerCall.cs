using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The failure of one attempt to handle a record.</summary>
/// <param name="Error">What was thrown.</param>
/// <param name="IsUnreadable">True when a deserializer threw it, so that the handler was not called.</param>
internal sealed record AttemptFailure(Exception Error, bool IsUnreadable)
{
    /// <summary>True if a retry cannot fix it.</summary>
    public bool IsPermanent(HandlerOptions options) =>
        IsUnreadable || (Error is not RetryLaterException && options.IsRetriable?.Invoke(Error) == false);
}

/// <summary>Calls a handler for a record, hiding the handler's key and value types.</summary>
internal interface IHandlerCall
{
    /// <summary>Makes one attempt. Returns its failure, or null when the record was handled. Never throws.</summary>
    Task<AttemptFailure?> TryAsync(PendingRecord pending, int attempt, CancellationToken abort);

    /// <summary>
    /// Like the other overload, for a caller that keeps the time limit itself. It cancels <paramref name="token"/>, which the handler gets,
    /// alone for a timeout, and after <paramref name="abort"/> for any other reason.
    /// </summary>
    ValueTask<AttemptFailure?> TryAsync(
        ConsumedRecord record, DeadLetter? origin, int attempt, CancellationToken token, CancellationToken abort);
}

/// <summary>
/// Calls the application's handler, in a span and with a time limit. The record is deserialized for each attempt, so that none sees what an
/// earlier one has changed.
/// </summary>
internal sealed class HandlerCall<TKey, TValue>(
    BrokerCalls calls,
    string group,
    HandlerOptions options,
    IDeserializer<TKey> keys,
    IDeserializer<TValue> values,
    Func<Record<TKey, TValue>, CancellationToken, Task> handler) : IHandlerCall
{
    /// <summary>The calls that have not returned their task yet.</summary>
    private int _blockingCalls;

    public async Task<AttemptFailure?> TryAsync(PendingRecord pending, int attempt, CancellationToken abort)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(abort);
        using ITimer timer = calls.Options.TimeProvider.CreateTimer(
            _ => TimeOut(pending, either), null, options.AttemptTimeout, Timeout.InfiniteTimeSpan);
        return await TryAsync(pending.Record, pending.Origin, attempt, either.Token, abort).ConfigureAwait(false);
    }

    public async ValueTask<AttemptFailure?> TryAsync(
        ConsumedRecord record, DeadLetter? origin, int attempt, CancellationToken token, CancellationToken abort)
    {
        var span = ProcessSpan.Start(calls, group, record, attempt);
        AttemptFailure? failure = Deserialize(record, out Record<TKey, TValue> typed)
            ?? await CallAsync(WithOrigin(typed, origin) with { Attempt = attempt }, token, abort).ConfigureAwait(false);
        span?.End(failure?.Error);
        return failure;
    }

    private static Record<TKey, TValue> WithOrigin(Record<TKey, TValue> record, DeadLetter? origin) => origin is null
        ? record
        : record with { Topic = origin.Topic, Partition = origin.Partition, Offset = origin.Offset, Timestamp = origin.Timestamp };

    private AttemptFailure? Deserialize(in ConsumedRecord record, out Record<TKey, TValue> typed)
    {
        try
        {
            typed = TypedReading.Deserialize(record, keys, values);
            return null;
        }
        catch (Exception e)
        {
            typed = default;
            return new AttemptFailure(e is LogBrokerException { InnerException: { } cause } ? cause : e, IsUnreadable: true);
        }
    }

    private async ValueTask<AttemptFailure?> CallAsync(Record<TKey, TValue> record, CancellationToken token, CancellationToken abort)
    {
        try
        {
            bool needsThread = HandlerThreads.NeedsOwnThreads && Volatile.Read(ref _blockingCalls) > 0;
            await (needsThread ? StartOnOwnThread(record, token) : Start(record, token)).ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException e) when (token.IsCancellationRequested && !abort.IsCancellationRequested)
        {
            var late = new TimeoutException($"the handler took longer than {nameof(options.AttemptTimeout)} = {options.AttemptTimeout}", e);
            return new AttemptFailure(late, IsUnreadable: false);
        }
        catch (Exception e)
        {
            return new AttemptFailure(e, IsUnreadable: false);
        }
    }

    private Task StartOnOwnThread(Record<TKey, TValue> record, CancellationToken token) => Task.Factory
        .StartNew(() => Start(record, token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

    private Task Start(Record<TKey, TValue> record, CancellationToken token)
    {
        Interlocked.Increment(ref _blockingCalls);
        try
        {
            return handler(record, token);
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
