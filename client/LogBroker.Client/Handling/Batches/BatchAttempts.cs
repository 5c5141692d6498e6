namespace LogBroker.Client;

/// <summary>
/// Processes a partition's records in batches. A batch that fails is halved until one record is left, which gets the retries and the dead
/// letter of <see cref="RecordAttempts"/>. So a bad record fails alone, and an outage costs only a few more calls. Thread-safe.
/// </summary>
internal sealed class BatchAttempts(
    BrokerCalls calls, string group, HandlerOptions options, HandlerSlots slots, PendingBudget budget,
    IBatchCall call, RecordAttempts alone)
{
    /// <summary>Processes one batch, from the first pending record on. Returns its last record; null if the partition closes.</summary>
    /// <exception cref="OperationCanceledException">The partition is closing, and the batch is not done.</exception>
    public async ValueTask<PendingRecord?> ProcessAsync(PartitionWork work, PendingRecord first)
    {
        // The time limit is on the inner task, so that the outer one always ends, and leaves no continuation with the budget.
        Task filled = work.WhenPending(budget.RecordsPerCall).WaitAsync(options.BatchWait, calls.Options.TimeProvider, work.Closing);
        await Task.WhenAny(IgnoreFailureAsync(filled), budget.WhenBytesExhausted()).ConfigureAwait(false);

        int suspects = 0; // the unfinished records of the last call that failed
        int left = Math.Min(work.PendingCount, options.BatchSize);
        while (true)
        {
            int countMax = suspects > 0 ? (suspects + 1) / 2 : options.BatchSize;
            (ArraySegment<PendingRecord> batch, AttemptFailure? failure) = await TryAsync(work, countMax).ConfigureAwait(false);
            if (failure is not null)
            {
                await OnFailedAsync(work, batch, failure.Error, isFirstFailure: suspects == 0).ConfigureAwait(false);
                suspects = batch.Count;
                continue;
            }

            PendingRecord? last = batch.Count > 0 ? batch[^1] : await alone.ProcessAsync(work, first).ConfigureAwait(false);
            int done = Math.Max(batch.Count, 1);
            suspects = Math.Max(suspects - done, 0);
            left -= done;
            if ((left <= 0 && suspects == 0) || last?.Next is null)
            {
                return last;
            }

            first = last.Next;
            last.Next = null; // the caller's reference to the first record must not keep all later ones alive
        }
    }

    private static async Task IgnoreFailureAsync(Task task) => await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Makes one attempt. An empty batch means that the first record must be tried alone.</summary>
    private async Task<(ArraySegment<PendingRecord> Batch, AttemptFailure? Failure)> TryAsync(PartitionWork work, int countMax)
    {
        await slots.EnterAsync(work).ConfigureAwait(false);

        // A commit never passes the record that is being read. It must not fall inside a batch, whose results are committed together.
        long before = options.ExactlyOnce ? work.Held.Processed : long.MaxValue;
        if (work.TryBeginBatch(countMax, before) is not { } records)
        {
            slots.Exit();
            return default;
        }

        HandlerResults? collector = alone.CollectResults(work, records);
        (int count, EndedCall ended) = await call.TryAsync(records, work.Aborted).ConfigureAwait(false);
        slots.Exit();

        AttemptFailure? failure = await ended.EndAttemptAsync(work.Aborted).ConfigureAwait(false);
        var batch = new ArraySegment<PendingRecord>(records, 0, count);
        RecordAttempts.EndAttempt(work, batch, isDone: count > 0 && failure is null, collector);
        return (batch, failure);
    }

    private async Task OnFailedAsync(PartitionWork work, ArraySegment<PendingRecord> batch, Exception error, bool isFirstFailure)
    {
        work.Closing.ThrowIfCancellationRequested();
        if (isFirstFailure)
        {
            LogEvents.HandlerBatchFailed(calls.Log, error, group, batch.Count, batch[0].Offset, work.Held.Id);
        }

        if (error is RetryLaterException later)
        {
            await Task.Delay(later.Delay, calls.Options.TimeProvider, work.Closing).ConfigureAwait(false);
        }
    }
}
