using LogBroker.Hosting;
using LogBroker.Server.Process;
using LogBroker.Server.Stopping;

namespace LogBroker.Server;

/// <summary>
/// Reports startup progress to probes and systemd. Extends systemd's timeout immediately and every few seconds until <see cref="Ready"/>,
/// because recovery may outlast any unit timeout, and one large partition may go long without a report. Thread-safe.
/// </summary>
/// <remarks>Uses a dedicated thread, because recovery may keep the thread pool busy.</remarks>
internal sealed class StartProgress : IProgress<RecoveryProgress>, IDisposable
{
    private static readonly TimeSpan ExtendInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Extension = TimeSpan.FromSeconds(60);

    private readonly NodeHealth _health;
    private readonly TimeSpan _interval;
    private readonly ManualResetEventSlim _finished = new();
    private readonly Thread? _extender;
    private volatile string _status = "starting";

    /// <summary>Starts extending the timeout, if systemd started the process.</summary>
    public StartProgress(NodeHealth health, TimeSpan? interval = null)
    {
        _health = health;
        _interval = interval ?? ExtendInterval;
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable(SystemdNotify.SocketVariable)))
        {
            return;
        }

        _extender = new Thread(ExtendLoop) { IsBackground = true, Name = "systemd" };
        _extender.Start();
    }

    public void Report(RecoveryProgress value)
    {
        // Reports of several threads may overtake each other.
        int percent = Math.Max(value.Percent, _health.RecoveredPercent);
        _health.RecoveredPercent = percent;
        _status = $"recovering, {percent} % of the log: {value.PartitionsOpened} of {value.Partitions} partitions are done";
    }

    /// <summary>Reports that startup is complete, and stops extending the timeout.</summary>
    public void Ready(string status)
    {
        End();
        SystemdNotify.Ready(status);
    }

    public void Dispose() => End();

    private void End()
    {
        _finished.Set();
        _extender?.Join();
    }

    private void ExtendLoop()
    {
        do
        {
            SystemdNotify.ExtendTimeout(Extension, _status);
        }
        while (!_finished.Wait(_interval));
    }
}
