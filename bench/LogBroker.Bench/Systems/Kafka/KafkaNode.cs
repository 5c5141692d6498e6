using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>How a node is started, each time on the same data.</summary>
/// <param name="File">Its program.</param>
/// <param name="Arguments">The arguments.</param>
/// <param name="Environment">Variables that it needs.</param>
internal sealed record NodeProgram(string File, IReadOnlyList<string> Arguments, IReadOnlyDictionary<string, string> Environment);

/// <summary>One node that speaks Kafka's protocol: its process, which can be ended and started again.</summary>
/// <param name="program">How it is started.</param>
/// <param name="port">Where it serves Kafka's clients.</param>
/// <param name="processes">Starts it.</param>
internal sealed class KafkaNode(NodeProgram program, int port, IProcessStarter processes) : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan StopLimit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private IRunningProcess? _process;

    public string Address => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");

    public bool IsRunning => _process is { HasExited: false };

    public int ProcessId => _process?.Id ?? throw new BenchException($"{Address} is not running");

    /// <summary>Starts it, and returns the time until its metadata satisfies <paramref name="isReady"/>.</summary>
    /// <exception cref="BenchException">It did not.</exception>
    public async Task<TimeSpan> StartAsync(Func<KafkaMetadata, Task<bool>> isReady, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        IRunningProcess process = processes.Start(program.File, program.Arguments, program.Environment);
        _process = process;
        while (!await IsReadyAsync(isReady, cancellationToken))
        {
            if (process.HasExited || clock.Elapsed > StartLimit)
            {
                throw new BenchException($"{program.File} did not start: {process.OutputTail}");
            }

            await Task.Delay(PollInterval, cancellationToken);
        }

        return clock.Elapsed;
    }

    /// <exception cref="BenchException">It does not end.</exception>
    public async Task EndAsync(bool isKilled, CancellationToken cancellationToken)
    {
        IRunningProcess process = _process ?? throw new BenchException($"{Address} is not running");
        string processId = process.Id.ToString(CultureInfo.InvariantCulture);
        // Not StopAsync: that ends with SIGKILL after ten seconds, and an orderly stop with much data unflushed may take longer.
        await processes.RunAsync("kill", [isKilled ? "-KILL" : "-TERM", processId], cancellationToken: cancellationToken);
        var clock = Stopwatch.StartNew();
        while (!process.HasExited)
        {
            if (clock.Elapsed > StopLimit)
            {
                throw new BenchException($"{program.File} did not stop within {StopLimit.TotalSeconds:0} s: {process.OutputTail}");
            }

            await Task.Delay(PollInterval, cancellationToken);
        }

        _process = null;
        await process.DisposeAsync();
    }

    /// <summary>All topics as this node knows them.</summary>
    /// <exception cref="SocketException">Nothing listens.</exception>
    /// <exception cref="IOException">It closed the connection.</exception>
    public Task<KafkaMetadata> MetadataAsync(CancellationToken cancellationToken) =>
        KafkaRequests.MetadataAsync(Address, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        if (_process is { } process)
        {
            _process = null;
            await process.StopAsync();
            await process.DisposeAsync();
        }
    }

    private async Task<bool> IsReadyAsync(Func<KafkaMetadata, Task<bool>> isReady, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(AskLimit);
        try
        {
            return await isReady(await MetadataAsync(limit.Token));
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return false;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
