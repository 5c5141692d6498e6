using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Appends the records that have to wait for metadata, for memory, or for earlier records of their topic, in the order of the calls.
/// Thread-safe.
/// </summary>
internal sealed class WaitingAppends(ProducerCore core)
{
    /// <summary>How long a topic's cached size limit is trusted. An older limit may have been raised since.</summary>
    private static readonly TimeSpan LimitAgeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long _throttledUntil;

    /// <summary>Restarts the delivery timeout of waiting records, because a quota keeps the buffer full.</summary>
    public void OnThrottled(long until)
    {
        lock (_lock)
        {
            Volatile.Write(ref _throttledUntil, Math.Max(_throttledUntil, until));
        }
    }

    /// <summary>True when the topic's size limit was fetched recently.</summary>
    public bool IsLimitFresh(TopicQueue topic) => core.Elapsed(topic.MetadataAt) <= LimitAgeMax;

    /// <summary>Joins the topic's append queue before the first wait, so that records keep the order of the calls.</summary>
    public async Task AppendAsync(TopicQueue topic, ProducerRecord record, Delivery delivery, CancellationToken cancellation)
    {
        delivery.Call?.AddPending();
        try
        {
            await AppendInTurnAsync(topic, record, delivery, cancellation).ConfigureAwait(false);
        }
        finally
        {
            delivery.Call?.RemovePending();
        }
    }

    /// <summary>Chooses a record's partition and checks its size, without appending it.</summary>
    public async ValueTask<int> ChoosePartitionAsync(TopicQueue topic, ProducerRecord record, CancellationToken cancellation)
    {
        PartitionQueue partition = await ChooseAsync(topic, record, core.Now(), cancellation).ConfigureAwait(false);
        while (!OversizedRecords.CanSend(core.Options, record, topic.MessageBytesMax))
        {
            if (!await HasNewLimitAsync(topic, cancellation).ConfigureAwait(false))
            {
                throw RecordChecks.TooLarge(core.Options, partition, record, record.Bytes + BatchHeader.Bytes, topic.MessageBytesMax);
            }
        }

        return partition.Partition;
    }

    private async Task AppendInTurnAsync(TopicQueue topic, ProducerRecord record, Delivery delivery, CancellationToken cancellation)
    {
        long submittedAt = core.Now();
        await topic.AppendQueue.EnterAsync(cancellation).ConfigureAwait(false);
        try
        {
            long grantedBytes = 0;
            while (true)
            {
                PartitionQueue partition;
                try
                {
                    partition = await ChooseAsync(topic, record, submittedAt, cancellation).ConfigureAwait(false);
                }
                catch when (grantedBytes > 0)
                {
                    core.Memory.Release(grantedBytes);
                    throw;
                }

                BatchAppendOutcome outcome = partition.Append(
                    record, core.TimestampMs(record), delivery, TimeoutStart(submittedAt), grantedBytes, out long bytes);
                grantedBytes = 0;
                switch (outcome)
                {
                    case BatchAppendOutcome.Done:
                        return;
                    case BatchAppendOutcome.TooLarge when await HasNewLimitAsync(topic, cancellation).ConfigureAwait(false):
                        break;
                    case BatchAppendOutcome.TooLarge:
                        throw RecordChecks.TooLarge(core.Options, partition, record, bytes, topic.MessageBytesMax);
                    case BatchAppendOutcome.NoMemory:
                        await ReserveMemoryAsync(topic, bytes, submittedAt, cancellation).ConfigureAwait(false);
                        grantedBytes = bytes;
                        break;
                    case BatchAppendOutcome.Closed:
                        core.ThrowIfUnusable();
                        break; // the topic was re-created with fewer partitions
                    default:
                        throw new System.Diagnostics.UnreachableException();
                }
            }
        }
        finally
        {
            topic.AppendQueue.Leave();
        }
    }

    /// <summary>Chooses a record's partition, fetching metadata if needed within the record's delivery timeout.</summary>
    private async ValueTask<PartitionQueue> ChooseAsync(
        TopicQueue topic, ProducerRecord record, long submittedAt, CancellationToken cancellation)
    {
        if (topic.ChoosePartition(record) is { } known)
        {
            return known;
        }

        using var timeout = new CancellationTokenSource(TimeLeft(submittedAt), core.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            return await LookUpAsync(topic, record, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new ServerUnreachableException(
                $"not sent to {topic.Name} within {core.Options.DeliveryTimeout.TotalSeconds} s: "
                    + "no server has returned its metadata")
            {
                Topic = topic.Name,
                Partition = record.Partition,
                Elapsed = core.Elapsed(submittedAt),
            };
        }
    }

    private async Task<PartitionQueue> LookUpAsync(TopicQueue topic, ProducerRecord record, CancellationToken cancellation)
    {
        if (topic.Partitions.Length == 0)
        {
            // Not from the cache: an empty table may have got more partitions since the client read it.
            topic.ApplyMetadata(await core.Metadata.RefreshAsync(topic.Name, cancellation).ConfigureAwait(false));
        }

        while (true)
        {
            if (topic.ChoosePartition(record) is { } chosen)
            {
                return chosen;
            }

            TopicMetadata fresh = await core.Metadata.RefreshAsync(topic.Name, cancellation).ConfigureAwait(false);
            topic.ApplyMetadata(fresh);
            OffsetFinder.CheckPartition(fresh, record.Partition ?? 0);
        }
    }

    /// <summary>Refreshes the topic's size limit unless it is fresh. True if the limit has increased.</summary>
    private async ValueTask<bool> HasNewLimitAsync(TopicQueue topic, CancellationToken cancellation)
    {
        if (IsLimitFresh(topic))
        {
            return false;
        }

        int known = topic.MessageBytesMax;
        try
        {
            topic.ApplyMetadata(await core.Metadata.RefreshAsync(topic.Name, cancellation).ConfigureAwait(false));
        }
        catch (LogBrokerException e)
        {
            LogEvents.MetadataNotRefreshed(core.Log, topic.Name, e.Message);
        }

        return topic.MessageBytesMax > known;
    }

    private async Task ReserveMemoryAsync(TopicQueue topic, long bytes, long submittedAt, CancellationToken cancellation)
    {
        // Send the buffered batches now to free memory.
        foreach (PartitionQueue partition in topic.Partitions)
        {
            partition.SealAndSchedule();
        }

        using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task reserved = core.Memory.ReserveAsync(bytes, giveUp.Token);
        while (!reserved.IsCompleted && TimeLeft(submittedAt) is { TotalMilliseconds: >= 1 } left)
        {
            await reserved.WaitAsync(left, core.Clock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        try
        {
            await giveUp.CancelAsync().ConfigureAwait(false);
            await reserved.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new LogBrokerException(
                ErrorCode.Timeout,
                $"no memory for the record within {core.Options.DeliveryTimeout.TotalSeconds} s: "
                    + $"{core.Memory.Held} of {core.Options.BufferBytes} bytes wait for acks")
            {
                Topic = topic.Name,
                Elapsed = core.Elapsed(submittedAt),
            };
        }
    }

    private long TimeoutStart(long submittedAt) => Math.Max(submittedAt, Volatile.Read(ref _throttledUntil));

    /// <summary>The remaining delivery timeout of a record that is not in a batch yet.</summary>
    private TimeSpan TimeLeft(long submittedAt)
    {
        TimeSpan left = core.Options.DeliveryTimeout - core.Elapsed(TimeoutStart(submittedAt));
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }
}
