using System.Collections.Concurrent;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Threads for reads that block on the disk, to keep them off the request threads. Started lazily. Thread-safe.</summary>
public sealed class ColdReads(string name = "cold-reads") : IDisposable
{
    private const int Threads = 4;

    private readonly BlockingCollection<Action> _work = [];
    private readonly Lock _lock = new();
    private Thread[] _threads = [];

    /// <summary>Runs a read on one of the threads, or on the caller's thread after disposal.</summary>
    public Task<T> Run<T>(Func<T> read)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        void Work()
        {
            try
            {
                done.SetResult(read());
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        }

        if (!TryAdd(Work))
        {
            Work();
        }

        return done.Task;
    }

    /// <inheritdoc cref="Run{T}"/>
    public Task Run(Action read) => Run(() =>
    {
        read();
        return true;
    });

    /// <summary>Finishes the queued reads, then stops the threads.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _work.CompleteAdding();
        }

        foreach (Thread thread in _threads)
        {
            thread.Join();
        }
    }

    private bool TryAdd(Action work)
    {
        lock (_lock)
        {
            if (_work.IsAddingCompleted)
            {
                return false;
            }

            if (_threads.Length == 0)
            {
                _threads = [.. Enumerable.Range(1, Threads).Select(ThreadOf)];
                foreach (Thread thread in _threads)
                {
                    thread.Start();
                }
            }

            _work.Add(work);
            return true;
        }
    }

    private Thread ThreadOf(int number) => new(Serve) { IsBackground = true, Name = $"{name}-{number}" };

    private void Serve()
    {
        DiskPacer.PaceReadsOfThisThread();
        foreach (Action work in _work.GetConsumingEnumerable())
        {
            work();
        }
    }
}
