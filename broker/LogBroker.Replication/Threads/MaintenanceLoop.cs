using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// A thread for the actions of replicas that may wait for the disk. It runs each in a poll of its replica, which the other loops go on
/// polling until then. An exception terminates the process, as on those. Thread-safe.
/// </summary>
internal sealed class MaintenanceLoop(string name, IFatalFailure fatal) : IWorker, IDisposable
{
    private readonly DedicatedThread _thread = new(name);
    private volatile bool _isStopping;
    private long _posted;
    private long _done;

    public bool HasWork => StepsDone < Volatile.Read(ref _posted);

    public long StepsDone => Volatile.Read(ref _done);

    public void Post(ReplicaScheduler replica, Action action)
    {
        Interlocked.Increment(ref _posted);
        _ = _thread.TryRun(() => Run(replica, action));
    }

    /// <summary>Stops the thread without running the actions that still wait.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _thread.Dispose();
    }

    private void Run(ReplicaScheduler replica, Action action)
    {
        if (_isStopping)
        {
            return;
        }

        try
        {
            replica.PollWith(action);
            Interlocked.Increment(ref _done);
        }
        catch (Exception e)
        {
            _isStopping = true;
            fatal.Fail($"{name} loop", e);
        }
    }
}
