using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Process;

/// <summary>
/// Exits the process when a write or fsync fails. During startup it waits first: the disk was probably bad at the last stop too, and a
/// supervisor that restarts immediately would loop. Thread-safe.
/// </summary>
internal sealed class ServerFatalFailure(TimeSpan backoff, CancellationToken stopRequested, ILogger logger) : IFatalFailure
{
    private readonly ProcessExit _exit = new();
    private volatile bool _isStarted;

    /// <summary>Marks startup as complete: later failures exit immediately.</summary>
    public void OnStartupComplete() => _isStarted = true;

    public void Fail(string what, Exception cause)
    {
        if (!_isStarted && backoff > TimeSpan.Zero)
        {
            ServerLog.BackingOff(logger, backoff.TotalSeconds);
            stopRequested.WaitHandle.WaitOne(backoff);
        }

        _exit.Fail(what, cause);
    }
}
