using System.Buffers;
using System.Runtime.CompilerServices;

namespace LogBroker.Export.Columns;

/// <summary>A list in a pooled array. Disposing of it returns the array.</summary>
internal sealed class PooledList<T> : IDisposable
    where T : unmanaged
{
    private const int CapacityMin = 16;

    /// <summary>Not the shared pool, which keeps arrays with each thread, and so would lose them with each file.</summary>
    private static readonly ArrayPool<T> Pool = ArrayPool<T>.Create(maxArrayLength: 32 * 1024 * 1024, maxArraysPerBucket: 64);

    private T[] _items = [];

    public int Count { get; private set; }

    public Span<T> Items => _items.AsSpan(0, Count);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(T item)
    {
        if (Count == _items.Length)
        {
            Grow(1);
        }

        _items[Count++] = item;
    }

    public void Add(ReadOnlySpan<T> items)
    {
        if (_items.Length - Count < items.Length)
        {
            Grow(items.Length);
        }

        items.CopyTo(_items.AsSpan(Count));
        Count += items.Length;
    }

    public void Dispose()
    {
        Replace([]);
        Count = 0;
    }

    private void Grow(int more)
    {
        T[] larger = Pool.Rent(Math.Max(Math.Max(CapacityMin, 2 * Count), Count + more));
        Items.CopyTo(larger);
        Replace(larger);
    }

    private void Replace(T[] items)
    {
        Pool.Return(_items);
        _items = items;
    }
}
