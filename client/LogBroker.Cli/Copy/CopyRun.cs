using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// One run of <c>topic copy</c>, in memory that is bounded by the producer's buffer. The first record that fails ends it: a copy with holes
/// would look whole. It knows for each partition the offset in front of which everything is acknowledged, for the resume hint.
/// </summary>
internal sealed class CopyRun(CommandContext context, LogBrokerClient client, string topic, ConsumePlan plan, CopyTarget target)
{
    private const int PrefetchBytes = 16 * 1024 * 1024;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly long _startedAt = context.Host.Time.GetTimestamp();

    /// <summary>By partition: the next offset for the producer, and the first that may not be copied. -1 where nothing is read.</summary>
    private long[] _next = [];
    private long[] _safe = [];
    private long _offsetsToCopy;
    private long _handedOver;
    private long _acknowledged;
    private long _bytes;
    private CliException? _deliveryFailure;

    /// <summary>At most so many records; null for no limit.</summary>
    public RecordPacer? Pacer { get; init; }

    /// <summary>A time as the end chooses records from the whole partition, so no offset says how far the copy has come.</summary>
    private bool EndsAtTime => plan.Until is { Kind: PositionKind.Timestamp };

    /// <summary>Then earlier records are left out too, also in partitions that go on from an offset.</summary>
    private bool IsBetweenTimes => EndsAtTime && plan.From.Kind == PositionKind.Timestamp;

    /// <summary>Finds where to begin, so that a range that is none is refused before a topic is created.</summary>
    public async Task PlanAsync(TopicDescription source, CancellationToken ct)
    {
        int count = source.Partitions.Count;
        if (plan.Offsets.Keys.Concat(plan.Partitions ?? []).DefaultIfEmpty().Max() is var beyond && beyond >= count)
        {
            throw new CliException(ExitCode.NotFound, ErrorText.NoPartition(topic, beyond, count));
        }

        _next = [.. Enumerable.Repeat(-1L, count)];
        foreach (ListedOffset first in await client.ListOffsetsAsync(topic, plan.From, plan.Partitions, ct))
        {
            _next[first.Partition] = plan.Offsets.GetValueOrDefault(first.Partition, plan.ReadsOthers ? first.Offset : -1);
        }

        _safe = [.. _next];
        foreach (ListedOffset end in await client.ListOffsetsAsync(topic, Position.End, plan.Partitions, ct))
        {
            long first = _next[end.Partition];
            _offsetsToCopy += first < 0 ? 0 : first <= end.Offset ? end.Offset - first : throw CliException.Usage(
                $"--from: {topic}/{end.Partition} ends at offset {end.Offset}, not at {first}", $"see: logbroker topic describe {topic}");
        }
    }

    /// <summary>Copies, and reports.</summary>
    public async Task<ExitCode> RunAsync(ProducerOptions options, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Producer producer = target.Client.CreateProducer(options);
        DeliveryCallback delivered = (object? _, in ProduceReceipt _, LogBrokerException? error) => OnDelivered(error, stop);
        CliException? failure;
        using (target.Context.Progress = ProgressLine.Start(context, ProgressState))
        {
            Task checkpoints = Checkpoints.KeepAsync<long[]>(producer, () => [.. _next], Answered, context.Host.Time, stop);
            CliException?[] failures = await Task.WhenAll(Readers(stop.Token).Select(r => CopyAsync(r, producer, delivered, stop)));
            await stop.CancelAsync();
            await checkpoints;
            if (await ProduceRun.FlushAsync(producer, ct))
            {
                Answered(_next);
                await producer.DisposeAsync();
            }

            failure = _deliveryFailure ?? Array.Find(failures, f => f is not null);
        }

        return Report(failure, ct.IsCancellationRequested);
    }

    /// <summary>One for each position. The end moves, so it is read from where the plan found it; a time also chooses records.</summary>
    private IEnumerable<IAsyncEnumerable<ReadEvent>> Readers(CancellationToken ct)
    {
        bool isShared = plan.From == Position.Start || plan.From.Kind == PositionKind.Timestamp;
        ILookup<Position, int> partitions = Enumerable.Range(0, _next.Length).Where(p => _next[p] >= 0)
            .ToLookup(p => isShared && !plan.Offsets.ContainsKey(p) ? plan.From : Position.At(_next[p]));
        var options = new ReadOptions { PrefetchBytes = Math.Max(64 * 1024, PrefetchBytes / Math.Max(1, partitions.Count)) };
        return partitions.Select(same => client.ReadEventsAsync([topic], same.Key, plan.Until, [.. same], options, ct));
    }

    /// <summary>Returns what ended it early, unless it was stopped.</summary>
    private async Task<CliException?> CopyAsync(
        IAsyncEnumerable<ReadEvent> events, Producer producer, DeliveryCallback delivered, CancellationTokenSource stop)
    {
        await Task.Yield();
        try
        {
            await foreach (ReadEvent happened in events)
            {
                stop.Token.ThrowIfCancellationRequested();
                if (happened.Kind == ReadEventKind.Record && !(IsBetweenTimes && happened.Record.TimestampMs < plan.From.Value))
                {
                    await HandOverAsync(happened.Record, producer, delivered, stop.Token);
                }
                else if (happened.Kind == ReadEventKind.Truncated)
                {
                    context.Note(ConsumeRun.DeletedWarning(happened));
                }

                Volatile.Write(ref _next[happened.Partition], happened.Offset + (happened.Kind == ReadEventKind.Record ? 1 : 0));
            }

            return null;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception e) when (e is CliException or LogBrokerException)
        {
            await stop.CancelAsync();
            return e is LogBrokerException ofSource
                ? new CliException(ErrorText.ExitOf(ofSource), ErrorText.Of(ofSource, context), ErrorText.HintOf(ofSource, context))
                : (CliException)e;
        }
    }

    private async ValueTask HandOverAsync(ConsumedRecord record, Producer producer, DeliveryCallback delivered, CancellationToken ct)
    {
        var copy = new ProducerRecord(record.Key, record.Value)
        {
            Partition = target.KeepsPartitions ? record.Partition : null,
            Timestamp = record.TimestampMs < 0 ? null : record.Timestamp,
            Headers = record.Headers,
        };
        await _turn.WaitAsync(ct);
        try
        {
            if (Pacer is not null)
            {
                await Pacer.WaitAsync(ct);
            }

            await producer.EnqueueAsync(target.Name, copy, delivered, null, ct);
            _handedOver++;
            _bytes += (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
        }
        catch (LogBrokerException e)
        {
            throw target.Failure(e, $"the record at {topic}/{record.Partition}, offset {record.Offset}: ");
        }
        finally
        {
            _turn.Release();
        }
    }

    private void OnDelivered(LogBrokerException? error, CancellationTokenSource stop)
    {
        if (error is null)
        {
            Interlocked.Increment(ref _acknowledged);
        }
        else if (_deliveryFailure is null && Interlocked.CompareExchange(ref _deliveryFailure, target.Failure(error, ""), null) is null
            && !stop.IsCancellationRequested)
        {
            stop.Cancel();
        }
    }

    private void Answered(long[] place) => _safe = Volatile.Read(ref _deliveryFailure) is null ? place : _safe;

    private ExitCode Report(CliException? failure, bool isInterrupted)
    {
        TimeSpan elapsed = context.Host.Time.GetElapsedTime(_startedAt);
        bool isExact = _acknowledged == _handedOver;
        string from = string.Join(',', _safe.Index().Where(p => p.Item >= 0).Select(p => $"{p.Index}={p.Item}"));
        var outcome = new OutputRecord
        {
            { "source", topic },
            { "target", target.Name },
            { "recordsCopied", _acknowledged },
            { "elapsedMs", (long)elapsed.TotalMilliseconds },
        };
        if (!EndsAtTime)
        {
            outcome.Add("nextFrom", from);
        }

        context.Outcome(
            outcome,
            $"copied {HumanSize.Counted(_acknowledged, "record")}{(isExact ? $" ({HumanSize.Bytes(_bytes)})" : "")} "
                + $"in {HumanSize.Duration(elapsed)}");
        if (failure is not null)
        {
            context.Error(failure.Message, failure.Hint);
        }

        if (failure is not null || isInterrupted)
        {
            from += IsBetweenTimes ? $",{plan.From}" : "";
            var changes = new Dictionary<string, string?> { ["--from"] = from, ["--until"] = plan.SaidUntil?.ToString() };
            context.Note(
                (isExact ? "" : "some records may be copied twice when you ")
                + $"go on with: {RepeatedCommand.Of(context, [topic, target.Name], changes)}");
        }
        else if (EndsAtTime)
        {
            context.Note($"the later records begin at --from {RepeatedCommand.Quoted($"{plan.Until}")}");
        }

        return isInterrupted ? ExitCode.Interrupted : failure is null ? ExitCode.Ok : _acknowledged > 0 ? ExitCode.Partial : failure.Exit;
    }

    private (double? Share, string Text) ProgressState()
    {
        long copied = Interlocked.Read(ref _acknowledged);
        double seconds = Math.Max(0.001, context.Host.Time.GetElapsedTime(_startedAt).TotalSeconds);
        return (
            plan.Until == Position.End && _offsetsToCopy > 0 ? (double)copied / _offsetsToCopy : null,
            $"{HumanSize.Counted(copied, "record")} copied, {HumanSize.Count((long)(copied / seconds))}/s");
    }
}
