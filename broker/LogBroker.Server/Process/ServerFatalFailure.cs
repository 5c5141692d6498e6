using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Process;

/// <summary>
/// Writes one line to standard error and exits, without any clean-up that could write or acknowledge. After a disk failure during startup
/// it waits first: the disk was probably bad at the last stop too, and a supervisor that restarts immediately would loop. Thread-safe.
/// </summary>
internal sealed class ServerFatalFailure(TimeSpan backoff, CancellationToken stopRequested, ILogger logger) : IFatalFailure
{
    // Never released. Later failures may only be effects of the first one, which therefore decides the line and the exit code.
    private readonly Lock _firstFailure = new();
    private volatile bool _isStarted;

    /// <summary>Returns the exit code and the last line. Only a failed disk operation blames the disk.</summary>
    public static (int Code, string Line) Describe(string what, Exception cause)
    {
        const string Promise = "Nothing was acknowledged after this.";
        for (Exception? inner = cause; inner is not null; inner = inner.InnerException)
        {
            if (inner is DiskException)
            {
                string advice = "An immediate restart will not help: check the disk first.";
                return (ServerExit.DiskFailed, $"LogBroker stopped: {what}: {inner.Message}. {Promise} {advice}".ReplaceLineEndings(" "));
            }
        }

        string line = $"LogBroker stopped: {what}: internal error. {Promise} Start the broker again, and report this line: {cause}";
        return (ServerExit.Failed, line.ReplaceLineEndings(" "));
    }

    /// <summary>Marks startup as complete: later failures exit immediately.</summary>
    public void OnStartupComplete() => _isStarted = true;

    public void Fail(string what, Exception cause)
    {
        _firstFailure.Enter();
        (int code, string line) = Describe(what, cause);
        if (code == ServerExit.DiskFailed && !_isStarted && backoff > TimeSpan.Zero)
        {
            ServerLog.BackingOff(logger, backoff.TotalSeconds);
            stopRequested.WaitHandle.WaitOne(backoff);
        }

        Console.Error.WriteLine(line);
        Console.Error.Flush();
        HostSystem.ExitNow(code);
    }
}
