using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>One run of <c>search</c>: matches or counts go to stdout; progress and the final summary go to stderr.</summary>
internal sealed class SearchRun(CommandContext context, string topic, SearchQuery query)
{
    private readonly Lock _lock = new();

    /// <summary>The latest progress. The progress line's timer reads it too.</summary>
    private SearchProgress Progress
    {
        get
        {
            lock (_lock)
            {
                return field;
            }
        }

        set
        {
            lock (_lock)
            {
                field = value;
            }
        }
    }

    /// <summary>Searches until the range ends, the count is reached or the run is interrupted.</summary>
    public Task<ExitCode> FindAsync(RecordSink sink, DecodeOption? decode, CancellationToken ct) => RunAsync(
        (client, line, stop) => WriteMatchesAsync(client, sink, decode, context.Host.StdoutIsTerminal ? line : null, stop), sink, ct);

    /// <summary>Counts matches. Only complete counts are written.</summary>
    public Task<ExitCode> CountAsync(TimeSpan interval, CancellationToken ct) =>
        RunAsync((client, line, stop) => WriteCountsAsync(client, interval, line, stop), null, ct);

    private async Task<ExitCode> RunAsync(
        Func<LogBrokerClient, ProgressLine?, CancellationToken, Task> write, RecordSink? sink, CancellationToken ct)
    {
        await using LogBrokerClient client = context.CreateRetryingClient();
        long begin = context.Host.Time.GetTimestamp();
        using ProgressLine? line = ProgressLine.Start(context, () => (Progress.Fraction, ProgressText(Progress)));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using var watch = new StdoutWatch(context.Host, stop);
        try
        {
            await write(client, line, stop.Token);
        }
        catch (OperationCanceledException) when (watch.IsClosed)
        {
            throw new BrokenPipeException();
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            line?.Dispose();
            sink?.Complete();
            context.Info("stopped: " + ProgressText(Progress));
            return ExitCode.Interrupted;
        }
        catch (LogBrokerException) when (Progress.RecordsTotal > 0)
        {
            line?.Dispose();
            sink?.Flush();
            context.Info("not finished: " + ProgressText(Progress));
            throw;
        }

        line?.Dispose();
        sink?.Complete();
        WriteSummary(Progress, context.Host.Time.GetElapsedTime(begin));
        return Progress.HasGap || Progress.RecordsUndecoded > 0 ? ExitCode.Partial : ExitCode.Ok;
    }

    private static string Matches(long count) => $"{HumanSize.Count(count)} {(count == 1 ? "match" : "matches")}";

    private static string ProgressText(SearchProgress progress) =>
        $"{Matches(progress.Matches)} in {HumanSize.Count(progress.RecordsSearched)} "
        + $"of {HumanSize.Counted(progress.RecordsTotal, "record")}";

    private static bool IsCondition(string text)
    {
        try
        {
            return SearchCondition.Parse(text).Count > 0;
        }
        catch (SearchSyntaxException)
        {
            return false;
        }
    }

    private async Task WriteCountsAsync(LogBrokerClient client, TimeSpan interval, ProgressLine? line, CancellationToken ct)
    {
        IReadOnlyList<SearchCount> counts = [];
        await foreach (SearchCounts soFar in client.SearchCountsAsync(topic, query, interval, ct))
        {
            (counts, Progress) = soFar;
        }

        line?.Dispose();
        context.Output.List("counts", counts.Select(static c => new OutputRecord
        {
            { "start", TimestampText.Of(c.StartMs) },
            { "startMs", c.StartMs, null, false },
            { "count", c.Count },
        }));
        context.Host.Stdout.Flush();
    }

    /// <param name="client">The client.</param>
    /// <param name="sink">Gets the matches.</param>
    /// <param name="decode">Null without <c>--decode</c>.</param>
    /// <param name="sharedLine">The progress line if it shares a terminal with the matches, so must be cleared before each.</param>
    /// <param name="ct">Cancels the search.</param>
    private async Task WriteMatchesAsync(
        LogBrokerClient client, RecordSink sink, DecodeOption? decode, ProgressLine? sharedLine, CancellationToken ct)
    {
        await using IAsyncEnumerator<SearchEvent> events = client.SearchEventsAsync(topic, query, ct).GetAsyncEnumerator(ct);
        bool needsFlush = false;
        while (true)
        {
            ValueTask<bool> next = events.MoveNextAsync();
            if (needsFlush && !next.IsCompleted)
            {
                sharedLine?.Clear();
                sink.Flush();
                needsFlush = false;
            }

            if (!await next)
            {
                return;
            }

            Progress = events.Current.Progress;
            if (events.Current.Match is { } match)
            {
                ShownRecord record = decode is null ? ShownRecord.Of(match) : await decode.DecodeAsync(client, ShownRecord.Of(match), ct);
                sharedLine?.Clear();
                sink.Write(record);
                needsFlush = true;
            }
        }
    }

    private void WriteSummary(SearchProgress progress, TimeSpan elapsed)
    {
        if (progress.HasGap)
        {
            context.Error($"{HumanSize.Counted(progress.RecordsDeleted, "record")} had been deleted before they were searched", hint: null);
        }

        if (progress.DecodingProblem is { } problem)
        {
            context.Error(
                $"{HumanSize.Counted(progress.RecordsUndecoded, "record")} may match too, but the search needs a field that cannot be "
                + $"decoded; for example {OutputText.EscapeControlChars(problem)}",
                hint: "'logbroker consume --filter' shows such records with the matches; if their schema is missing, import it");
        }

        context.Info(
            $"{Matches(progress.Matches)} in {HumanSize.Counted(progress.RecordsSearched, "record")} "
            + $"({HumanSize.Bytes(progress.BytesSearched)}), {HumanSize.Duration(elapsed)}"
            + (progress.RecordsSkipped == 0 ? ""
                : $"; the index skipped {HumanSize.Counted(progress.RecordsSkipped, "record")} ({HumanSize.Bytes(progress.BytesSkipped)})")
            + (progress.IsLimitReached ? "; --count is reached, and there may be more" : ""));
        foreach (string note in $"{progress.ScanReason}\n{progress.NoMatchNote}".Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            context.Info("note: " + OutputText.EscapeControlChars(note));
        }

        if (progress.Matches == 0 && IsCondition(query.Text))
        {
            context.Info($"hint: this was searched as plain text; for a condition use --where {ShellCommandLine.Quoted(query.Text)}");
        }
    }
}
