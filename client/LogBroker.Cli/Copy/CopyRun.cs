using LogBroker.Client;
using LogBroker.Mirror.Rates;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// One run of <c>topic copy</c>, with memory bounded by the producer's buffer. The first failed record ends it, because a copy with gaps
/// would look complete.
/// </summary>
internal sealed class CopyRun(CommandContext context, LogBrokerClient client, TopicDescription source, ConsumePlan plan, CopyTarget target)
{
    private const int PrefetchBytes = 16 * 1024 * 1024;

    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(1);
    private static readonly ReadOptions Reading = new() { PrefetchBytes = PrefetchBytes, ReuseBuffers = true, AllowGaps = true };

    private readonly long _startedAt = context.Host.Time.GetTimestamp();
    private readonly CopyProgress _progress = new();
    private readonly RecentRate _remaining = new(context.Host.Time);
    private readonly Lock _saveLock = new();
    private (int Partition, long Offset)[] _starts = [];
    private CopyState? _saved;
    private long _offsetsToCopy;
    private CliException? _failure;

    /// <summary>The file of <see cref="CopyState"/>, or null.</summary>
    public string? StatePath { get; init; }

    /// <summary>Limits the rate; null for no limit.</summary>
    public RatePacer? Pacer { get; init; }

    /// <summary>Null within one cluster.</summary>
    public CopiedSchemaCheck? Schemas { get; init; }

    /// <summary>Null unless a compacted source is repartitioned.</summary>
    public MisplacedRecords? Misplaced { get; init; }

    /// <summary>
    /// True if <c>--until</c> is a time. That filters records throughout the partition, so no offset expresses the progress.
    /// </summary>
    private bool EndsAtTime => plan.Until is { Kind: PositionKind.Timestamp };

    /// <summary>
    /// True if both bounds are times. Records older than <c>--from</c> are then skipped even after resuming from an offset.
    /// </summary>
    private bool IsBetweenTimes => EndsAtTime && plan.From.Kind == PositionKind.Timestamp;

    /// <summary>True when no partition is left out. Then partitions that are added later are copied too.</summary>
    private bool CopiesAll => plan.Partitions is null && (plan.ReadsUnlistedPartitions || plan.Offsets.Count == source.Partitions.Count);

    private string Topic => source.Name;

    /// <summary>Resolves the start offsets, so that a bad range or state file is rejected before a topic is created.</summary>
    public async Task PlanAsync(CancellationToken ct)
    {
        int count = source.Partitions.Count;
        int highest = plan.Offsets.Keys.Concat(plan.Partitions ?? []).DefaultIfEmpty().Max();
        if (highest >= count)
        {
            throw new CliException(ExitCode.NotFound, ErrorText.NoPartition(Topic, highest, count));
        }

        if (plan.Partitions is null && !CopiesAll)
        {
            context.Info($"warning: only {plan.Offsets.Count} of the {count} partitions are named and copied; add ',start' for the others");
        }

        int[] read =
            [.. (plan.Partitions ?? Enumerable.Range(0, count)).Where(p => plan.ReadsUnlistedPartitions || plan.Offsets.ContainsKey(p))];
        async Task<Dictionary<int, long>> OffsetsAt(Position position) =>
            (await client.ListOffsetsAsync(Topic, position, plan.Partitions, ct)).ToDictionary(o => o.Partition, o => o.Offset);
        Dictionary<int, long> starts = await OffsetsAt(Position.Start);
        Dictionary<int, long> firsts = plan.From == Position.Start ? starts : await OffsetsAt(plan.From);
        Dictionary<int, long> ends = await OffsetsAt(Position.End);
        foreach (int partition in read)
        {
            long first = plan.Offsets.GetValueOrDefault(partition, firsts[partition]);
            long end = ends[partition];
            if (source.Partitions[partition].Gaps.RecordsBetween(first, starts[partition]) > 0)
            {
                context.ReportGap(Topic, partition, first, starts[partition]);
            }

            first = Math.Max(first, starts[partition]);
            _offsetsToCopy += first <= end ? end - first : throw CliException.Usage(
                $"--from: {Topic}/{partition} ends at offset {end}, not at {first}", $"see: logbroker topic describe {Topic}");
            _progress.AddPartition(partition, first);
        }

        _starts = _progress.ResumePoint().Offsets;
        if (target.Id is null)
        {
            SaveState();
        }
    }

    /// <summary>Copies the records, and reports the result.</summary>
    public async Task<ExitCode> RunAsync(ProducerOptions options, CancellationToken ct)
    {
        SaveState();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using var ended = new CancellationTokenSource();
        Producer producer = target.Client.CreateProducer(options);
        var writer = new CopyWriter(Topic, target, producer, _progress)
        {
            Pacer = Pacer,
            OnFailed = failure => Fail(failure, stop),
            SaveState = SaveState,
        };
        Task saving = ObserveAsync(SaveStateLoopAsync(ended.Token), stop);
        using (target.Context.Progress = ProgressLine.Start(context, ProgressState))
        {
            await ObserveAsync(CopyMisplacedAsync(writer, stop.Token), stop);
            if (!stop.IsCancellationRequested)
            {
                await CopyAllAsync(writer, stop);
            }

            await stop.CancelAsync();
            if (await ProduceRun.FlushAsync(producer, ct))
            {
                await producer.DisposeAsync();
            }
        }

        CliException? notRestored = await target.Limits.RestoreAsync();
        await ended.CancelAsync();
        await saving;
        return Report([.. new[] { _failure, notRestored }.OfType<CliException>()], ct.IsCancellationRequested);
    }

    private async Task CopyMisplacedAsync(CopyWriter writer, CancellationToken ct)
    {
        if (Misplaced is null)
        {
            return;
        }

        foreach (IAsyncEnumerable<ReadEvent> events in Readers(plan.Until ?? Position.End, ct))
        {
            await foreach (ReadEvent readEvent in events)
            {
                ct.ThrowIfCancellationRequested();
                if (IsInRange(readEvent) && Misplaced.TryAdd(readEvent.Record))
                {
                    await WriteAsync(readEvent.Record, writer, ct);
                }
            }
        }
    }

    private Task CopyAllAsync(CopyWriter writer, CancellationTokenSource stop)
    {
        List<Task> copying = [.. Readers(plan.Until, stop.Token).Select(reader => CopyAsync(reader, writer, stop.Token))];
        if (plan.Until is null && CopiesAll)
        {
            copying.Add(CopyNewPartitionsAsync(source.Partitions.Count, writer, stop));
        }

        return Task.WhenAll(copying.Select(task => ObserveAsync(task, stop)));
    }

    /// <summary>
    /// Creates one reader per start position. A position relative to the log end would move, so it is pinned to the planned offset. A start
    /// time is kept as a time, because it also filters records.
    /// </summary>
    private IEnumerable<IAsyncEnumerable<ReadEvent>> Readers(Position? until, CancellationToken ct)
    {
        bool isFromFixed = plan.From == Position.Start || plan.From.Kind == PositionKind.Timestamp;
        ILookup<Position, int> partitions = _starts
            .ToLookup(p => isFromFixed && !plan.Offsets.ContainsKey(p.Partition) ? plan.From : Position.At(p.Offset), p => p.Partition);
        ReadOptions options = Reading with { PrefetchBytes = Math.Max(64 * 1024, PrefetchBytes / Math.Max(1, partitions.Count)) };
        return partitions.Select(group => client.ReadEventsAsync([Topic], group.Key, until, [.. group], options, ct));
    }

    private async Task CopyAsync(IAsyncEnumerable<ReadEvent> events, CopyWriter writer, CancellationToken ct)
    {
        await Task.Yield();
        await foreach (ReadEvent readEvent in events)
        {
            ct.ThrowIfCancellationRequested();
            if (IsInRange(readEvent) && Misplaced?.Contains(readEvent.Record) != true)
            {
                await WriteAsync(readEvent.Record, writer, ct);
            }
            else if (readEvent.Kind == ReadEventKind.Truncated)
            {
                context.ReportGap(Topic, readEvent.Partition, readEvent.PreviousOffset, readEvent.Offset);
            }

            _progress.Advance(readEvent.Partition, readEvent.Offset + (readEvent.Kind == ReadEventKind.Record ? 1 : 0));
        }
    }

    private bool IsInRange(in ReadEvent readEvent) =>
        readEvent.Kind == ReadEventKind.Record && !(IsBetweenTimes && readEvent.Record.TimestampMs < plan.From.Value);

    private async ValueTask WriteAsync(ConsumedRecord record, CopyWriter writer, CancellationToken ct)
    {
        if (Schemas is not null)
        {
            await Schemas.CheckAsync(record, ct);
        }

        await writer.WriteAsync(record, ct);
    }

    private async Task CopyNewPartitionsAsync(int known, CopyWriter writer, CancellationTokenSource stop)
    {
        int[] added = await PartitionWatch.AddedAsync(context, client, Topic, known, stop.Token);
        if (Misplaced is not null)
        {
            throw new CliException(
                ExitCode.Conflict, $"topic {Topic} got more partitions, so the records before that must be copied first");
        }

        await target.GrowAsync(Topic, known + added.Length, stop.Token);
        foreach (var partition in added)
        {
            _progress.AddPartition(partition, 0);
        }

        IAsyncEnumerable<ReadEvent> reader = client.ReadEventsAsync([Topic], Position.Start, null, added, Reading, stop.Token);
        await Task.WhenAll(
            ObserveAsync(CopyAsync(reader, writer, stop.Token), stop),
            ObserveAsync(CopyNewPartitionsAsync(known + added.Length, writer, stop), stop));
    }

    /// <summary>Awaits one of the run's tasks. If it fails, records the failure and stops the others.</summary>
    private async Task ObserveAsync(Task part, CancellationTokenSource stop)
    {
        try
        {
            await part;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Report prints why the run was stopped.
        }
        catch (CliException e)
        {
            Fail(e, stop);
        }
        catch (LogBrokerException e)
        {
            Fail(new CliException(ErrorText.ExitOf(e), ErrorText.Of(e, context), ErrorText.HintOf(e, context)), stop);
        }
    }

    private void Fail(CliException failure, CancellationTokenSource stop)
    {
        if (Interlocked.CompareExchange(ref _failure, failure, null) is null && !stop.IsCancellationRequested)
        {
            stop.Cancel();
        }
    }

    /// <summary>Saves the state in intervals, and once more when the run has ended.</summary>
    private async Task SaveStateLoopAsync(CancellationToken ended)
    {
        for (bool isLast = StatePath is null; !isLast;)
        {
            await Task.Delay(SaveInterval, context.Host.Time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            isLast = ended.IsCancellationRequested;
            SaveState();
        }
    }

    private void SaveState()
    {
        lock (_saveLock)
        {
            string from = FromOf(ResumePoint().Offsets) + (CopiesAll ? ",start" : "");
            var state = new CopyState(source.TopicId, target.Id, from, target.MayAlter, target.Limits.Originals);
            if (StatePath is not null && state != _saved)
            {
                state.Save(StatePath);
                _saved = state;
            }
        }
    }

    /// <summary>Until the second pass is past all misplaced records, only a run from the same start keeps the order of each key.</summary>
    private ((int Partition, long Offset)[] Offsets, bool IsExact) ResumePoint()
    {
        ((int, long)[] offsets, bool isExact) = _progress.ResumePoint();
        return Misplaced?.HasAnyFrom(offsets) == true ? (_starts, false) : (offsets, isExact);
    }

    private static string FromOf((int Partition, long Offset)[] offsets) =>
        string.Join(',', offsets.Select(p => $"{p.Partition}={p.Offset}"));

    private ExitCode Report(CliException[] failures, bool isInterrupted)
    {
        TimeSpan elapsed = context.Host.Time.GetElapsedTime(_startedAt);
        ((int, long)[] offsets, bool isExact) = ResumePoint();
        string from = FromOf(offsets);
        long copied = _progress.Records;
        var outcome = new OutputRecord
        {
            { "source", Topic },
            { "target", target.Name },
            { "recordsCopied", copied },
            { "elapsedMs", (long)elapsed.TotalMilliseconds },
        };
        if (!EndsAtTime)
        {
            outcome.Add("nextFrom", from);
        }

        context.ReportResult(
            outcome, $"copied {HumanSize.Counted(copied, "record")} ({HumanSize.Bytes(_progress.Bytes)}) in {HumanSize.Duration(elapsed)}");
        foreach (var failure in failures)
        {
            context.Error(failure.Message, failure.Hint);
        }

        if (failures.Length > 0 || isInterrupted)
        {
            from += IsBetweenTimes ? $",{plan.From}" : plan.Until is null && CopiesAll ? ",start" : "";
            Dictionary<string, string?> changes = StatePath is not null
                ? []
                : new() { ["--from"] = from, ["--until"] = plan.GivenUntil?.ToString(), ["--alter-target"] = target.MayAlter ? "" : null };
            context.Info(
                (isExact ? "" : "some records may be copied twice when you ")
                + $"resume with: {ShellCommandLine.Of(context, [Topic, target.Name], changes)}");
        }
        else if (EndsAtTime)
        {
            context.Info($"the later records begin at --from {ShellCommandLine.Quoted($"{plan.Until}")}");
        }

        if (isInterrupted)
        {
            return ExitCode.Interrupted;
        }

        if (failures.Length == 0)
        {
            return ExitCode.Ok;
        }

        return copied > 0 ? ExitCode.Partial : failures[0].Exit;
    }

    private (double? Share, string Text) ProgressState()
    {
        long copied = _progress.Records;
        double seconds = Math.Max(0.001, context.Host.Time.GetElapsedTime(_startedAt).TotalSeconds);
        bool hasEnd = plan.Until == Position.End && _offsetsToCopy > 0;
        return (
            hasEnd ? (double)copied / _offsetsToCopy : null,
            $"{HumanSize.Counted(copied, "record")} copied, {HumanSize.Count((long)(copied / seconds))}/s"
            + ProgressLine.TimeLeftText(hasEnd ? _remaining.TimeLeft(_offsetsToCopy - copied) : null));
    }
}
