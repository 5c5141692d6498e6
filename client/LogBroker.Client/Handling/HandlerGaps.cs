using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Reports records that were deleted before a handler's group got to them. It runs in the handler's poll, so no record is read meanwhile.
/// The position passes the gap only after its dead letter is stored, or when the handler ends with the error.
/// </summary>
/// <param name="client">The handler's client.</param>
/// <param name="core">The handler's consumer.</param>
/// <param name="options">The handler's options.</param>
/// <param name="deadLetters">Writes the dead letter.</param>
/// <param name="attempts">Collects it for the transaction of an exactly-once handler.</param>
/// <param name="workOf">Returns the work of a partition, which holds the results of an exactly-once handler.</param>
internal sealed class HandlerGaps(
    LogBrokerClient client,
    ConsumerCore core,
    HandlerOptions options,
    DeadLetterWriter deadLetters,
    RecordAttempts attempts,
    Func<HeldPartition, PartitionWork> workOf)
{
    private readonly RetryPolicy _retry = new(options.RetryBackoff, options.RetryBackoffMax, Random.Shared.NextDouble);

    private string Group => core.Options.GroupId;

    /// <exception cref="RecordsDeletedException">The handler writes no dead letters, or this one was refused.</exception>
    public async Task ReportAsync(PartitionCursor cursor, long logStart, CancellationToken stop)
    {
        string wayOut = $"group {ShownValue.Of(Group)} continues at offset {logStart}";
        var gap = new RecordsDeletedException(cursor.Id, cursor.Next, logStart, wayOut);
        RecordsDeletedException? failure = gap;
        if (options.OnFailure == FailurePolicy.DeadLetter)
        {
            string topic = options.DeadLetterTopicOf(cursor.Topic);
            try
            {
                await WriteLetterAsync(cursor, topic, gap, stop).ConfigureAwait(false);
                failure = null;
            }
            catch (LogBrokerException e)
            {
                failure = new(cursor.Id, cursor.Next, logStart, $"{wayOut}, but {topic} refused the dead letter: {e.Message}", e);
            }
        }

        // The commit at the handler's end passes the gap too, or every start would fail while retention deletes more.
        core.Partitions.Current.MovePast(cursor, logStart, leaderEpoch: -1);
        if (failure is not null)
        {
            throw failure;
        }
    }

    /// <summary>Retries until the letter is stored or refused, or the gap is left to the partition's next owner.</summary>
    private async Task WriteLetterAsync(PartitionCursor cursor, string topic, RecordsDeletedException gap, CancellationToken stop)
    {
        var letter = DeadLetter.OfGap(gap, Group);
        PartitionWork work = workOf(cursor.Held!);
        for (int attempt = 1; cursor.Held!.Cursor == cursor; attempt++)
        {
            try
            {
                HandlerResults? results = attempts.CollectResults(work, []);
                await deadLetters.WriteGapAsync(topic, letter, stop).ConfigureAwait(false);
                if (results is not null)
                {
                    work.Results.Add(gap.FirstOffset, results.Close());
                }

                LogEvents.DeadLetterWritten(client.Calls.Log, gap, Group, cursor.Id, gap.FirstOffset, topic, attempts: 0);
                letter.Count(client.Calls);
                return;
            }
            catch (LogBrokerException e) when (MayRetry(e, attempt))
            {
                TimeSpan wait = _retry.Wait(attempt);
                LogEvents.DeadLetterFailed(client.Calls.Log, Group, cursor.Id, gap.FirstOffset, topic, wait.TotalSeconds, e.Message);
                await Task.Delay(wait, client.Options.TimeProvider, stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The second attempt creates a dead-letter topic again that was deleted.</summary>
    private static bool MayRetry(LogBrokerException failure, int attempt) =>
        failure.IsRetriable
        || failure is OutcomeUnknownException or ServerUnreachableException
        || (failure.Reason == ErrorCode.UnknownTopicOrPartition && attempt == 1);
}
