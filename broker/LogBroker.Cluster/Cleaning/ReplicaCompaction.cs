using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Compaction of one replica's log: planned and put in place on the partition's loop, done on the cleaner's thread. Nothing is compacted
/// without knowing which batches the producers wrote last, for those stay. Public members may be used on any thread.
/// </summary>
internal sealed class ReplicaCompaction(
    ReplicaContext replica, ReplicaProducers producers, ReplicaTable table, ReplicaLogStart logStart)
{
    /// <summary>How long a log whose compaction came to nothing is left alone, the first time; doubled with each more.</summary>
    private const int PauseMsMin = 60_000;

    private const int PauseMsMax = 16 * PauseMsMin;

    private PublishedDirt _dirt = new(default);
    private int _pauseMs;
    private long _againMs; // running time

    private sealed record PublishedDirt(LogDirt Dirt);

    /// <summary>What waited for compaction when it was last looked at.</summary>
    public LogDirt Dirt => Volatile.Read(ref _dirt).Dirt;

    /// <summary>Looks how much waits for compaction, soon, and tells the cleaner when that is due.</summary>
    public void Look(Cleaning cleaning) => replica.Turns.Post(() => PublishDirt(cleaning));

    /// <summary>Compacts the log, and tells the cleaner when that is over.</summary>
    public void Begin(Cleaning cleaning) => replica.Turns.Post(() =>
    {
        Volatile.Write(ref _dirt, new PublishedDirt(default)); // what is not done now is looked at again at the next interval
        if (Plan() is not { } plan)
        {
            cleaning.End();
            return;
        }

        cleaning.Run(plan, result => replica.Turns.Post(() =>
        {
            Finish(result, cleaning);
            cleaning.End();
        }));
    });

    private bool IsPossible => replica.Life == ReplicaLife.Running && replica.Log.Damage is null;

    private CompactionPlan? Plan()
    {
        if (!IsPossible || !producers.TryRecover())
        {
            return null;
        }

        Offset end = Offset.Min(replica.Log.Bounds.HighWatermark, replica.Log.Bounds.Flushed);

        // A view that has not seen a tombstone yet would keep its key for ever.
        return replica.Log.PlanCompaction(
            replica.Env.DeletionClockMs, producers.Table.KeptInFrontOf(end), table.ViewIfUsed?.Applied);
    }

    private void Finish(CompactionResult? result, Cleaning cleaning)
    {
        if (result is null)
        {
            Pause();
            return;
        }

        if (!replica.Log.FinishCompaction(result))
        {
            return;
        }

        _pauseMs = 0;
        logStart.NoteItemStart();
        BrokerLog.Compacted(
            replica.Env.Log, replica.Name.ToString(),
            result.CleanedUpto.Value, result.BytesBefore, result.BytesAfter, result.RecordsAfter);
        PublishDirt(cleaning);
    }

    /// <summary>Without room, say, each attempt reads and writes much for nothing.</summary>
    private void Pause()
    {
        if (!IsPossible)
        {
            return;
        }

        _pauseMs = Math.Clamp(2 * _pauseMs, PauseMsMin, PauseMsMax);
        _againMs = replica.Env.RunningMs + _pauseMs;
        BrokerLog.CompactionGivenUp(replica.Env.Log, replica.Name.ToString(), _pauseMs / 1000);
    }

    private void PublishDirt(Cleaning cleaning)
    {
        if (!IsPossible)
        {
            return;
        }

        int segments = replica.Log.SegmentCount;
        LogDirt dirt = replica.Log.LookAtDirt(replica.Env.WallClockMs);
        if (replica.Log.SegmentCount > segments)
        {
            replica.RequestFlush(); // a flush must pass what was closed before it is compacted, and an idle log asks for none
        }

        bool isPaused = replica.Env.RunningMs < _againMs;
        Volatile.Write(ref _dirt, new PublishedDirt(dirt with { IsDue = dirt.IsDue && !isPaused }));
        if (Dirt.IsDue)
        {
            cleaning.NoteDue();
        }
    }
}
