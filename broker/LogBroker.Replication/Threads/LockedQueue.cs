using System.Diagnostics.CodeAnalysis;

namespace LogBroker.Replication;

/// <summary>
/// A queue that any thread fills and one thread empties. Each replica has several, so an idle one must be small: an empty
/// <see cref="System.Collections.Concurrent.ConcurrentQueue{T}"/> takes more than a kilobyte.
/// </summary>
internal sealed class LockedQueue<T>
{
    private readonly Queue<T> _items = new();
    private volatile int _count;

    public int Count => _count;

    public void Enqueue(T item)
    {
        lock (_items)
        {
            _items.Enqueue(item);
            _count = _items.Count;
        }
    }

    public bool TryDequeue([MaybeNullWhen(false)] out T item)
    {
        if (_count == 0)
        {
            item = default;
            return false;
        }

        lock (_items)
        {
            item = _items.Dequeue();
            _count = _items.Count;
            return true;
        }
    }
}
