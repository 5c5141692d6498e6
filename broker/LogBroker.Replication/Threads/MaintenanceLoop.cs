using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// A thread for the actions of replicas that may wait for the disk. It runs each in a poll of its replica, which the other loops go on
/// polling until then. An exception terminates the process, as on those. Thread-safe.
/// </summary>
internal sealed class MaintenanceLoop : IWorker, IDisposable
{
    private readonly IFatalFailure _fatal;
    private readonly Thread _thread;
    private readonly WakeSignal _wake = new();
    private readonly LockedQueue<(ReplicaScheduler Replica, Action Action)> _queue = new();
    private volatile bool _isStopping;
    private long _posted;
    private long _done;

    public MaintenanceLoop(string name, IFatalFailure fatal)
    {
        _fatal = fatal;
        _thread = new Thread(Run) { IsBackground = true, Name = name };
        _thread.Start();
    }

    public bool HasWork => StepsDone < Volatile.Read(ref _posted);

    public long StepsDone => Volatile.Read(ref _done);

    public void Post(ReplicaScheduler replica, Action action)
    {
        Interlocked.Increment(ref _posted);
        _queue.Enqueue((replica, action));
        _wake.Set();
    }

    /// <summary>Stops the thread without running the actions that still wait.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _wake.Set();
        _thread.Join();
    }

    private void Run()
    {
        try
        {
            while (!_isStopping)
            {
                if (_queue.TryDequeue(out (ReplicaScheduler Replica, Action Action) next))
                {
                    next.Replica.PollWith(next.Action);
                    Volatile.Write(ref _done, _done + 1);
                }
                else
                {
                    _wake.Wait();
                }
            }
        }
        catch (Exception e)
        {
            _fatal.Fail($"{Thread.CurrentThread.Name} loop", e);
        }
    }
}
