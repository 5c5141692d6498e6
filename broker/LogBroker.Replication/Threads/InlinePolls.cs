using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Lets a caller poll an idle replica (do its pending work) inline, on its own thread. For one small batch, switching to the loop and back
/// costs more than the append. A poll may block on the disk, so only one inline poll runs at a time and the other pool threads keep serving
/// heartbeats. An exception from a partition terminates the process, as on a loop. Thread-safe.
/// </summary>
internal sealed class InlinePolls(IFatalFailure fatal) : IWorker
{
    private readonly Lock _gate = new();

    /// <summary>With one core the thread pool starts with one thread, which must not block on the disk.</summary>
    private bool _isClosed = Environment.ProcessorCount == 1;

    /// <summary>Incremented when an inline poll starts and when it ends.</summary>
    private long _steps;

    public bool HasWork => long.IsOddInteger(StepsDone);

    public long StepsDone => Volatile.Read(ref _steps);

    /// <summary>Polls a replica that was taken from its loop's queue. False if another inline poll runs; the loop must poll it.</summary>
    public bool TryPoll(ReplicaScheduler replica)
    {
        if (!_gate.TryEnter())
        {
            return false;
        }

        Volatile.Write(ref _steps, _steps + 1);
        Wakeups.Defer();
        try
        {
            if (_isClosed)
            {
                return false;
            }

            replica.PollScheduled();
            return true;
        }
        catch (Exception e)
        {
            fatal.Fail("poll of a partition", e);
            return true;
        }
        finally
        {
            Volatile.Write(ref _steps, _steps + 1);
            _gate.Exit();
            Wakeups.Deliver(mayBlock: false);
        }
    }

    /// <summary>Waits for the running inline poll and rejects further ones.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }
    }
}
