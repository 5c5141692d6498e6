namespace LogBroker.Client;

/// <summary>The failure of one attempt to handle a record.</summary>
/// <param name="Error">What was thrown.</param>
/// <param name="IsUnreadable">True when a deserializer threw it, so that the handler was not called.</param>
internal sealed record AttemptFailure(Exception Error, bool IsUnreadable)
{
    /// <summary>True if a deserializer lacked a service or timed out. That says nothing about the record, and costs no attempt.</summary>
    public bool IsSerializerUnavailable => IsUnreadable && Error is SerializerUnavailableException or OperationCanceledException;

    /// <summary>True if a retry cannot fix it.</summary>
    public bool IsPermanent(HandlerOptions options) =>
        IsUnreadable || (Error is not RetryLaterException && options.IsRetriable?.Invoke(Error) == false);
}

/// <summary>Calls a handler for a record, hiding the handler's key and value types.</summary>
internal interface IHandlerCall
{
    /// <summary>Begins an attempt, which the caller ends through the result. Never throws.</summary>
    Task<EndedCall> TryAsync(PendingRecord pending, int attempt, CancellationToken abort);

    /// <summary>
    /// Like the other overload, for a caller that keeps the time limit itself. It cancels <paramref name="token"/>, which the handler gets,
    /// alone for a timeout, and after <paramref name="abort"/> for any other reason.
    /// </summary>
    ValueTask<EndedCall> TryAsync(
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
    DeserializerPair<TKey, TValue> deserializers,
    Func<Record<TKey, TValue>, CancellationToken, Task> handler) : IHandlerCall
{
    private readonly HandlerInvoker<Record<TKey, TValue>> _invoker = new(calls, group, options, handler);

    /// <summary>Null in a group.</summary>
    public string? Queue { get; init; }

    public async Task<EndedCall> TryAsync(PendingRecord pending, int attempt, CancellationToken abort)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(abort);
        using ITimer timer = _invoker.StartTimeout(pending, either);
        return await CallAsync(pending.Record, pending.Origin, attempt, pending.EarlyCall, either.Token, abort).ConfigureAwait(false);
    }

    public ValueTask<EndedCall> TryAsync(
        ConsumedRecord record, DeadLetter? origin, int attempt, CancellationToken token, CancellationToken abort) =>
        CallAsync(record, origin, attempt, early: null, token, abort);

    private async ValueTask<EndedCall> CallAsync(
        ConsumedRecord record, DeadLetter? origin, int attempt, EarlyCall? early, CancellationToken token, CancellationToken abort)
    {
        var span = ProcessSpan.Start(calls, group, record, attempt);
        EndedCall ended;
        try
        {
            var typed = await deserializers.DeserializeAsync(record, origin?.Topic ?? record.Topic, token).ConfigureAwait(false);
            typed = WithOrigin(typed, origin) with { Attempt = attempt, Queue = Queue };
            ended = await _invoker.CallAsync(typed, early, token, abort).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            ended = new EndedCall(new AttemptFailure(e, IsUnreadable: true)); // the invoker never throws
        }

        return ended with { Span = span };
    }

    private static Record<TKey, TValue> WithOrigin(Record<TKey, TValue> record, DeadLetter? origin) => origin is null
        ? record
        : record with { Topic = origin.Topic, Partition = origin.Partition, Offset = origin.Offset, Timestamp = origin.Timestamp };
}
