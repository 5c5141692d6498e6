using System.Collections.Concurrent;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>The low-priority compaction thread, started lazily, so that partition loops do no compaction I/O. Thread-safe.</summary>
internal sealed class CleanerThread(IFatalFailure fatal) : IDisposable
{
    private readonly BlockingCollection<Action> _work = [];
    private readonly Lock _lock = new();
    private Thread? _thread;

    /// <summary>Queues an action for the thread; returns false after disposal.</summary>
    public bool TryRun(Action work)
    {
        lock (_lock)
        {
            if (_work.IsAddingCompleted)
            {
                return false;
            }

            if (_thread is null)
            {
                _thread = new Thread(Serve) { IsBackground = true, Name = "cleaner", Priority = ThreadPriority.Lowest };
                _thread.Start();
            }

            _work.Add(work);
            return true;
        }
    }

    /// <summary>Finishes the queued work, then stops the thread.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _work.CompleteAdding();
        }

        _thread?.Join();
    }

    private void Serve()
    {
        HostSystem.LowerThreadPriority();
        DiskPacer.PaceReadsOfThisThread();
        try
        {
            foreach (Action work in _work.GetConsumingEnumerable())
            {
                work();
            }
        }
        catch (Exception e)
        {
            fatal.Fail("cleaner thread", e);
        }
    }
}
