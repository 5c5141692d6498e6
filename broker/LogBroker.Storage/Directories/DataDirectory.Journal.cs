using Microsoft.Extensions.Logging;

namespace LogBroker.Storage;

/// <content>Replays and creates the node's journal. J-numbers refer to docs/internals/storage.md.</content>
public sealed partial class DataDirectory
{
    /// <summary>
    /// Replays the journal that a crash left, and removes it (J5). After damage every log gets a <see cref="TailLoss"/> (J6). Call it after
    /// <see cref="Attach"/> and before any log is opened. A crash in between repeats it.
    /// </summary>
    /// <exception cref="DiskException">A file operation failed; after a full disk it can be tried again.</exception>
    public void RecoverJournal(IStateStore state, ILogger log)
    {
        var journal = new JournalDirectory(_disk, Path);
        string? damage = Meta.Journal is { } stored ? Replay(journal, stored, log) : FindUnnamedEntries(journal);
        if (damage is not null)
        {
            bool causesDoubt = !Meta.IsSingleNode && !IsRestored; // the operator of a restore has accepted a loss
            RaiseAllTailLosses(state, causesDoubt ? TailLoss.JournalDamaged : TailLoss.Possible);
            StorageLog.JournalDamaged(log, damage, journal.MoveAside() ?? "no directory");
        }

        if (Meta.Journal is not null)
        {
            ChangeMeta(meta => meta with { Journal = null });
        }

        journal.Delete();
    }

    /// <summary>Creates the journal of this process, which writes nothing until group commits need it. The caller disposes of it.</summary>
    public Journal CreateJournal(JournalSettings settings, DiskSpaceGuard space, StorageMetrics metrics, TimeProvider time) =>
        new(new JournalDirectory(_disk, Path), _options.NewId(), settings, space, metrics, time, RecordJournal);

    private static void RaiseAllTailLosses(IStateStore state, TailLoss loss)
    {
        var batch = new StateBatch();
        foreach ((byte[] key, _) in state.Scan(StateKey.OfPartitions()))
        {
            if (StateKey.KindOf(key) == StateKind.HardState)
            {
                StoredTailLoss.Raise(batch, state, StateKey.PartitionOf(key), loss);
            }
        }

        state.Write(batch, sync: true);
    }

    /// <summary>Returns the journal's damage, or null.</summary>
    private string? Replay(JournalDirectory journal, StoredJournal stored, ILogger log)
    {
        using var contents = new JournalContents(_disk, journal, stored);
        long bytes = contents.Replay(TopicsPath);
        if (contents.ReadError is { } error)
        {
            throw error; // the journal stays for the next start
        }

        StorageLog.JournalReplayed(log, bytes, contents.Segments.Count);
        if (contents.Damage is null)
        {
            journal.MarkDone();
        }

        return contents.Damage;
    }

    /// <summary>
    /// Finds entries in a journal that <c>meta.json</c> does not name, as after that file was restored from a backup. They are not safe to
    /// replay, because the segments may have changed since.
    /// </summary>
    private string? FindUnnamedEntries(JournalDirectory journal)
    {
        if (journal.IsMarkedDone || journal.FindId() is not { } id)
        {
            return null;
        }

        bool hasEntries = HasEntries(journal, new(id)) || HasEntries(journal, new(id, HasSectorChecksums: false));
        return hasEntries ? $"{journal.Path} has entries, but {MetaFile.FileName} is from another time" : null;
    }

    private bool HasEntries(JournalDirectory journal, StoredJournal stored)
    {
        using var contents = new JournalContents(_disk, journal, stored);
        return contents.Segments.Count > 0;
    }

    private void RecordJournal(Guid? id) => ChangeMeta(meta => meta with { Journal = id is { } known ? new StoredJournal(known) : null });
}
