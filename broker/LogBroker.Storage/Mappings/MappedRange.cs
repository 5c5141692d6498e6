using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// One reader's reference to the mapping of a held segment, and the range of it that this reader has populated (loaded into memory, so that
/// touching it cannot crash the process). All access to mapped bytes goes through here. After one failure to map or populate it stays
/// unmapped: the reader continues with pread, which either works or names the error. A mutable struct for one thread at a time; release it
/// once.
/// </summary>
internal struct MappedRange(Segment segment)
{
    /// <summary>Populating does not pin pages, so a range is trusted only for this long.</summary>
    public static readonly TimeSpan PopulatedTimeMax = TimeSpan.FromMilliseconds(50);

    private Segment? _segment = segment; // null once it stays unmapped
    private SegmentMapping? _mapping;
    private long _start;
    private long _end;
    private long _populatedAt;

    public readonly bool IsMapped => _mapping is not null;

    /// <summary>
    /// Makes a range safe to touch. If that takes a system call, it also populates up to <paramref name="aheadBytes"/> after the range.
    /// Memory that was returned earlier is invalid afterwards. Returns false when the range must be copied instead.
    /// </summary>
    public bool TryPopulate(long at, int bytes, int aheadBytes = 0)
    {
        bool extendsRange = _mapping is not null && at >= _start && at <= _end;
        if (extendsRange && at + bytes <= _end)
        {
            return true;
        }

        if (_segment is null || bytes == 0)
        {
            return false;
        }

        // Never populate the preallocated rest of the file: a roll truncates it, and on tmpfs a populated hole takes space.
        long end = Math.Max(at + bytes, Math.Min(at + bytes + aheadBytes, _segment.Bytes));
        _segment.LoadPaced(extendsRange ? _end : at, end);
        if (_mapping is null || _mapping.Pages.Length < end)
        {
            ReleaseMapping();
            _mapping = _segment.Env.Mappings.Acquire(_segment, end);
            extendsRange = false;
        }

        long from = extendsRange ? _end : at;
        if (_mapping is null || !_mapping.Pages.TryPopulate(from, (int)(end - from)))
        {
            Release();
            return false;
        }

        if (!extendsRange)
        {
            _start = at;
            _populatedAt = _segment.Env.Time.GetTimestamp();
        }

        _end = end;
        return true;
    }

    /// <summary>Forgets what was populated too long ago. A reader calls it wherever it may have waited.</summary>
    public void Expire()
    {
        if (_mapping is not null && _segment!.Env.Time.GetElapsedTime(_populatedAt) >= PopulatedTimeMax)
        {
            _start = _end = -1;
        }
    }

    /// <summary>Returns the populated bytes from a position on.</summary>
    public readonly ReadOnlyMemory<byte> From(long at)
    {
        Invariant.Require(at >= _start && at <= _end);
        return _mapping!.Pages.Slice(at, (int)(_end - at));
    }

    /// <summary>Passes the reference on to a new owner.</summary>
    public MappedRange Move()
    {
        MappedRange moved = this;
        this = default;
        return moved;
    }

    public void Release()
    {
        ReleaseMapping();
        _segment = null;
    }

    private void ReleaseMapping()
    {
        _mapping?.Release();
        _mapping = null;
        _start = _end = -1;
    }
}
