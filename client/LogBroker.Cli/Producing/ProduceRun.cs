using LogBroker.Client;
using LogBroker.Mirror.Rates;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// One run of <c>produce</c>: reads, rate-limits and enqueues records, with memory bounded by the producer's buffer, and counts the
/// results. A record that is itself invalid (too large, for example) does not stop the others; any other failure does.
/// </summary>
internal sealed class ProduceRun(
    CommandContext context, string topic, IRecordSource source, ProduceInput input, long skipped)
{
    private static readonly TimeSpan InterruptGrace = TimeSpan.FromSeconds(5);

    private readonly FollowedSource? _followed = source as FollowedSource;
    private readonly ProduceTally _tally = new(context);
    private Acks _acks;
    private readonly long _startedAt = context.Host.Time.GetTimestamp();

    /// <summary>Writes everything and reports.</summary>
    public async Task<ExitCode> RunAsync(ProducerOptions options, RecordRate? rate, CancellationToken ct)
    {
        _acks = options.Acks;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        _tally.StopRequested = stop;
        await using LogBrokerClient client = context.CreateRetryingClient();
        if (input.IsInteractive || _followed is not null)
        {
            _ = await client.Topics.GetAsync(topic, ct); // fail before the user types or waits
        }

        Producer producer = client.CreateProducer(options);
        CliException? badInput = null;
        using (ProgressLine? progress = input.IsInteractive ? null : ProgressLine.Start(context, ProgressState))
        {
            Task checkpoints = CheckpointAsync(producer, stop);
            try
            {
                badInput = await EnqueueAsync(producer, rate, stop.Token);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // Interrupted, or stopped by a failure that the tally recorded. Records already enqueued are still flushed.
            }

            bool isFlushed = await FlushAsync(producer, ct);
            if (_followed is not null)
            {
                await stop.CancelAsync();
                await checkpoints;
                SavePosition(isFlushed ? _followed.Checkpoint : null);
            }
        }

        if (badInput is null && !stop.IsCancellationRequested && _tally.Summary().Enqueued == 0)
        {
            _ = await client.Topics.GetAsync(topic, ct); // no record was sent, so check that the topic exists
        }

        ExitCode exit = Report(badInput, ct.IsCancellationRequested);
        if (!ct.IsCancellationRequested)
        {
            await producer.DisposeAsync();
        }

        return exit;
    }

    /// <summary>Waits for all acknowledgements, or only a few seconds after Ctrl-C. Returns false if some are missing.</summary>
    public static async Task<bool> FlushAsync(Producer producer, CancellationToken interrupted)
    {
        using var grace = new CancellationTokenSource();
        await using CancellationTokenRegistration registration = interrupted.Register(() => grace.CancelAfter(InterruptGrace));
        try
        {
            await producer.FlushAsync(grace.Token);
            return true;
        }
        catch (Exception e) when (e is OperationCanceledException or LogBrokerException)
        {
            // Every record has a callback, so the report has each one's result.
            return false;
        }
    }

    private Task CheckpointAsync(Producer producer, CancellationTokenSource stop)
    {
        if (_followed is null)
        {
            return Task.CompletedTask;
        }

        _tally.OnRecordRejected = error => context.Error($"{input.Path}: skipped: {error.Message}", null);
        return Checkpoints.RunAsync(producer, () => _followed.Checkpoint, SavePosition, context.Host.Time, stop);
    }

    private void SavePosition(FollowState? position)
    {
        // If the broker rejected every record, the command is probably wrong. Keep the position so that a corrected run resends them.
        bool areAllRefused = _tally.Summary() is { Acknowledged: 0, Failed: > 0 };
        _followed!.SaveCheckpoint(_tally.HasStopped || areAllRefused ? null : position);
        _tally.FlushReceipts();
    }

    /// <summary>Enqueues all records. Returns the input error, or null.</summary>
    private async Task<CliException?> EnqueueAsync(Producer producer, RecordRate? rate, CancellationToken ct)
    {
        RatePacer? pacer = rate is { } some ? new RatePacer(some.RecordsPerSecond, context.Host.Time) : null;
        for (long number = 1; ; number++)
        {
            try
            {
                if (await source.ReadAsync(ct) is not { } record)
                {
                    return null;
                }

                if (number <= skipped)
                {
                    continue;
                }

                if (pacer is not null)
                {
                    await pacer.WaitAsync(1, ct);
                }

                await EnqueueAsync(producer, record, number, ct);
            }
            catch (LogBrokerException e)
            {
                _tally.OnFailed(number, e);
            }
            catch (CliException e)
            {
                return e;
            }
            catch (IOException e)
            {
                return new CliException(ExitCode.Unexpected, "cannot read the input: " + e.Message);
            }

            _followed?.MarkEnqueued();
            ct.ThrowIfCancellationRequested();
        }
    }

    private async ValueTask EnqueueAsync(Producer producer, ProducerRecord record, long number, CancellationToken ct)
    {
        _tally.OnEnqueued();
        try
        {
            await producer.EnqueueAsync(topic, record, _tally.OnDelivered, new ProducedRecord(number, Size(record)), ct);
        }
        catch (OperationCanceledException)
        {
            _tally.OnNotEnqueued();
            throw;
        }
    }

    private ExitCode Report(CliException? badInput, bool isInterrupted)
    {
        TimeSpan elapsed = context.Host.Time.GetElapsedTime(_startedAt);
        ProduceSummary summary = _tally.Summary();
        if (context.Format is OutputFormat.Json or OutputFormat.Table && context.HasOutputFormat)
        {
            context.Output.Single(summary.ToRecord(topic, elapsed));
            context.Host.Stdout.Flush();
        }

        string rate = elapsed.TotalSeconds >= 1 && summary.Acknowledged >= 100
            ? $", {HumanSize.Count((long)(summary.Acknowledged / elapsed.TotalSeconds))} records/s" : "";
        if (summary.Acknowledged > 0 || summary.Failure is null)
        {
            context.Info(
                $"{(_acks == Acks.None ? "sent" : "acknowledged")} {HumanSize.Counted(summary.Acknowledged, "record")} "
                + $"({HumanSize.Bytes(summary.Bytes)}) in {HumanSize.Duration(elapsed)}{rate}");
        }

        if (summary.Failure is { } failure)
        {
            string which = summary.Acknowledged == 0 && summary.Failed == summary.Enqueued
                ? ""
                : $"{HumanSize.Count(summary.Failed)} of {HumanSize.Counted(summary.Enqueued, "record")} failed; "
                    + $"the first was record {summary.FailedRecord}: ";
            context.Error(which + ErrorText.Of(failure, context), ErrorText.HintOf(failure, context));
        }

        if (badInput is not null)
        {
            context.Error(badInput.Message, badInput.Hint);
            if (!isInterrupted && summary is { Failure: null, InFlight: 0, Acknowledged: > 0 })
            {
                context.Info("the records before it were written; fix the input, then " + ResumeHint(summary));
            }
        }

        if (isInterrupted)
        {
            WriteResumeHint(summary);
            return _followed is { HasMissedFiles: true } ? ExitCode.Partial : ExitCode.Interrupted;
        }

        bool isGood = summary.Failure is null && badInput is null;
        if (isGood)
        {
            return ExitCode.Ok;
        }

        if (summary.Acknowledged > 0)
        {
            return ExitCode.Partial;
        }

        return summary.Failure is not null ? ErrorText.ExitOf(summary.Failure) : badInput!.Exit;
    }

    private void WriteResumeHint(ProduceSummary summary)
    {
        if (summary.InFlight > 0)
        {
            context.Info($"interrupted: {HumanSize.Counted(summary.InFlight, "record")} not acknowledged and possibly written");
        }
        else if (_followed is not null ? !_tally.HasStopped : summary.Failed == 0 && input.IsResumable)
        {
            context.Info("interrupted; " + ResumeHint(summary));
        }
    }

    private string ResumeHint(ProduceSummary summary)
    {
        var changes = new Dictionary<string, string?> { ["--skip"] = OutputText.Plain(skipped + summary.Acknowledged) };
        if (_followed is { Plan.StatePath: null, Checkpoint: { } position })
        {
            changes = new() { ["--skip"] = OutputText.Plain(position.Records), ["--from"] = null };
        }
        else if (_followed is not null)
        {
            changes = [];
        }

        string command = ShellCommandLine.Of(context, input.Path is { } path ? [topic, path] : [topic], changes);
        return input.RedirectedPath is { } file ? $"resume with: {command} < {ShellCommandLine.Quoted(file)}"
            : (input.Path is null ? "pass the same input again and resume with: " : "resume with: ") + command;
    }

    private (double? Share, string Text) ProgressState()
    {
        ProduceSummary summary = _tally.Summary();
        double seconds = Math.Max(0.001, context.Host.Time.GetElapsedTime(_startedAt).TotalSeconds);
        double? share = input.Length is { } length and > 0 ? (double)source.BytesRead / length : null;
        string waiting = summary.InFlight > 0 ? $", {HumanSize.Count(summary.InFlight)} in flight" : "";
        string rate = HumanSize.Count((long)(summary.Acknowledged / seconds));
        return (share, $"{HumanSize.Counted(summary.Acknowledged, "record")} acknowledged{waiting}, {rate}/s");
    }

    private static int Size(in ProducerRecord record) => (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
}
