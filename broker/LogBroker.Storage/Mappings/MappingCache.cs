namespace LogBroker.Storage;

/// <summary>
/// The mapped segments of all logs of a data directory. A segment is mapped when it is read. At the limit, the oldest mapping that is not
/// in use is evicted; if all are in use, the read is copied. No read waits or fails for lack of a mapping. Thread-safe: a hit takes no
/// lock, and no system call is made under the lock.
/// </summary>
public sealed class MappingCache
{
    /// <summary>The limit, unless the owner of the logs sets one.</summary>
    public const int CountMaxDefault = 1024;

    /// <summary>
    /// The age at which a mapping expires, even one that is read all the time. Only munmap frees page tables, which otherwise grow by
    /// 2 MiB with each GiB that was ever read.
    /// </summary>
    public static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(30);

    private readonly LogEnvironment _env;
    private readonly Lock _gate = new();
    private readonly LinkedList<SegmentMapping> _oldestFirst = [];

    // Changed under _gate. The count includes mappings that are being made, and those that only readers still hold.
    private volatile int _count;
    private volatile int _countMax;

    private int _hasLoggedExhaustion;

    internal MappingCache(LogEnvironment env, int countMax)
    {
        _env = env;
        _countMax = countMax;
    }

    /// <summary>The number of mappings.</summary>
    public int Count => _count;

    private SegmentMapping? Oldest
    {
        get
        {
            lock (_gate)
            {
                return _oldestFirst.First?.Value;
            }
        }
    }

    /// <summary>Sets the limit and logs how segments are read. Call it before the first read.</summary>
    public void SetLimit(MappingLimit limit)
    {
        _countMax = limit.Count;
        if (limit.Count > 0)
        {
            StorageLog.ReadsMapped(_env.Log, limit.Count, limit.Reason);
        }
        else
        {
            StorageLog.ReadsCopied(_env.Log, limit.Reason);
        }
    }

    /// <summary>Drops the mappings that are older than <see cref="AgeMax"/>.</summary>
    public void DropExpired()
    {
        while (Oldest is { } oldest && IsExpired(oldest))
        {
            Drop(oldest);
        }
    }

    /// <summary>
    /// Returns a mapping that reaches at least to byte <paramref name="end"/>, or null when the read must be copied. The caller holds the
    /// segment until it has released the mapping.
    /// </summary>
    internal SegmentMapping? Acquire(Segment segment, long end)
    {
        if (segment.Mapping is { } cached && cached.Pages.Length >= end && cached.TryAcquire())
        {
            return cached;
        }

        if (_countMax == 0 || !TryReserve())
        {
            return null;
        }

        IDiskMapping? pages = null;
        try
        {
            pages = TryMap(segment, end);
        }
        finally
        {
            if (pages is null)
            {
                Unreserve();
            }
        }

        return pages is null ? null : Add(segment, pages);
    }

    /// <summary>Takes a mapping out of the cache. It is unmapped when its last reader has released it.</summary>
    internal void Drop(SegmentMapping? mapping)
    {
        lock (_gate)
        {
            if (mapping?.Node is null)
            {
                return;
            }

            Remove(mapping);
        }

        mapping.Release();
    }

    /// <summary>Unmapping takes milliseconds, and may free a deleted file, so a reader leaves it to the scheduler.</summary>
    internal void OnLastRelease(SegmentMapping mapping)
    {
        if (_env.Deletions is { } deletions)
        {
            deletions.Unmap(mapping);
        }
        else
        {
            Free(mapping);
        }
    }

    internal void Free(SegmentMapping mapping)
    {
        Unmap(mapping);
        Unreserve();
    }

    private bool IsExpired(SegmentMapping mapping) => _env.Time.GetElapsedTime(mapping.CreatedAt) >= AgeMax;

    /// <summary>Reserves a slot within the limit, evicting a mapping if needed.</summary>
    private bool TryReserve()
    {
        SegmentMapping? evicted;
        lock (_gate)
        {
            if (_count < _countMax)
            {
                _count++;
                return true;
            }

            evicted = _oldestFirst.FirstOrDefault(static mapping => mapping.TryEvict());
            if (evicted is not null)
            {
                Remove(evicted);
            }
        }

        if (evicted is not null)
        {
            Unmap(evicted);
            return true;
        }

        if (Interlocked.Exchange(ref _hasLoggedExhaustion, 1) == 0)
        {
            StorageLog.MappingsExhausted(_env.Log, _countMax);
        }

        return false;
    }

    private void Unreserve()
    {
        lock (_gate)
        {
            _count--;
        }
    }

    /// <summary>Maps the active segment with its preallocated rest, so that appends need no new mapping.</summary>
    private IDiskMapping? TryMap(Segment segment, long end)
    {
        try
        {
            return segment.File.Map((int)Math.Clamp(Math.Max(segment.FileBytes, segment.Bytes), end, int.MaxValue));
        }
        catch (DiskBusyException e) when (e.Operation == "mmap")
        {
            // .NET is about to meet the same limit of the system, and would not survive it.
            LowerLimit(Math.Max(1, _count / 2), e.Message);
        }
        catch (NotSupportedException e)
        {
            LowerLimit(0, e.Message);
        }

        return null;
    }

    private void LowerLimit(int countMax, string reason)
    {
        lock (_gate)
        {
            if (countMax >= _countMax)
            {
                return;
            }

            _countMax = countMax;
        }

        for (int excess = _count - countMax; excess > 0; excess--)
        {
            Drop(Oldest);
        }

        StorageLog.MappingFailed(_env.Log, reason, countMax);
    }

    private SegmentMapping Add(Segment segment, IDiskMapping pages)
    {
        _env.Metrics.Mappings.Add(1);
        _env.Metrics.MappedBytes.Add(pages.Length);
        var mapping = new SegmentMapping(this, segment, pages, _env.Time.GetTimestamp());
        SegmentMapping? replaced; // too short, or made by another reader at the same time
        lock (_gate)
        {
            replaced = segment.Mapping;
            if (replaced is not null)
            {
                Remove(replaced);
            }

            mapping.Node = _oldestFirst.AddLast(mapping);
            segment.Mapping = mapping;
        }

        replaced?.Release();
        return mapping;
    }

    /// <summary>Call while holding _gate.</summary>
    private void Remove(SegmentMapping mapping)
    {
        _oldestFirst.Remove(mapping.Node!);
        mapping.Node = null;
        mapping.Segment.Mapping = null;
    }

    private void Unmap(SegmentMapping mapping)
    {
        mapping.Pages.Dispose();
        _env.Metrics.Mappings.Add(-1);
        _env.Metrics.MappedBytes.Add(-mapping.Pages.Length);
    }
}
