using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// One run of <c>queue work</c>: turns exit codes into settlements. A failure that is not the record's fault stops the run, and the
/// record is given back without a failed attempt.
/// </summary>
internal sealed class WorkRun(
    CommandContext context, WorkerQueue[] queues, JobProgram program, HandlerOptions options, CancellationToken ct) : IDisposable
{
    /// <summary>EX_DATAERR of sysexits.h: the input is wrong, so another attempt is useless.</summary>
    public const int RejectExitCode = 65;

    /// <summary>Ctrl-C reaches the program too, which may exit before this process has seen the signal.</summary>
    private static readonly TimeSpan SignalDelayMax = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(ct);

    /// <summary>Cancelled after the SDK has seen the stop. Only from then on does a cancelled call give its record back.</summary>
    private readonly TaskCompletionSource _givingBack = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Exception? _startFailure;
    private long _started;
    private long _ended;
    private long _failed;

    /// <summary>Stops after this many runs of the program.</summary>
    public long RunsMax { get; init; }

    /// <summary>True to pass the whole record as JSON instead of its value.</summary>
    public bool PassesJson { get; init; }

    /// <summary>Null without <c>--decode</c>.</summary>
    public RecordDecoder? Decoder { get; init; }

    public async Task<ExitCode> RunAsync(LogBrokerClient client)
    {
        await using var watch = new StdoutWatch(context.Host, _stop);
        using var stopWorker = new CancellationTokenSource();
        await using CancellationTokenRegistration onStop = _stop.Token.Register(() =>
        {
            stopWorker.Cancel();
            _givingBack.SetCanceled(stopWorker.Token);
        });
        try
        {
            HandlerOptions settling = options with { IsRetriable = e => e is not JobFailedException { IsRejection: true } };
            await client.HandleQueueAsync<byte[]?, byte[]?>(
                queues, (record, attempt) => HandleAsync(client, record, attempt), settling, cancellationToken: stopWorker.Token);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The worker has settled or given back all its records.
        }

        if (_startFailure is not null)
        {
            throw _startFailure;
        }

        long interrupted = Math.Min(_started, RunsMax) - _ended;
        context.ReportResult(
            new OutputRecord { { "succeeded", _ended - _failed }, { "failed", _failed }, { "interrupted", interrupted } },
            $"stopped: {HumanSize.Count(_ended - _failed)} succeeded, {HumanSize.Count(_failed)} failed"
            + (interrupted > 0 ? $", {HumanSize.Count(interrupted)} interrupted" : ""));
        return ct.IsCancellationRequested ? ExitCode.Interrupted : _failed > 0 ? ExitCode.Partial : ExitCode.Ok;
    }

    public void Dispose() => _stop.Dispose();

    private async Task HandleAsync(LogBrokerClient client, Record<byte[]?, byte[]?> record, CancellationToken attempt)
    {
        if (Interlocked.Increment(ref _started) > RunsMax)
        {
            await _givingBack.Task;
        }

        JobFailedException? failure = await RunProgramAsync(client, record, attempt);
        if (failure is not null)
        {
            Interlocked.Increment(ref _failed);
            context.Info($"{record.Topic}/{record.Partition} offset {record.Offset}, attempt {record.Attempt}: {failure.Outcome}");
        }

        if (Interlocked.Increment(ref _ended) == RunsMax)
        {
            await _stop.CancelAsync();
        }

        if (failure is not null)
        {
            throw failure;
        }
    }

    /// <summary>Returns null on success.</summary>
    /// <exception cref="OperationCanceledException">The run is stopping, and the record is to be given back.</exception>
    private async Task<JobFailedException?> RunProgramAsync(
        LogBrokerClient client, Record<byte[]?, byte[]?> record, CancellationToken attempt)
    {
        long start = context.Host.Time.GetTimestamp();
        (int Code, string Errors) exit = (-1, "");
        try
        {
            await using CancellationTokenRegistration notice = ct.Register(() => context.Info(
                $"stopping: the command for offset {record.Offset} has {HumanSize.Duration(options.DrainTimeout)} to finish"));
            ShownRecord job = Decoder is null ? JobInput.Of(record) : await Decoder.DecodeAsync(client, JobInput.Of(record), attempt);
            if (job.ValueDecoding?.Failure is { } reason)
            {
                return new JobFailedException($"the value cannot be decoded: {OutputText.EscapeControlChars(reason)}", errorTail: "");
            }

            ReadOnlyMemory<byte> input = PassesJson ? JobInput.JsonLine(job) : job.Value.GetValueOrDefault();
            exit = await program.RunAsync(input, JobInput.Variables(record.Queue!, job, record.Attempt), attempt);
        }
        catch (Exception e) when (e is CliException or LogBrokerException)
        {
            _startFailure = e;
        }
        catch (OperationCanceledException) when (attempt.IsCancellationRequested)
        {
            // The attempt ended while the schema was fetched.
        }

        if (exit.Code is 0 or RejectExitCode)
        {
            return exit.Code == 0 ? null : new JobFailedException($"rejected by exit code {exit.Code}", exit.Errors) { IsRejection = true };
        }

        if (_startFailure is not null || context.Host.IsStdoutClosed())
        {
            await _stop.CancelAsync();
        }

        string outcome = attempt.IsCancellationRequested
            ? $"killed after {HumanSize.Duration(context.Host.Time.GetElapsedTime(start))}, by --attempt-timeout or a lost lock"
            : $"failed with exit code {exit.Code}";
        await Task.Delay(SignalDelayMax, context.Host.Time, CancellationToken.None);
        if (_stop.IsCancellationRequested)
        {
            await _givingBack.Task;
        }

        return new JobFailedException(outcome, exit.Errors);
    }
}
