using System.Diagnostics;

namespace LogBroker.Chaos;

/// <summary>
/// One process of logbrokerd or of a group member. Its output goes to a file, and the last lines are also kept in memory. Killed by pid
/// when disposed.
/// </summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    private const int LinesKept = 40;
    private static readonly TimeSpan EndTime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ProgramRun _process;
    private readonly StreamWriter _log;
    private readonly Action<string>? _onLine;
    private readonly Queue<string> _lines = [];
    private readonly TaskCompletionSource<string> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isLogClosed;

    private NodeProcess(ProcessStartInfo start, StreamWriter log, Action<string>? onLine)
    {
        _log = log;
        _onLine = onLine;

        // The lock holds back the first lines until the process id, which the log shows, is known.
        lock (_gate)
        {
            _process = ProgramRun.Start(start, keepsInputOpen: onLine is not null, onOutput: OnOutput, onError: Log);
        }

        _ = FailReadyOnExitAsync();
    }

    public int Id => _process.ProcessId;

    /// <summary>True while it is stopped by SIGSTOP.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>True if the test requested its exit. Any other exit is a failure.</summary>
    public bool IsEndExpected { get; set; }

    public bool HasEnded => _process.HasExited;

    /// <summary>True when each of its threads has stopped, or it has ended.</summary>
    public bool IsFullyStopped => HasEnded || Directory.GetDirectories($"/proc/{Id}/task").All(IsStopped);

    public int ExitCode => _process.ExitCode;

    /// <summary>Completes with the ready line.</summary>
    public Task<string> Ready => _ready.Task;

    public string LastLines
    {
        get
        {
            lock (_gate)
            {
                return string.Join('\n', _lines);
            }
        }
    }

    /// <summary>Starts a process.</summary>
    /// <param name="words">The program and its arguments.</param>
    /// <param name="environment">Extra environment variables.</param>
    /// <param name="logPath">Where its output goes.</param>
    /// <param name="onLine">Optional callback for each output line. If set, stdin stays open as long as the parent lives.</param>
    public static NodeProcess Start(
        string[] words, IReadOnlyDictionary<string, string> environment, string logPath, Action<string>? onLine = null)
    {
        var start = new ProcessStartInfo(words[0], words[1..]) { WorkingDirectory = Path.GetDirectoryName(logPath)! };
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        var log = new StreamWriter(new FileStream(logPath, FileMode.Append, FileAccess.Write, FileShare.ReadWrite)) { AutoFlush = true };
        return new NodeProcess(start, log, onLine);
    }

    public void Signal(int signal)
    {
        if (HasEnded)
        {
            return;
        }

        if (!Signals.Send(Id, signal))
        {
            throw new InvalidOperationException($"process {Id} did not get signal {signal}");
        }

        IsPaused = signal == Signals.Stop || (IsPaused && signal != Signals.Continue);
    }

    /// <summary>Sends SIGKILL, even to a paused process, and waits for the exit.</summary>
    public async Task KillAsync()
    {
        IsEndExpected = true;
        Signal(Signals.Kill);
        await WaitForEndAsync();
    }

    /// <summary>Sends SIGTERM and returns the exit code.</summary>
    public async Task<int> StopAsync()
    {
        IsEndExpected = true;
        Signal(Signals.Terminate);
        await WaitForEndAsync();
        return ExitCode;
    }

    public Task<int> WaitForEndAsync() => WaitForEndAsync(EndTime);

    public async Task<int> WaitForEndAsync(TimeSpan deadline)
    {
        using var timeout = new CancellationTokenSource(deadline);
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"process {Id} still runs after {deadline.TotalSeconds:0} s:\n{LastLines}");
        }

        return ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        IsEndExpected = true;
        if (!HasEnded)
        {
            _process.Kill();
            await WaitForEndAsync();
        }

        _process.Dispose();
        lock (_gate)
        {
            _isLogClosed = true;
            _log.Dispose();
        }
    }

    private static bool IsStopped(string thread)
    {
        try
        {
            string stat = File.ReadAllText(Path.Combine(thread, "stat"));
            return stat[stat.LastIndexOf(')') + 2] is 'T' or 'Z';
        }
        catch (IOException)
        {
            return true; // it has just ended
        }
    }

    private async Task FailReadyOnExitAsync()
    {
        await _process.WaitForExitAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ready.TrySetException(new InvalidOperationException($"logbrokerd ended:\n{LastLines}"));

        // Marks the exception as observed, because a group member has no ready line to wait for.
        _ = _ready.Task.Exception;
    }

    private void OnOutput(string? line)
    {
        Log(line);
        if (line is not null)
        {
            _onLine?.Invoke(line);
        }
    }

    private void Log(string? line)
    {
        if (line is null)
        {
            return;
        }

        lock (_gate)
        {
            if (!_isLogClosed)
            {
                _log.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} [{Id}] {line}");
            }

            _lines.Enqueue(line);
            if (_lines.Count > LinesKept)
            {
                _lines.Dequeue();
            }
        }

        if (ReadyLine.TryParse(line) is not null)
        {
            _ready.TrySetResult(line);
        }
    }
}
