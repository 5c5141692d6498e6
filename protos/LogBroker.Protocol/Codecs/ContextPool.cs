using System.Collections.Concurrent;

namespace LogBroker.Protocol;

/// <summary>Pools codec contexts, which are costly to create; at most one per core. Thread-safe.</summary>
internal sealed class ContextPool<T>(Func<T> make)
    where T : class, IDisposable
{
    private readonly ConcurrentQueue<T> _free = new();

    public T Rent() => _free.TryDequeue(out T? free) ? free : make();

    /// <summary>Returns a context to the pool, even after a failure.</summary>
    public void Return(T context)
    {
        if (_free.Count < Environment.ProcessorCount)
        {
            _free.Enqueue(context);
        }
        else
        {
            context.Dispose();
        }
    }
}
