namespace LogBroker.Server.Stopping;

/// <summary>
/// The preStop hooks that wait for this broker now. A release ends only those, so a mistaken one cannot weaken a later stop. Thread-safe.
/// </summary>
internal sealed class PreStopWaits
{
    /// <summary>The hook's request, whose response comes with the release.</summary>
    public const string WaitRequest = "await-release";

    public const string ReleaseRequest = "release";

    private readonly Lock _gate = new();
    private readonly HashSet<TaskCompletionSource> _waits = [];

    /// <summary>Waits for a release. Returns false if the hook ends first.</summary>
    public async Task<bool> WaitAsync(Task disconnected)
    {
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _waits.Add(released);
        }

        await Task.WhenAny(released.Task, disconnected);
        lock (_gate)
        {
            return !_waits.Remove(released);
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
}
