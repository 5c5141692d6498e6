using System.Runtime.InteropServices;
using LogBroker.Storage;

namespace LogBroker.Server.Process;

/// <summary>
/// SIGTERM, SIGINT (Ctrl-C), SIGQUIT and SIGHUP (a closed terminal; ignored under nohup) request a shutdown. A second signal exits
/// immediately without cleanup, because acknowledged records are already on disk. Thread-safe.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _requested = new();
    private readonly List<PosixSignalRegistration> _registrations = [];
    private int _count;

    public StopSignals()
    {
        foreach (var signal in (PosixSignal[])[PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGQUIT, PosixSignal.SIGHUP])
        {
            _registrations.Add(PosixSignalRegistration.Create(signal, OnSignal));
        }
    }

    /// <summary>Fires at the first signal.</summary>
    public CancellationToken Requested => _requested.Token;

    /// <summary>The first signal's name.</summary>
    public string Name { get; private set; } = "";

    public void Dispose()
    {
        foreach (var registration in _registrations)
        {
            registration.Dispose();
        }

        _requested.Dispose();
    }

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        int number = context.Signal switch
        {
            PosixSignal.SIGTERM => 15,
            PosixSignal.SIGQUIT => 3,
            PosixSignal.SIGHUP => 1,
            _ => 2,
        };
        if (Interlocked.Increment(ref _count) > 1)
        {
            HostSystem.ExitNow(128 + number);
        }

        Name = context.Signal.ToString();
        _requested.Cancel();
    }
}
