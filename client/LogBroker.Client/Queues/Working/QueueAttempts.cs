using LogBroker.Protocol;
using SettleAction = LogBroker.Protocol.V1.SettleRange.Types.Action;

namespace LogBroker.Client;

/// <summary>Makes one attempt at a queue's record, and decides how to settle it. The broker does the retries. Thread-safe.</summary>
internal sealed class QueueAttempts(
    BrokerCalls calls, QueueSubscription subscription, HandlerOptions options, IHandlerCall call, CancellationToken stopping)
{
    /// <param name="slot">The slot with the record.</param>
    /// <param name="onWaiting">Called if the handler returns before the records that it has enqueued are written.</param>
    public async ValueTask<Disposition> RunAsync(CallSlot slot, Action<CallSlot> onWaiting)
    {
        if (slot.Current.Record.Topic is null)
        {
            // The batch may have been damaged on its way, so the record gets its remaining attempts.
            string why = slot.Delivery!.Damage?.Message ?? "it is missing from the delivery";
            var damage = new LogBrokerException(ErrorCode.CorruptBatch, $"the record cannot be read: {why}");
            return OnFailure(slot, damage, isPermanent: false);
        }

        if (options.SkipTombstones && slot.Current.Record.Value is null)
        {
            return Disposition.Accept;
        }

        EndedCall ended =
            await call.TryAsync(slot.Current.Record, null, slot.Current.Attempt, slot.Token, slot.Aborted).ConfigureAwait(false);
        if (ended.HasPendingRecords)
        {
            onWaiting(slot);
        }

        AttemptFailure? failure = await ended.EndAttemptAsync(slot.Aborted).ConfigureAwait(false);
        if (failure is null)
        {
            return Disposition.Accept;
        }

        if (failure.IsSerializerUnavailable && !slot.Aborted.IsCancellationRequested)
        {
            LogEvents.SerializerUnavailable(calls.Log, slot.Current.Record.Topic, options.RetryBackoff.TotalSeconds, failure.Error.Message);
            await Task.Delay(options.RetryBackoff, calls.Options.TimeProvider, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return Disposition.GiveBack;
        }

        return slot.Aborted.IsCancellationRequested || (stopping.IsCancellationRequested && ComesFromStop(failure.Error))
            ? Disposition.GiveBack
            : OnFailure(slot, failure.Error, options.OnFailure == FailurePolicy.DeadLetter && failure.IsPermanent(options));
    }

    private static bool ComesFromStop(Exception error) =>
        error is OperationCanceledException or ObjectDisposedException or LogBrokerException { Reason: ErrorCode.ShuttingDown };

    private Disposition OnFailure(CallSlot slot, Exception error, bool isPermanent)
    {
        TopicPartition partition = slot.Delivery!.Partition.Id;
        long offset = slot.Current.Offset;
        int attempt = slot.Current.Attempt;
        var letter = DeadLetter.Of(new ConsumedRecord(partition.Topic, partition.Partition, default), subscription.Queue, attempt, error);
        if (isPermanent || attempt >= subscription.AttemptsMax)
        {
            LogEvents.QueueRecordDead(calls.Log, error, subscription.Queue, partition, offset, attempt);
            letter.Count(calls);
        }
        else
        {
            LogEvents.QueueAttemptFailed(calls.Log, error, subscription.Queue, attempt, partition, offset);
        }

        return new Disposition(isPermanent ? SettleAction.Reject : SettleAction.Release, letter, (error as RetryLaterException)?.Delay);
    }
}
