using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Tells whether one dead letter is still pending.</summary>
internal static class LetterState
{
    /// <summary>IsPending is null if the letter is not in its queue's dead-letter topic, where the progress is stored.</summary>
    public static async Task<object> DescribeAsync(ApiCall call)
    {
        ConsumedRecord record = await SingleRecord.ReadAsync(call);
        DeadLetter letter = DeadLetter.From(record.Headers)
            ?? throw new ArgumentException($"{call.Topic}/{record.Partition} at {record.Offset} is not a dead letter");
        if (letter.Queue is null)
        {
            var replay = new DeadLetterReplay(call.Client, letter.Topic, letter.Group, new() { DeadLetterTopic = call.Topic });
            return new { IsPending = await replay.IsPendingAsync(record, call.Cancellation) };
        }

        PendingDeadLetters pending = await PendingDeadLetters.LoadAsync(call.Client, letter.Queue, call.Cancellation);
        RedriveProgress? progress =
            pending.Queue.DeadLetterTopic == call.Topic ? pending.Partitions.ElementAtOrDefault(record.Partition) : null;
        return new { IsPending = !progress?.Covers(record.Offset) };
    }
}
