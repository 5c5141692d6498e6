using LogBroker.Cluster;

namespace LogBroker.Server.Stopping;

/// <summary>
/// The preStop hooks that wait for this broker now. While there is one, the node reports to its peers that it waits to stop. A release ends
/// only those hooks, so a mistaken one cannot weaken a later stop. Thread-safe.
/// </summary>
internal sealed class PreStopWaits
{
    /// <summary>The hook's request, whose response comes with the release.</summary>
    public const string WaitRequest = "await-release";

    public const string ReleaseRequest = "release";

    /// <summary>The hook's request for <see cref="AreAllPeersWaiting"/>.</summary>
    public const string PeersWaitingRequest = "peers-waiting";

    private readonly Lock _gate = new();
    private readonly HashSet<TaskCompletionSource> _waits = [];
    private volatile Broker? _broker;

    /// <summary>True when every node that this one reaches waits to stop too.</summary>
    public bool AreAllPeersWaiting => _broker is { AreAllPeersWaitingToStop: true };

    /// <summary>Called once the broker is open. A hook may have begun to wait before that.</summary>
    public void Attach(Broker broker)
    {
        lock (_gate)
        {
            _broker = broker;
            ReportWaiting();
        }
    }

    /// <summary>Waits for a release. Returns false if the hook ends first.</summary>
    public async Task<bool> WaitAsync(Task disconnected)
    {
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _waits.Add(released);
            ReportWaiting();
        }

        await Task.WhenAny(released.Task, disconnected);
        lock (_gate)
        {
            bool isReleased = !_waits.Remove(released);
            ReportWaiting();
            return isReleased;
        }
    }

    /// <summary>Ends all waits. Returns false if there is none.</summary>
    public bool TryRelease()
    {
        lock (_gate)
        {
            bool hadWaits = _waits.Count > 0;
            foreach (TaskCompletionSource wait in _waits)
            {
                wait.SetResult();
            }

            _waits.Clear();
            return hadWaits;
        }
    }

    private void ReportWaiting() => _broker?.SetWaitingToStop(_waits.Count > 0);
}
