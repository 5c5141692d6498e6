using LogBroker.Client;
using LogBroker.Load;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// The clients of <c>perf</c>, and its two phases. Both use the same connections. The warm-up is acknowledged and read before the
/// measurement starts, so that its backlog is not measured.
/// </summary>
internal sealed class PerfRun : IAsyncDisposable
{
    /// <summary>A quarter of the SDK's default, because each phase must wait for a full buffer to drain.</summary>
    private const long BufferBytes = 16 * 1024 * 1024;

    /// <summary>Lets the SDK's own timeout come first, because its error names the cause.</summary>
    private static readonly TimeSpan TimeoutMargin = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(1);

    private readonly CommandContext _context;
    private readonly PerfSettings _settings;
    private readonly TimeSpan _timeout;
    private readonly LoadPlan _plan;
    private readonly List<LogBrokerClient> _clients = [];
    private readonly List<Producer> _producers = [];
    private TailReaders? _readers;
    private long _recordsWritten;

    public PerfRun(CommandContext context, PerfSettings settings, string topic)
    {
        _context = context;
        _settings = settings;
        _timeout = context.Timeout > TimeoutMax ? TimeoutMax : context.Timeout ?? TimeSpan.FromSeconds(30);
        _plan = new LoadPlan(topic, settings.Partitions, settings.RecordBytes, context.CreateRetryingClient)
        {
            Readers = settings.Readers,
            ProducerOptions = new ProducerOptions { BufferBytes = BufferBytes, DeliveryTimeout = _timeout },
            ReadTimeout = _timeout,
        };
    }

    /// <summary>Runs both phases. Cancelled during the measurement, it returns the figures so far.</summary>
    public async Task<PerfResult> RunAsync(CancellationToken ct)
    {
        await ConnectAsync(ct);
        long recordsMax = _settings.BytesMax / _settings.RecordBytes;
        long warmupRecordsMax = recordsMax / 3;
        if (_settings.Warmup > TimeSpan.Zero && warmupRecordsMax > 0)
        {
            await RunPhaseAsync("warming up", new PerfPhase(_plan, _settings, _settings.Warmup, warmupRecordsMax), ct);
        }

        var phase = new PerfPhase(_plan, _settings, _settings.Duration, recordsMax - _recordsWritten);
        try
        {
            await RunPhaseAsync("measuring", phase, ct);
            return new PerfResult(phase, phase.HasReachedSize ? PerfStop.Size : PerfStop.Duration);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested && phase.Records > 0)
        {
            return new PerfResult(phase, PerfStop.Interrupt);
        }
    }

    /// <summary>Drops the records that are still in flight: their topic is about to be deleted.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_producers.Select(producer => producer.CloseAsync(new CancellationToken(canceled: true))));
        if (_readers is not null)
        {
            await _readers.DisposeAsync();
        }

        foreach (LogBrokerClient client in _clients)
        {
            await client.DisposeAsync();
        }
    }

    private async Task ConnectAsync(CancellationToken ct)
    {
        for (int i = 0; i < _settings.Producers; i++)
        {
            LogBrokerClient client = _plan.Connect();
            _clients.Add(client);
            _producers.Add(client.CreateProducer(_plan.ProducerOptions));
        }

        if (_settings.Readers == 0)
        {
            return;
        }

        try
        {
            _readers = await TailReaders.StartAsync(_plan, Position.Start, ct, _timeout);
        }
        catch (TimeoutException)
        {
            throw TimedOut($"the readers did not reach every partition within {HumanSize.Duration(_timeout)}");
        }
    }

    private async Task RunPhaseAsync(string name, PerfPhase phase, CancellationToken ct)
    {
        using ProgressLine? progress = ProgressLine.Start(_context, () => (phase.Share, PerfReport.Progress(name, phase, _settings)));
        _readers?.Observe(phase.Span, phase.EndToEnd);

        // A quota restarts the SDK's timeout, so that alone would not end the run.
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(phase.Duration + _timeout + TimeoutMargin);
        try
        {
            await phase.WriteAsync(_producers, limit.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw TimedOut($"some records were not acknowledged within {HumanSize.Duration(_timeout)} of the end");
        }

        _recordsWritten += phase.Records;
        if (_readers is not null && await _readers.WaitForAsync(_recordsWritten, ct) is { } missing)
        {
            throw TimedOut(missing);
        }
    }

    private static CliException TimedOut(string message) =>
        new(ExitCode.Timeout, message, "see logbroker cluster health and logbroker quota list; set a lower --rate, or a longer --timeout");
}
