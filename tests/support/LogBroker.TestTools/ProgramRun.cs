using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace LogBroker.TestTools;

/// <summary>The exit code and the output of a program.</summary>
public sealed record ProgramResult(int ExitCode, string Output, string Error);

/// <summary>
/// Starts child processes for all tests. An instance is a running program whose output is collected line by line. Disposing it kills the
/// program and its children.
/// </summary>
public sealed class ProgramRun : IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan RunTime = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private readonly LineCollector _output = new();
    private readonly LineCollector _error = new();

    private ProgramRun(Process process, Action<string?>? onOutput, Action<string?>? onError)
    {
        _process = process;
        ProcessId = process.Id;
        Action<string?> output = onOutput ?? _output.Add;
        Action<string?> error = onError ?? _error.Add;
        process.OutputDataReceived += (_, line) => output(line.Data);
        process.ErrorDataReceived += (_, line) => error(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public int ProcessId { get; }

    public bool HasExited => _process.HasExited;

    public int ExitCode => _process.ExitCode;

    public IReadOnlyList<string> OutputLines => _output.Lines;

    public IReadOnlyList<string> ErrorLines => _error.Lines;

    /// <summary>Starts a program, by default in the temporary directory.</summary>
    public static ProgramRun Start(
        string program, string[] arguments, Dictionary<string, string>? environment = null, string? workingDirectory = null)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = workingDirectory ?? Path.GetTempPath() };
        foreach (var (name, value) in environment ?? [])
        {
            start.Environment[name] = value;
        }

        return Start(start);
    }

    /// <summary>Starts a program.</summary>
    /// <param name="start">The command, its directory and its environment. This method redirects the standard streams.</param>
    /// <param name="keepsInputOpen">True for a program that exits at the end of its input.</param>
    /// <param name="onOutput">Receives each line of stdout, and null at the end. The lines are then not collected.</param>
    /// <param name="onError">The same for stderr.</param>
    public static ProgramRun Start(
        ProcessStartInfo start, bool keepsInputOpen = false, Action<string?>? onOutput = null, Action<string?>? onError = null) =>
        new(Launch(start, keepsInputOpen), onOutput, onError);

    /// <summary>Runs a program for at most a minute. Returns its lines joined by line feeds, without a final one.</summary>
    public static async Task<ProgramResult> RunAsync(
        string program, string[] arguments, Dictionary<string, string>? environment = null, string? workingDirectory = null)
    {
        await using var run = Start(program, arguments, environment, workingDirectory);
        int code = await run.WaitForExitAsync(RunTime);
        return new ProgramResult(code, string.Join('\n', run.OutputLines), string.Join('\n', run.ErrorLines));
    }

    /// <summary>Runs a program and returns its output unchanged. Kills it and its children at the deadline, if there is one.</summary>
    public static async Task<ProgramResult> CaptureAsync(ProcessStartInfo start, TimeSpan? deadline = null)
    {
        using Process process = Launch(start, keepsInputOpen: false);
        using var timeout = new CancellationTokenSource(deadline ?? Timeout.InfiniteTimeSpan);
        try
        {
            Task<string> output = process.StandardOutput.ReadToEndAsync(timeout.Token);
            Task<string> error = process.StandardError.ReadToEndAsync(timeout.Token);
            await process.WaitForExitAsync(timeout.Token);
            return new ProgramResult(process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{start.FileName} {string.Join(' ', start.ArgumentList)} did not end within {deadline}");
        }
    }

    /// <summary>The blocking form of <see cref="CaptureAsync"/>, for constructors and synchronous tests.</summary>
    public static ProgramResult Capture(ProcessStartInfo start) => Task.Run(() => CaptureAsync(start)).GetAwaiter().GetResult();

    /// <summary>Waits until the program has exited and all its output has been read.</summary>
    public Task WaitForExitAsync(CancellationToken cancellation = default) => _process.WaitForExitAsync(cancellation);

    /// <summary>Waits until the program has exited and all its output has been read. Returns the exit code.</summary>
    public async Task<int> WaitForExitAsync(TimeSpan deadline)
    {
        using var timeout = new CancellationTokenSource(deadline);
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"{_process.StartInfo.FileName} still runs after {deadline}. {DescribeOutput()}");
        }

        return _process.ExitCode;
    }

    public Task<string> WaitForOutputAsync(Func<string, bool> matches, TimeSpan deadline) =>
        WaitForLineAsync(_output, matches, deadline);

    public Task<string> WaitForErrorAsync(Func<string, bool> matches, TimeSpan deadline) =>
        WaitForLineAsync(_error, matches, deadline);

    /// <summary>The first child of a process, or null. Always null on systems without /proc.</summary>
    public int? ChildOf(int processId)
    {
        string path = $"/proc/{processId}/task/{processId}/children";
        string[] children = File.Exists(path) ? File.ReadAllText(path).Split(' ', StringSplitOptions.RemoveEmptyEntries) : [];
        return children.Length == 0 ? null : int.Parse(children[0], CultureInfo.InvariantCulture);
    }

    /// <summary>Kills the program but not its children, and does not wait.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Formats stdout and the last lines of stderr for a failure message.</summary>
    public string DescribeOutput() =>
        $"Output: [{string.Join(" | ", OutputLines)}] Error: [{string.Join(" | ", ErrorLines.TakeLast(30))}]";

    public async ValueTask DisposeAsync()
    {
        if (!HasExited)
        {
            KillWithChildren();
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
    }

    public void Dispose()
    {
        if (!HasExited)
        {
            KillWithChildren();
            _process.WaitForExit();
        }

        _process.Dispose();
    }

    private static Process Launch(ProcessStartInfo start, bool keepsInputOpen)
    {
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;

        // On Windows the default is the console's code page.
        start.StandardOutputEncoding = new UTF8Encoding();
        start.StandardErrorEncoding = new UTF8Encoding();
        Process process = Process.Start(start) ?? throw new InvalidOperationException($"{start.FileName} did not start");
        if (!keepsInputOpen)
        {
            process.StandardInput.Close();
        }

        return process;
    }

    private void KillWithChildren()
    {
        try
        {
            _process.Kill(entireProcessTree: true);
        }
        catch (InvalidOperationException)
        {
            // It has just exited by itself.
        }
    }

    private async Task<string> WaitForLineAsync(LineCollector lines, Func<string, bool> matches, TimeSpan deadline)
    {
        try
        {
            return await lines.WaitForAsync(matches).WaitAsync(deadline)
                ?? throw new InvalidOperationException($"{_process.StartInfo.FileName} ended without the line. {DescribeOutput()}");
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"{_process.StartInfo.FileName} did not write the line within {deadline}. {DescribeOutput()}");
        }
    }

    private sealed class LineCollector
    {
        private readonly Lock _lock = new();
        private readonly List<string> _lines = [];
        private readonly List<(Func<string, bool> Matches, TaskCompletionSource<string?> Found)> _waiting = [];
        private bool _isEnded;

        public IReadOnlyList<string> Lines
        {
            get
            {
                lock (_lock)
                {
                    return [.. _lines];
                }
            }
        }

        public void Add(string? line)
        {
            lock (_lock)
            {
                _isEnded |= line is null;
                if (line is not null)
                {
                    _lines.Add(line);
                }

                foreach (var (matches, found) in _waiting)
                {
                    if (line is null || matches(line))
                    {
                        found.TrySetResult(line);
                    }
                }
            }
        }

        public Task<string?> WaitForAsync(Func<string, bool> matches)
        {
            lock (_lock)
            {
                if (_lines.FirstOrDefault(matches) is { } line)
                {
                    return Task.FromResult<string?>(line);
                }

                if (_isEnded)
                {
                    return Task.FromResult<string?>(null);
                }

                var found = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
                _waiting.Add((matches, found));
                return found.Task;
            }
        }
    }
}
