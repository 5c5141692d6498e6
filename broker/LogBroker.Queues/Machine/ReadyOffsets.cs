namespace LogBroker.Queues;

/// <summary>A priority queue of offsets, lowest first. Most arrive in ascending order, and those skip the heap.</summary>
internal sealed class ReadyOffsets
{
    private const int KeptCapacity = 65_536;

    private readonly Queue<long> _ascending = new();
    private readonly MinHeap<long> _others = new();
    private long _last;

    public int Count => _ascending.Count + _others.Count;

    public long Min => IsMinInHeap ? _others.Min : _ascending.Peek();

    private bool IsMinInHeap => _others.Count > 0 && (_ascending.Count == 0 || _others.Min < _ascending.Peek());

    public void Push(long offset)
    {
        if (_ascending.Count > 0 && offset < _last)
        {
            _others.Push(offset);
            return;
        }

        _ascending.Enqueue(offset);
        _last = offset;
    }

    public void Pop()
    {
        if (IsMinInHeap)
        {
            _others.Pop();
            return;
        }

        _ascending.Dequeue();
        if (_ascending.Capacity > KeptCapacity && _ascending.Count < _ascending.Capacity / 4)
        {
            _ascending.TrimExcess();
        }
    }

    public void Clear()
    {
        _ascending.Clear();
        _others.Clear();
    }
}
