using System.Runtime.ExceptionServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Processes a record to completion: attempts with backoff, and finally the dead letter. A record in backoff, or whose call's records are
/// not yet written, uses none of the <see cref="HandlerOptions.Concurrency"/> slots, so other keys continue. Thread-safe.
/// </summary>
internal sealed class RecordAttempts(
    LogBrokerClient client, ConsumerOptions consumer, HandlerOptions options, HandlerSlots slots, IHandlerCall call,
    DeadLetterWriter deadLetters, EarlyCalls? earlyCalls)
{
    private readonly RetryPolicy _retry = new(options.RetryBackoff, options.RetryBackoffMax, Random.Shared.NextDouble);
    private long _handled;
    private long _deadLettered;

    /// <summary>The number of records whose attempt has succeeded.</summary>
    public long Handled => Interlocked.Read(ref _handled);

    /// <summary>The number of dead letters that were written.</summary>
    public long DeadLettered => Interlocked.Read(ref _deadLettered);

    private string Group => consumer.GroupId;

    /// <summary>Ends an attempt, with the results that it has collected.</summary>
    /// <exception cref="InvalidOperationException">See <see cref="HandlerResults.Refusal"/>.</exception>
    public static void EndAttempt(PartitionWork work, ReadOnlySpan<PendingRecord> records, bool isDone, HandlerResults? collector)
    {
        HandlerResult[]? results = collector?.Close();
        work.EndAttempt(records, isDone && collector?.Refusal is null, results);
        if (collector?.Refusal is { } refusal)
        {
            ExceptionDispatchInfo.Throw(refusal);
        }
    }

    /// <summary>Returns the record when it is done; null when it is left to the next owner of the partition.</summary>
    /// <exception cref="OperationCanceledException">The partition is closing, and the record is not done.</exception>
    public async ValueTask<PendingRecord?> ProcessAsync(PartitionWork work, PendingRecord pending)
    {
        int attempt = 1;
        int serializerFailures = 0;
        while (true)
        {
            HandlerResults? collector = null;
            if ((pending.EarlyCall is null ? null : await EarlyCalls.TakeAsync(pending).ConfigureAwait(false)) is not { } ended)
            {
                await slots.EnterAsync(work).ConfigureAwait(false);
                if (!work.TryBeginAttempt(pending))
                {
                    slots.Exit();
                    return null;
                }

                collector = CollectResults(work, [pending]);
                ended = await call.TryAsync(pending, attempt, work.Aborted).ConfigureAwait(false);
                slots.Exit();
                if (ended.HasPendingRecords)
                {
                    earlyCalls?.StartAfter(work, pending);
                }
            }

            AttemptFailure? failure = await ended.EndAttemptAsync(work.Aborted).ConfigureAwait(false);
            Interlocked.Add(ref _handled, failure is null ? 1 : 0);
            EndAttempt(work, [pending], isDone: failure is null, collector);
            if (failure is null)
            {
                return pending;
            }

            await EarlyCalls.GoBackAsync(work, pending).ConfigureAwait(false);

            // A failure during a stop may be caused by the stop, so it must not produce a dead letter.
            work.Closing.ThrowIfCancellationRequested();
            if (failure.IsSerializerUnavailable)
            {
                TimeSpan pause = _retry.Wait(++serializerFailures);
                LogEvents.SerializerUnavailable(client.Calls.Log, work.Held.Id.Topic, pause.TotalSeconds, failure.Error.Message);
                await Task.Delay(pause, client.Options.TimeProvider, work.Closing).ConfigureAwait(false);
                continue;
            }

            if (options.OnFailure == FailurePolicy.DeadLetter && (attempt >= options.Attempts || failure.IsPermanent(options)))
            {
                var letter = DeadLetter.Of(pending.Record, Group, failure.IsUnreadable ? 0 : attempt, failure.Error);
                if (pending.Origin is { } origin)
                {
                    letter = letter.WithOriginOf(origin);
                }

                return await WriteDeadLetterAsync(work, pending, letter, failure.Error).ConfigureAwait(false) ? pending : null;
            }

            TimeSpan wait = (failure.Error as RetryLaterException)?.Delay ?? _retry.Wait(attempt);
            LogEvents.AttemptFailed(client.Calls.Log, failure.Error, Group, attempt, work.Held.Id, pending.Offset, wait.TotalSeconds);
            await Task.Delay(wait, client.Options.TimeProvider, work.Closing).ConfigureAwait(false);
            if (attempt < int.MaxValue)
            {
                attempt++;
            }
        }
    }

    /// <summary>In an exactly-once handler, collects the records that the calling async method produces from here on.</summary>
    public HandlerResults? CollectResults(PartitionWork work, ReadOnlySpan<PendingRecord> records) => options.ExactlyOnce
        ? client.HandlerResults = new HandlerResults(new TableReads([.. records], work.Results, consumer, options.Order))
        : null;

    private async Task<bool> WriteDeadLetterAsync(PartitionWork work, PendingRecord pending, DeadLetter letter, Exception error)
    {
        string topic = options.DeadLetterTopicOf(letter.Topic);
        for (int attempt = 1; work.TryBeginAttempt(pending); attempt++)
        {
            bool isWritten = false;
            TimeSpan wait = _retry.Wait(attempt);
            HandlerResults? collector = CollectResults(work, [pending]);
            try
            {
                await deadLetters.WriteAsync(topic, pending.Record, letter, work.Aborted).ConfigureAwait(false);
                isWritten = true;
                Interlocked.Increment(ref _deadLettered);
                Report(work.Held.Id, pending.Offset, topic, letter, error);
                return true;
            }
            catch (LogBrokerException e)
            {
                LogEvents.DeadLetterFailed(client.Calls.Log, Group, work.Held.Id, pending.Offset, topic, wait.TotalSeconds, e.Message);
            }
            finally
            {
                EndAttempt(work, [pending], isWritten, collector);
            }

            await Task.Delay(wait, client.Options.TimeProvider, work.Closing).ConfigureAwait(false);
        }

        return false;
    }

    private void Report(TopicPartition partition, long offset, string topic, DeadLetter letter, Exception error)
    {
        LogEvents.DeadLetterWritten(client.Calls.Log, error, Group, partition, offset, topic, letter.Attempts);
        letter.Count(client.Calls);
    }
}
