using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Storage;

/// <content>Replays and creates the node's journal. J-numbers refer to docs/internals/storage.md.</content>
public sealed partial class DataDirectory
{
    private static readonly byte[] JournalLostKey = StateKey.OfNode("journal-lost"u8);

    /// <summary>True if the directory got this id because its journal was damaged (J6).</summary>
    public static bool HasLostJournal(IStateStore state, DirectoryId id) =>
        state.Get(JournalLostKey) is { Length: 16 } stored && new Guid(stored, bigEndian: true) == id.Value;

    /// <summary>
    /// Replays the journal that a crash left, and removes it (J5). Call it after <see cref="Attach"/> and before any log is opened. A crash
    /// in between repeats it.
    /// </summary>
    /// <returns>
    /// True if the journal was damaged and the directory has therefore got a new id, so that its replicas do not vote (J6). A standalone
    /// node only reports the damage, and so does a node of a restored cluster, whose operator has accepted a loss.
    /// </returns>
    /// <exception cref="DiskException">A file operation failed; after a full disk it can be tried again.</exception>
    public bool RecoverJournal(IStateStore state, ILogger log)
    {
        var journal = new JournalDirectory(_disk, Path);
        string? damage = Meta.Journal is { } id ? Replay(journal, id, log) : FindUnnamedEntries(journal);
        bool losesVotes = damage is not null && !Meta.IsSingleNode && !IsRestored;
        if (damage is not null)
        {
            DoubtAllTails(state);
        }

        if (losesVotes)
        {
            ReplaceDirectoryId(state);
            state.Write(new StateBatch().Put(JournalLostKey, Meta.DirectoryId.Value.ToByteArray(bigEndian: true)), sync: true);
        }

        if (damage is not null)
        {
            StorageLog.JournalDamaged(log, damage, journal.MoveAside() ?? "no directory");
        }

        if (Meta.Journal is not null)
        {
            RecordJournal(null);
        }

        journal.Delete();
        return losesVotes;
    }

    /// <summary>Creates the journal of this process, which writes nothing until group commits need it. The caller disposes of it.</summary>
    public Journal CreateJournal(JournalSettings settings, DiskSpaceGuard space, StorageMetrics metrics, TimeProvider time) =>
        new(new JournalDirectory(_disk, Path), _options.NewId(), settings, space, metrics, time, RecordJournal);

    private static void DoubtAllTails(IStateStore state)
    {
        var batch = new StateBatch();
        foreach ((byte[] key, _) in state.Scan(StateKey.OfPartitions()))
        {
            if (StateKey.KindOf(key) == StateKind.HardState)
            {
                batch.Put(StateKey.Of(StateKey.PartitionOf(key), StateKind.TailInDoubt), [1]);
            }
        }

        state.Write(batch, sync: true);
    }

    /// <summary>Returns the journal's damage, or null.</summary>
    private string? Replay(JournalDirectory journal, Guid id, ILogger log)
    {
        using var contents = new JournalContents(_disk, journal, id);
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
    /// replay, because an older version may have changed the segments since.
    /// </summary>
    private string? FindUnnamedEntries(JournalDirectory journal)
    {
        if (journal.IsMarkedDone || journal.FindId() is not { } id)
        {
            return null;
        }

        using var contents = new JournalContents(_disk, journal, id);
        return contents.Segments.Count > 0 ? $"{journal.Path} has entries, but {MetaFile.FileName} is from another time" : null;
    }

    private void RecordJournal(Guid? id) => ChangeMeta(meta => meta with { Journal = id });
}
