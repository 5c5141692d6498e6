namespace LogBroker.Storage;

/// <summary>
/// Frees the journal: syncs the segments that have entries, then records that those are no longer needed (J3 in
/// docs/internals/storage.md). It runs in steps, so that it can be paced. Thread-safe.
/// </summary>
internal sealed class JournalCheckpoint(JournalWriter writer)
{
    private readonly Lock _gate = new();

    // Guarded by _gate.
    private readonly List<SegmentFile> _segments = [];
    private volatile bool _isRunning;

    public bool IsRunning => _isRunning;

    /// <summary>Begins a checkpoint unless one is running, and syncs its next segment. The last step ends it.</summary>
    /// <param name="pacer">Null to write at full speed.</param>
    public void Step(DiskPacer? pacer)
    {
        SegmentFile? next;
        lock (_gate)
        {
            if (!_isRunning)
            {
                Begin();
            }

            next = _segments.LastOrDefault();
        }

        if (pacer is not null)
        {
            next?.WriteBack(pacer); // without the lock, which a partition loop takes in RunWhole
        }

        lock (_gate)
        {
            if (_segments.Count > 0)
            {
                _segments[^1].SyncIfWritten();
                _segments.RemoveAt(_segments.Count - 1);
            }

            if (_segments.Count == 0 && _isRunning)
            {
                End();
            }
        }
    }

    /// <summary>Frees all commits so far, without a pause, with a number of additional threads.</summary>
    public void RunWhole(int threads)
    {
        using var pool = new FsyncPool(threads);
        lock (_gate)
        {
            Begin();
            pool.Run(_segments.Count, at => _segments[at].SyncIfWritten());
            _segments.Clear();
            End();
        }
    }

    private void Begin()
    {
        _segments.AddRange(writer.BeginCheckpoint());
        _isRunning = true;
    }

    private void End()
    {
        writer.EndCheckpoint();
        _isRunning = false;
    }
}
