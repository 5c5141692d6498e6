namespace LogBroker.Storage;

/// <summary>
/// The mapping of one segment, with a reference count. It starts with two references: the cache's, and that of the reader that needed it.
/// The last release unmaps it. Thread-safe.
/// </summary>
internal sealed class SegmentMapping(MappingCache cache, Segment segment, IDiskMapping pages, long createdAt)
{
    private int _references = 2;

    public Segment Segment => segment;

    public IDiskMapping Pages => pages;

    /// <summary>When it was created, as a <see cref="TimeProvider"/> timestamp.</summary>
    public long CreatedAt => createdAt;

    /// <summary>Its entry in the cache's list, guarded by the cache's lock.</summary>
    public LinkedListNode<SegmentMapping>? Node { get; set; }

    /// <summary>Takes a reference. Returns false when the last one is gone already.</summary>
    public bool TryAcquire()
    {
        for (int seen = Volatile.Read(ref _references); seen > 0; seen = Volatile.Read(ref _references))
        {
            if (Interlocked.CompareExchange(ref _references, seen + 1, seen) == seen)
            {
                return true;
            }
        }

        return false;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            cache.OnLastRelease(this);
        }
    }

    /// <summary>Takes the cache's reference away if it is the only one. The cache must then unmap it.</summary>
    public bool TryEvict() => Interlocked.CompareExchange(ref _references, 0, 1) == 1;
}
