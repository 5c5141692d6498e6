namespace LogBroker.Client;

/// <summary>
/// Starts a key's next call when the previous one has returned, although its output is not acknowledged yet. The key's own task still ends
/// the attempts in order, and takes an early call in place of making one. After a failed attempt it discards the early calls, and repeats
/// them one acknowledgement at a time. So running ahead costs a record at most one more call. Thread-safe.
/// </summary>
internal sealed class EarlyCalls(HandlerSlots slots, IHandlerCall call)
{
    /// <summary>Takes a record's early call, because the earlier records are finished. Null if the handler was not called.</summary>
    public static async ValueTask<EndedCall?> TakeAsync(PendingRecord record)
    {
        record.EarlyCall!.Confirm();
        EndedCall? ended = await record.EarlyCall.Ended.ConfigureAwait(false);
        record.EarlyCall = null;
        return ended;
    }

    /// <summary>Stops the calls after a record whose attempt has failed, and waits for them and their output.</summary>
    public static async ValueTask GoBackAsync(PartitionWork work, PendingRecord failed)
    {
        foreach (PendingRecord record in work.DiscardEarlyCallsAfter(failed))
        {
            if (await record.EarlyCall!.Ended.ConfigureAwait(false) is { } ended)
            {
                await ended.EndAttemptAsync(work.Aborted).ConfigureAwait(false);
                work.EndAttempt([record], isDone: false, results: null);
            }

            record.EarlyCall = null;
        }
    }

    /// <summary>Notes that a record's call has returned with pending output.</summary>
    public void StartAfter(PartitionWork work, PendingRecord returned)
    {
        if (work.OnReturned(returned) is { } next)
        {
            Start(work, next);
        }
    }

    /// <summary>Makes the early calls of a record and its successors, on another thread, because a call may block.</summary>
    public void Start(PartitionWork work, PendingRecord first) => ThreadPool.QueueUserWorkItem(
        static s => _ = s.Calls.RunAsync(s.Work, s.First), (Calls: this, Work: work, First: first), preferLocal: false);

    private async Task RunAsync(PartitionWork work, PendingRecord? record)
    {
        while (record is { EarlyCall: { } early })
        {
            EndedCall? ended = await TryCallAsync(work, record).ConfigureAwait(false);

            // Before the key's task can finish the record, which would then make the next call itself.
            record = ended is { HasReturned: true } ? work.OnReturned(record) : null;
            early.End(ended);
        }
    }

    private async ValueTask<EndedCall?> TryCallAsync(PartitionWork work, PendingRecord record)
    {
        try
        {
            await slots.EnterAsync(work).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return null;
        }

        EndedCall? ended = !record.EarlyCall!.IsDiscarded && work.TryBeginAttempt(record)
            ? await call.TryAsync(record, attempt: 1, work.Aborted).ConfigureAwait(false)
            : null;
        slots.Exit();
        return ended;
    }
}
