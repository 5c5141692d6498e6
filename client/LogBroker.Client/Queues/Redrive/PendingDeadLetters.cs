using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The dead letters of a queue that have not been redriven. They end where the dead-letter topic ended when this was loaded, because
/// records that fail again are appended there. Each partition can be read once.
/// </summary>
internal sealed class PendingDeadLetters(
    LogBrokerClient client, QueueDefinition queue, IReadOnlyList<ListedOffset> ends, IReadOnlyList<RedriveProgress> partitions)
{
    public QueueDefinition Queue => queue;

    /// <summary>The partitions of the dead-letter topic; none without that topic.</summary>
    public IReadOnlyList<RedriveProgress> Partitions => partitions;

    public static async Task<PendingDeadLetters> LoadAsync(LogBrokerClient client, string name, CancellationToken cancellation)
    {
        QueueDefinition queue = await client.Queues.GetAsync(name, cancellation).ConfigureAwait(false);
        if (queue.ValueOf(QueueSetting.DeadLetterTopic) is null)
        {
            throw new LogBrokerException(
                ErrorCode.NotAuthorized, $"not authorised: no permission to Read the dead-letter topic of queue {ShownValue.Of(name)}");
        }

        try
        {
            if (queue.DeadLetterTopic is { } topic)
            {
                TopicMetadata metadata = await client.Metadata.RefreshAsync(topic, cancellation).ConfigureAwait(false);
                var ends = await client.ListOffsetsAsync(topic, Position.End, null, cancellation).ConfigureAwait(false);
                var saved = await new CheckpointTopic(client, topic).ReadAsync(cancellation).ConfigureAwait(false);
                return new(client, queue, ends, [.. ends.Select((_, partition) => new RedriveProgress(name, metadata, partition, saved))]);
            }
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            // The dead-letter topic was deleted.
        }

        return new(client, queue, [], []);
    }

    public static async IAsyncEnumerable<QueueDeadLetter> ReadAllAsync(
        LogBrokerClient client, string name, [EnumeratorCancellation] CancellationToken cancellation)
    {
        PendingDeadLetters pending = await LoadAsync(client, name, cancellation).ConfigureAwait(false);
        foreach (RedriveProgress partition in pending.Partitions)
        {
            await foreach (QueueDeadLetter letter in pending.ReadAsync(partition, cancellation).ConfigureAwait(false))
            {
                yield return letter;
            }
        }
    }

    public async IAsyncEnumerable<QueueDeadLetter> ReadAsync(
        RedriveProgress progress, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string topic = queue.DeadLetterTopic!;
        int partition = progress.Partition;
        var starts = await client.ListOffsetsAsync(topic, Position.Start, [partition], cancellation).ConfigureAwait(false);
        long from = Math.Max(starts[0].Offset, progress.Start);
        long until = ends[partition].Offset;
        if (from >= until)
        {
            yield break;
        }

        await foreach (ConsumedRecord record in client
            .ReadAsync(topic, Position.At(from), Position.At(until), [partition], null, cancellation).ConfigureAwait(false))
        {
            if (!progress.Covers(record.Offset) && DeadLetter.From(record.Headers) is { } letter && letter.Queue == queue.Name)
            {
                yield return new QueueDeadLetter(record.Copy(), letter) { IsOfEarlierQueue = IsOfEarlierQueue(letter) };
            }
        }
    }

    /// <summary>Letters and queues of version 0.6.0 have no id. Such a letter stays the queue's, so that none is lost.</summary>
    private bool IsOfEarlierQueue(DeadLetter letter) =>
        letter.QueueId is not null && queue.ValueOf(NewQueueSettings.IdKey) is { Length: > 0 } id && letter.QueueId != id;
}
