using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The failure of one attempt to handle a record.</summary>
/// <param name="Error">What was thrown.</param>
/// <param name="IsUnreadable">True when a deserializer threw it, so that the handler was not called.</param>
internal sealed record AttemptFailure(Exception Error, bool IsUnreadable);

/// <summary>Calls a handler for a record, hiding the handler's key and value types.</summary>
internal interface IHandlerCall
{
    /// <summary>Makes one attempt. Returns its failure, or null when the record was handled. Never throws.</summary>
    Task<AttemptFailure?> TryAsync(PendingRecord pending, int attempt, CancellationToken abort);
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
    public async Task<AttemptFailure?> TryAsync(PendingRecord pending, int attempt, CancellationToken abort)
    {
        var span = ProcessSpan.Start(calls, group, pending.Record, attempt);
        AttemptFailure? failure = Deserialize(pending.Record, out Record<TKey, TValue> typed)
            ?? await CallAsync(WithOrigin(typed, pending.Origin) with { Attempt = attempt }, abort).ConfigureAwait(false);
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

    private async Task<AttemptFailure?> CallAsync(Record<TKey, TValue> record, CancellationToken abort)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(abort);
        using ITimer timer = calls.Options.TimeProvider.CreateTimer(
            _ => TimeOut(record, either), null, options.AttemptTimeout, Timeout.InfiniteTimeSpan);
        try
        {
            await handler(record, either.Token).ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException e) when (either.IsCancellationRequested && !abort.IsCancellationRequested)
        {
            var late = new TimeoutException($"the handler took longer than {nameof(options.AttemptTimeout)} = {options.AttemptTimeout}", e);
            return new AttemptFailure(late, IsUnreadable: false);
        }
        catch (Exception e)
        {
            return new AttemptFailure(e, IsUnreadable: false);
        }
    }

    private void TimeOut(Record<TKey, TValue> record, CancellationTokenSource call)
    {
        // This is the only report of a handler that hangs and ignores its token.
        var partition = new TopicPartition(record.Topic, record.Partition);
        LogEvents.AttemptTimedOut(calls.Log, group, partition, record.Offset, options.AttemptTimeout);
        _ = call.CancelAsync();
    }
}
