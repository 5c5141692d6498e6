using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Cancels jobs.</summary>
public sealed partial class QueuesAdmin
{
    private const int CancelOffsetsMax = 10_000;

    /// <summary>
    /// Cancels the job that a producer has written, so that no worker of this queue gets it. The job may be scheduled, wait for a retry, or
    /// lie anywhere in the backlog. Its record stays in the topic for other readers. Needs the permissions of a reset.
    /// </summary>
    /// <exception cref="ArgumentException">The receipt has no offset, as with <see cref="Acks.None"/>.</exception>
    public async Task<CancelStatus> CancelAsync(string queue, ProduceReceipt receipt, CancellationToken cancellationToken = default) =>
        (await CancelAsync(queue, [receipt], cancellationToken).ConfigureAwait(false))[0].Status;

    /// <inheritdoc cref="CancelOffsetsAsync"/>
    public Task<IReadOnlyList<CancelResult>> CancelAsync(
        string queue, IEnumerable<ProduceReceipt> receipts, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(receipts);
        return CancelOffsetsAsync(queue, receipts.Select(static r => new JobOffset(r.Topic, r.Partition, r.Offset)), cancellationToken);
    }

    /// <summary>
    /// Cancels any number of jobs, and returns their results in the same order. After an exception some may be cancelled; the call is safe
    /// to repeat.
    /// </summary>
    /// <exception cref="ArgumentException">An offset is negative. Nothing was cancelled.</exception>
    public async Task<IReadOnlyList<CancelResult>> CancelOffsetsAsync(
        string queue, IEnumerable<JobOffset> jobs, CancellationToken cancellationToken = default)
    {
        Check.Queue(queue);
        ArgumentNullException.ThrowIfNull(jobs);
        JobOffset[] all = [.. jobs];
        var partitions = all.ToLookup(static job => new TopicPartition(job.Topic, job.Partition), static job => job.Offset);
        await CheckJobsAsync(queue, partitions, cancellationToken).ConfigureAwait(false);

        Dictionary<JobOffset, CancelStatus> statuses = [];
        foreach (IGrouping<TopicPartition, long> partition in partitions)
        {
            (string topic, int index) = partition.Key;

            // Sorted offsets share the pages of the queue's state, so a request changes few of them.
            foreach (long[] offsets in partition.Distinct().Order().Chunk(CancelOffsetsMax))
            {
                var request = new CancelRequest { Queue = queue, Topic = topic, Partition = index, Offsets = { offsets } };
                var response = await CallAsync(QueueMethods.Cancel, request, isRead: false, cancellationToken).ConfigureAwait(false);
                for (int i = 0; i < offsets.Length; i++)
                {
                    statuses[new JobOffset(topic, index, offsets[i])] = (CancelStatus)response.Outcomes[i];
                }
            }
        }

        return Array.ConvertAll(all, job => new CancelResult(job.Topic, job.Partition, job.Offset, statuses[job]));
    }

    /// <summary>Cancels the jobs that <see cref="FindByKeyAsync"/> finds. Jobs that are written later are not affected.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="key">The key, as its serializer has written it.</param>
    /// <param name="topic">One of the queue's topics; null for all.</param>
    /// <param name="cancellationToken">Ends the wait; jobs may still be cancelled.</param>
    public async Task<IReadOnlyList<CancelResult>> CancelByKeyAsync(
        string queue, ReadOnlyMemory<byte> key, string? topic = null, CancellationToken cancellationToken = default)
    {
        IReadOnlyList<JobOffset> jobs = await FindByKeyAsync(queue, key, topic, cancellationToken).ConfigureAwait(false);
        return await CancelOffsetsAsync(queue, jobs, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Like the other overload, for a key in UTF-8.</summary>
    public Task<IReadOnlyList<CancelResult>> CancelByKeyAsync(
        string queue, string key, string? topic = null, CancellationToken cancellationToken = default) =>
        CancelByKeyAsync(queue, Encoding.UTF8.GetBytes(key), topic, cancellationToken);

    /// <summary>
    /// Finds the records with exactly this key, from the oldest unfinished record of each partition on. Some of them may be finished. It
    /// reads that whole range, and needs Read on the topics.
    /// </summary>
    /// <param name="queue">The queue.</param>
    /// <param name="key">The key, as its serializer has written it.</param>
    /// <param name="topic">One of the queue's topics; null for all.</param>
    /// <param name="cancellationToken">Ends the search.</param>
    public Task<IReadOnlyList<JobOffset>> FindByKeyAsync(
        string queue, ReadOnlyMemory<byte> key, string? topic = null, CancellationToken cancellationToken = default) =>
        new JobKeySearch(_client, key, cancellationToken).RunAsync(queue, topic);

    /// <summary>Finds a wrong position before the first request has cancelled anything.</summary>
    private async Task CheckJobsAsync(string queue, ILookup<TopicPartition, long> partitions, CancellationToken cancellation)
    {
        foreach (IGrouping<TopicPartition, long> partition in partitions)
        {
            Check.Topic(partition.Key.Topic);
            if (partition.Min() < 0)
            {
                throw new ArgumentException(
                    $"a job in {partition.Key} has the offset {partition.Min()}; it must be at least 0. A receipt has no offset with "
                    + "Acks.None or in an ExactlyOnce handler; cancel such a job by its key");
            }
        }

        if (partitions.Count <= 1)
        {
            return;
        }

        QueueDefinition definition = await GetAsync(queue, cancellation).ConfigureAwait(false);
        foreach (IGrouping<string, int> topic in partitions.GroupBy(static p => p.Key.Topic, static p => p.Key.Partition))
        {
            definition.RequireTopic(topic.Key);
            TopicMetadata metadata = await _client.Metadata.RefreshAsync(topic.Key, cancellation).ConfigureAwait(false);
            foreach (int partition in topic)
            {
                OffsetFinder.CheckPartition(metadata, partition);
            }
        }
    }
}
