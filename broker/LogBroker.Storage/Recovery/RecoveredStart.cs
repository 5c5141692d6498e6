using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Finds where a recovering log starts, and deletes the segments before that. Only a stored start counts as a deletion: a first file that
/// begins later means that segments are missing (R57 in docs/internals/replication.md).
/// </summary>
/// <param name="log">The log.</param>
/// <param name="requiresStart">See <see cref="LogOpenOptions.RequiresStart"/>.</param>
internal sealed class RecoveredStart(RecoveringLog log, bool requiresStart)
{
    public bool IsInStateStore { get; private set; }

    /// <summary>The start, if <see cref="LogStartFile"/> lacks it. Earlier releases wrote no such file at a segment boundary.</summary>
    public EpochMarker? ToBackUp { get; private set; }

    /// <summary>The last start that the log took because earlier segments were missing; 0 if there is none.</summary>
    public Offset MissingBefore { get; private set; }

    /// <summary>The start that a deletion has stored, which is earlier than the log's if segments are missing.</summary>
    public Offset DeletedBefore { get; private set; }

    public void Find(List<Offset> baseOffsets)
    {
        log.StartMarker = LoadStored();
        MissingBefore = StoredLogStart.LoadMissingBefore(log.Env.State, log.Id);
        bool passesMissing = MissingBefore > Offset.Zero && log.Start.Offset == MissingBefore;
        DeletedBefore = passesMissing ? StoredLogStart.LoadDeletedBefore(log.Env.State, log.Id) : log.Start.Offset;
        if (baseOffsets is [var first, ..] && first > log.Start.Offset)
        {
            ContinueAt(first);
        }

        log.End = log.Start.Offset;
        RemoveEarlierSegments(baseOffsets);
    }

    /// <summary>The greater of the two copies.</summary>
    private EpochMarker LoadStored()
    {
        EpochMarker? stored = StoredLogStart.Load(log.Env.State, log.Id);
        IsInStateStore = stored is not null;
        EpochMarker backup = LogStartFile.Load(log.Env.Disk, log.Directory) ?? default;
        if (stored is not { } known || known.Position <= backup.Position)
        {
            return backup;
        }

        ToBackUp = known;
        return known;
    }

    /// <summary>Stores nothing, so segments that an operator puts back are served again.</summary>
    private void ContinueAt(Offset first)
    {
        if (requiresStart)
        {
            throw new LogDamageException(new MissingSegments(log.Directory, log.Start.Offset, first));
        }

        StorageLog.StartMissing(log.Env.Log, log.Directory, log.Start.Offset.Value, first.Value);
        log.StartMarker = log.RepeatedMarkerOf(first);
        MissingBefore = first;
    }

    private void RemoveEarlierSegments(List<Offset> baseOffsets)
    {
        int below = 0;
        while (below + 1 < baseOffsets.Count && baseOffsets[below + 1] <= log.Start.Offset)
        {
            if (baseOffsets[below] < MissingBefore)
            {
                StorageLog.SegmentKept(log.Env.Log, log.Id, log.RenameToCut(baseOffsets[below])); // it was missing, and is back
            }

            log.DeleteFiles(baseOffsets[below]);
            below++;
        }

        if (below > 0)
        {
            log.Env.Disk.SyncDirectory(log.Directory);
            baseOffsets.RemoveRange(0, below);
        }
    }
}
