namespace LogBroker.Queues;

/// <summary>
/// A binary heap of values. Unlike <see cref="PriorityQueue{TElement, TPriority}"/>, it stores no element beside each priority, and
/// shrinks as it empties; both count with a million entries.
/// </summary>
internal sealed class MinHeap<T>
    where T : struct, IComparable<T>
{
    private const int KeptCapacity = 4_096;

    private T[] _items = [];

    public int Count { get; private set; }

    public T Min => _items[0];

    public void Push(T item)
    {
        if (Count == _items.Length)
        {
            Array.Resize(ref _items, Math.Max(4, 2 * Count));
        }

        int at = Count++;
        for (; at > 0 && item.CompareTo(_items[(at - 1) / 2]) < 0; at = (at - 1) / 2)
        {
            _items[at] = _items[(at - 1) / 2];
        }

        _items[at] = item;
    }

    public T Pop()
    {
        T min = _items[0];
        T last = _items[--Count];
        int at = 0;
        for (int child = 1; child < Count; child = (2 * at) + 1)
        {
            if (child + 1 < Count && _items[child + 1].CompareTo(_items[child]) < 0)
            {
                child++;
            }

            if (last.CompareTo(_items[child]) <= 0)
            {
                break;
            }

            _items[at] = _items[child];
            at = child;
        }

        _items[at] = last;
        if (_items.Length > KeptCapacity && Count < _items.Length / 4)
        {
            Array.Resize(ref _items, _items.Length / 2);
        }

        return min;
    }

    /// <summary>Takes time in proportion to the size of the heap.</summary>
    public void Remove(T item)
    {
        int at = Array.IndexOf(_items, item, 0, Count);
        if (at < 0)
        {
            return;
        }

        for (; at > 0; at = (at - 1) / 2)
        {
            _items[at] = _items[(at - 1) / 2];
        }

        Pop();
    }

    public void Clear()
    {
        _items = [];
        Count = 0;
    }
}
