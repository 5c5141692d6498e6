using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Processes a record to completion: attempts with backoff, and finally the dead letter. A record in backoff, or whose call's records are
/// not yet written, uses none of the <see cref="HandlerOptions.Concurrency"/> slots, so other keys continue. Thread-safe.
/// </summary>
internal sealed class RecordAttempts(
    LogBrokerClient client, string group, HandlerOptions options, HandlerSlots slots, IHandlerCall call, DeadLetterWriter deadLetters)
{
    private readonly RetryPolicy _retry = new(options.RetryBackoff, options.RetryBackoffMax, Random.Shared.NextDouble);
    private long _handled;
    private long _deadLettered;

    /// <summary>The number of records whose attempt has succeeded.</summary>
    public long Handled => Interlocked.Read(ref _handled);

    /// <summary>The number of dead letters that were written.</summary>
    public long DeadLettered => Interlocked.Read(ref _deadLettered);

    /// <summary>Returns the record when it is done; null when it is left to the next owner of the partition.</summary>
    /// <exception cref="OperationCanceledException">The partition is closing, and the record is not done.</exception>
    public async ValueTask<PendingRecord?> ProcessAsync(PartitionWork work, PendingRecord pending)
    {
        int attempt = 1;
        int serializerFailures = 0;
        while (true)
        {
            await slots.EnterAsync(work).ConfigureAwait(false);
            if (!work.TryBeginAttempt(pending))
            {
                slots.Exit();
                return null;
            }

            HandlerResults? collector = CollectResults();
            EndedCall ended = await call.TryAsync(pending, attempt, work.Aborted).ConfigureAwait(false);
            HandlerResult[]? results = collector?.Close();
            slots.Exit();

            AttemptFailure? failure = await ended.EndAttemptAsync(work.Aborted).ConfigureAwait(false);
            Interlocked.Add(ref _handled, failure is null ? 1 : 0);
            work.EndAttempt([pending], isDone: failure is null, results);
            if (failure is null)
            {
                return pending;
            }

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
                var letter = DeadLetter.Of(pending.Record, group, failure.IsUnreadable ? 0 : attempt, failure.Error);
                if (pending.Origin is { } origin)
                {
                    letter = letter.WithOriginOf(origin);
                }

                return await WriteDeadLetterAsync(work, pending, letter, failure.Error).ConfigureAwait(false) ? pending : null;
            }

            TimeSpan wait = (failure.Error as RetryLaterException)?.Delay ?? _retry.Wait(attempt);
            LogEvents.AttemptFailed(client.Calls.Log, failure.Error, group, attempt, work.Held.Id, pending.Offset, wait.TotalSeconds);
            await Task.Delay(wait, client.Options.TimeProvider, work.Closing).ConfigureAwait(false);
            if (attempt < int.MaxValue)
            {
                attempt++;
            }
        }
    }

    /// <summary>In an exactly-once handler, collects the records that the calling async method produces from here on.</summary>
    public HandlerResults? CollectResults() => options.ExactlyOnce ? client.HandlerResults = new HandlerResults() : null;

    private async Task<bool> WriteDeadLetterAsync(PartitionWork work, PendingRecord pending, DeadLetter letter, Exception error)
    {
        string topic = options.DeadLetterTopicOf(letter.Topic);
        for (int attempt = 1; work.TryBeginAttempt(pending); attempt++)
        {
            bool isWritten = false;
            TimeSpan wait = _retry.Wait(attempt);
            HandlerResults? results = CollectResults();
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
                LogEvents.DeadLetterFailed(client.Calls.Log, group, work.Held.Id, pending.Offset, topic, wait.TotalSeconds, e.Message);
            }
            finally
            {
                work.EndAttempt([pending], isWritten, results?.Close());
            }

            await Task.Delay(wait, client.Options.TimeProvider, work.Closing).ConfigureAwait(false);
        }

        return false;
    }

    private void Report(TopicPartition partition, long offset, string topic, DeadLetter letter, Exception error)
    {
        LogEvents.DeadLetterWritten(client.Calls.Log, error, group, partition, offset, topic, letter.Attempts);
        letter.Count(client.Calls);
    }
}
