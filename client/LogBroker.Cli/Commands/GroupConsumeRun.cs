using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// One run of <c>consume -g</c>: reads as a group member until Ctrl-C or the record count. It polls again only after the previous records
/// were flushed to stdout, so a record is committed only after it was written.
/// </summary>
internal sealed class GroupConsumeRun(
    CommandContext context, ConsumerOptions options, RecordSink sink, long? countMax, DecodeOption? decode)
{
    private const int BatchMax = 1_000;

    /// <summary>Reads until the count is reached or the run is interrupted.</summary>
    public async Task<ExitCode> RunAsync(CancellationToken ct)
    {
        await using LogBrokerClient client = context.CreateRetryingClient();
        await RequireBrokerAsync(client, ct);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using var watch = new StdoutWatch(context.Host, stop);
        await using (Consumer consumer = client.CreateConsumer(WithRebalanceNotices()))
        {
            try
            {
                await ReadPastGapsAsync(client, consumer, stop);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // Interrupted, count reached, or stdout closed. The records that were written count as processed.
            }
            finally
            {
                sink.Flush();
            }
        }

        if (watch.IsClosed)
        {
            throw new BrokenPipeException();
        }

        sink.Complete();
        if (!ct.IsCancellationRequested)
        {
            return ExitCode.Ok;
        }

        context.Info(
            $"stopped after {HumanSize.Counted(sink.Count, "record")}; resume with: "
            + ShellCommandLine.Of(context, [.. options.Topics], new Dictionary<string, string?>()));
        return ExitCode.Interrupted;
    }

    /// <summary>Fails fast if no broker is reachable at startup. Later outages may be restarts, so they are retried.</summary>
    private async Task RequireBrokerAsync(LogBrokerClient client, CancellationToken ct)
    {
        try
        {
            await client.Groups.GetCommittedAsync(options.GroupId, ct);
        }
        catch (LogBrokerException e) when (e is not ServerUnreachableException)
        {
            // A broker responded, and the error may be transient. The consumer handles it when it joins the group.
        }
    }

    private async Task ReadPastGapsAsync(LogBrokerClient client, Consumer consumer, CancellationTokenSource stop)
    {
        while (true)
        {
            try
            {
                await ReadAsync(client, consumer, stop);
                return;
            }
            catch (RecordsDeletedException gap)
            {
                context.ReportGap(gap.Topic!, gap.Partition!.Value, gap.FirstOffset, gap.NextOffset);
            }
        }
    }

    private async Task ReadAsync(LogBrokerClient client, Consumer consumer, CancellationTokenSource stop)
    {
        int batchMax = (int)Math.Min(BatchMax, countMax ?? BatchMax);
        await foreach (IReadOnlyList<ConsumedRecord> batch in consumer.ConsumeBatchesAsync(batchMax, TimeSpan.Zero, stop.Token))
        {
            int written = 0;
            for (; written < batch.Count && (countMax is null || sink.Count < countMax); written++)
            {
                var record = ShownRecord.Of(batch[written]);
                sink.Write(decode is null ? record : await decode.DecodeAsync(client, record, stop.Token));
            }

            sink.Flush();
            if (sink.Count >= countMax)
            {
                // The next poll marks the written records as processed and ends the loop.
                await SeekBackAsync(consumer, batch.Skip(written));
                await stop.CancelAsync();
            }
        }
    }

    /// <summary>Seeks back when the count ends within a batch, so that the rest of the batch is not committed.</summary>
    private static async Task SeekBackAsync(Consumer consumer, IEnumerable<ConsumedRecord> rest)
    {
        var from = new Dictionary<TopicPartition, long>();
        foreach (ConsumedRecord record in rest)
        {
            from.TryAdd(new TopicPartition(record.Topic, record.Partition), record.Offset);
        }

        foreach ((TopicPartition partition, long offset) in from)
        {
            try
            {
                await consumer.SeekAsync(partition, Position.At(offset));
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAssigned)
            {
                // The partition was revoked: nothing more is committed for it, and its new owner receives these records.
            }
        }
    }

    private ConsumerOptions WithRebalanceNotices() => context.IsVerbose || context.Host.StderrIsTerminal
        ? options with
        {
            OnAssigned = (_, partitions, _) => PrintPartitions("reading", partitions),
            OnRevoking = (_, partitions, _) => PrintPartitions("no longer reading", partitions),
            OnLost = (_, partitions, _) => PrintPartitions("lost", partitions),
        }
        : options;

    private ValueTask PrintPartitions(string what, IReadOnlyList<TopicPartition> partitions)
    {
        context.Info($"{what} {string.Join(", ", partitions)}");
        return ValueTask.CompletedTask;
    }
}
