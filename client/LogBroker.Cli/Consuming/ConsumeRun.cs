using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// One run of <c>consume</c>. Uses one reader, or one per partition if start offsets differ; a single lock serializes their output. Tracks
/// the next offsets, so that an interrupted run can print the command that resumes it.
/// </summary>
internal sealed class ConsumeRun(
    CommandContext context, string[] topics, ConsumePlan plan, ReadOptions options, RecordSink sink, long? countMax, DecodeOption? decode)
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<(string Topic, int Partition), long> _nextOffsets = [];
    private readonly Dictionary<string, int> _partitionCounts = [];

    /// <summary>Reads until the end, the count, or the interruption.</summary>
    public async Task<ExitCode> RunAsync(CancellationToken ct)
    {
        await using LogBrokerClient client = context.CreateRetryingClient();
        await CheckTopicsAsync(client, ct);
        bool printsToTerminal = context.Host.StdoutIsTerminal;
        using ProgressLine? progress = printsToTerminal || plan.Until is null
            ? null
            : ProgressLine.Start(context, () => (null, HumanSize.Counted(sink.Count, "record") + " read"));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using var watch = new StdoutWatch(context.Host, stop);
        try
        {
            string[] watched = plan is { Until: null, Partitions: null, ReadsUnlistedPartitions: true } ? topics : [];
            await Task.WhenAll(Readers(client, stop.Token).Select(r => ReadAsync(client, r, stop))
                .Concat(watched.Select(topic => ReadNewPartitionsAsync(client, topic, _partitionCounts[topic], stop))));
            ct.ThrowIfCancellationRequested(); // readers with buffered records return without throwing
            sink.Complete();
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            sink.Complete();
            progress?.Dispose();
            WriteResumeHint();
            return ExitCode.Interrupted;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            if (watch.IsClosed)
            {
                throw new BrokenPipeException();
            }

            sink.Complete();
        }
        catch (LogBrokerException)
        {
            sink.Flush();
            progress?.Dispose();
            WriteResumeHint();
            throw;
        }

        if (sink.Count == 0 && context.Host.StderrIsTerminal)
        {
            context.Info("no records");
        }

        return ExitCode.Ok;
    }

    /// <summary>Returns the <c>--from</c> value that resumes this run for one topic; null if nothing was read.</summary>
    internal static string? ResumeFrom(IReadOnlyDictionary<int, long> next, int partitionCount, Position others)
    {
        if (next.Count == 0)
        {
            return null;
        }

        if (next.Count == 1 && partitionCount == 1)
        {
            return OutputText.Plain(next.Values.Single());
        }

        string pairs = string.Join(',', next.OrderBy(p => p.Key).Select(p => $"{p.Key}={p.Value}"));
        return next.Count >= partitionCount ? pairs : $"{pairs},{others}";
    }

    private async Task CheckTopicsAsync(LogBrokerClient client, CancellationToken ct)
    {
        ClusterMetadata metadata = await client.Cluster.GetMetadataAsync(topics, ct);
        foreach (string topic in topics)
        {
            TopicMetadata found = metadata.Topics.FirstOrDefault(t => t.Name == topic)
                ?? throw new CliException(
                    ExitCode.NotFound, $"there is no topic {ShownValue.Of(topic)}", $"create it with: logbroker topic create {topic}");
            foreach (int partition in plan.Partitions ?? [.. plan.Offsets.Keys])
            {
                if (partition >= found.Partitions.Count)
                {
                    throw new CliException(
                        ExitCode.NotFound,
                        ErrorText.NoPartition(topic, partition, found.Partitions.Count));
                }
            }

            _partitionCounts[topic] =
                plan.Partitions?.Count ?? (plan.ReadsUnlistedPartitions ? found.Partitions.Count : plan.Offsets.Count);
        }
    }

    private IEnumerable<IAsyncEnumerable<ReadEvent>> Readers(LogBrokerClient client, CancellationToken ct)
    {
        foreach ((int partition, long offset) in plan.Offsets)
        {
            if (plan.Partitions is null || plan.Partitions.Contains(partition))
            {
                yield return client.ReadEventsAsync(topics, Position.At(offset), plan.Until, [partition], options, ct);
            }
        }

        // With --follow, list the partitions explicitly, so that one added concurrently is not read twice.
        if (plan.Offsets.Count == 0 && plan.Until is not null)
        {
            yield return client.ReadEventsAsync(topics, plan.From, plan.Until, plan.Partitions, options, ct);
        }
        else if (plan.ReadsUnlistedPartitions)
        {
            foreach (string topic in topics)
            {
                int[] others =
                [
                    .. (plan.Partitions ?? [.. Enumerable.Range(0, _partitionCounts[topic])]).Where(p => !plan.Offsets.ContainsKey(p)),
                ];
                if (others.Length > 0)
                {
                    yield return client.ReadEventsAsync([topic], plan.From, plan.Until, others, options, ct);
                }
            }
        }
    }

    private async Task ReadNewPartitionsAsync(LogBrokerClient client, string topic, int known, CancellationTokenSource stop)
    {
        int[] added = await PartitionWatch.AddedAsync(context, client, topic, known, stop.Token);
        lock (_lock)
        {
            _partitionCounts[topic] = known + added.Length;
            foreach (var partition in added)
            {
                _nextOffsets[(topic, partition)] = 0;
            }
        }

        await Task.WhenAll(
            ReadAsync(client, client.ReadEventsAsync([topic], Position.Start, null, added, options, stop.Token), stop),
            ReadNewPartitionsAsync(client, topic, known + added.Length, stop));
    }

    private async Task ReadAsync(LogBrokerClient client, IAsyncEnumerable<ReadEvent> events, CancellationTokenSource stop)
    {
        try
        {
            await ReadToEndAsync(client, events, stop);
        }
        catch
        {
            // Stop the other readers of this run too.
            await stop.CancelAsync();
            throw;
        }
    }

    private async Task ReadToEndAsync(LogBrokerClient client, IAsyncEnumerable<ReadEvent> events, CancellationTokenSource stop)
    {
        await using IAsyncEnumerator<ReadEvent> reader = events.GetAsyncEnumerator(stop.Token);
        while (true)
        {
            ValueTask<bool> moveNext = reader.MoveNextAsync();
            if (!moveNext.IsCompleted)
            {
                lock (_lock)
                {
                    sink.Flush();
                }
            }

            if (!await moveNext)
            {
                return;
            }

            ShownRecord? decoded = decode is not null && reader.Current.Kind == ReadEventKind.Record
                ? await decode.DecodeAsync(client, ShownRecord.Of(reader.Current.Record), stop.Token)
                : null;
            lock (_lock)
            {
                if (stop.IsCancellationRequested || !HandleEvent(reader.Current, decoded, stop))
                {
                    return;
                }
            }
        }
    }

    /// <summary>Handles one event. Returns false once the record limit is reached.</summary>
    private bool HandleEvent(in ReadEvent readEvent, in ShownRecord? decoded, CancellationTokenSource stop)
    {
        switch (readEvent.Kind)
        {
            case ReadEventKind.Record:
                _nextOffsets[(readEvent.Topic, readEvent.Partition)] = readEvent.Offset + 1;
                sink.Write(decoded ?? ShownRecord.Of(readEvent.Record));
                if (sink.Count == countMax)
                {
                    stop.Cancel();
                    return false;
                }

                break;
            case ReadEventKind.Truncated:
                context.ReportGap(readEvent.Topic, readEvent.Partition, readEvent.PreviousOffset, readEvent.Offset);
                _nextOffsets[(readEvent.Topic, readEvent.Partition)] = readEvent.Offset;
                break;
            default:
                _nextOffsets[(readEvent.Topic, readEvent.Partition)] = readEvent.Offset;
                break;
        }

        return true;
    }

    /// <summary>Prints one command per topic, because their positions differ. An unread topic keeps the original start.</summary>
    private void WriteResumeHint()
    {
        lock (_lock)
        {
            foreach (string topic in _nextOffsets.Count == 0 ? [] : topics)
            {
                var next = _nextOffsets.Where(n => n.Key.Topic == topic).ToDictionary(n => n.Key.Partition, n => n.Value);
                var changes = new Dictionary<string, string?>
                {
                    ["--from"] = ResumeFrom(next, _partitionCounts.GetValueOrDefault(topic), plan.From) ?? plan.From.ToString(),
                    ["--until"] = plan.GivenUntil?.ToString(),
                    ["--count"] = countMax is { } count ? OutputText.Plain(count - sink.Count) : null,
                };
                context.Info(
                    $"stopped after {HumanSize.Counted(sink.Count, "record")}; resume with: "
                    + ShellCommandLine.Of(context, [topic], changes));
            }
        }
    }
}
