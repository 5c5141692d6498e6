using Microsoft.Extensions.Logging;

namespace LogBroker.Storage;

/// <content>Replays and creates the node's journal. J-numbers refer to docs/internals/storage.md.</content>
public sealed partial class DataDirectory
{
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
        bool losesVotes = false;
        if (Meta.Journal is { } id)
        {
            string? damage = Replay(journal, id, log);
            if (damage is not null)
            {
                losesVotes = !Meta.IsSingleNode && !IsRestored;
                if (losesVotes)
                {
                    ReplaceDirectoryId(state);
                }

                StorageLog.JournalDamaged(log, damage, journal.MoveAside() ?? "no directory");
            }

            RecordJournal(null);
        }

        journal.Delete();
        return losesVotes;
    }

    /// <summary>Creates the journal of this process, which writes nothing until group commits need it. The caller disposes of it.</summary>
    public Journal CreateJournal(JournalSettings settings, DiskSpaceGuard space, StorageMetrics metrics, TimeProvider time) =>
        new(new JournalDirectory(_disk, Path), _options.NewId(), settings, space, metrics, time, RecordJournal);

    /// <summary>Returns the journal's damage, or null.</summary>
    private string? Replay(JournalDirectory journal, Guid id, ILogger log)
    {
        using var contents = new JournalContents(_disk, journal, id);
        long bytes = contents.Replay(TopicsPath);
        StorageLog.JournalReplayed(log, bytes, contents.Segments.Count);
        return contents.Damage;
    }

    private void RecordJournal(Guid? id) => ChangeMeta(meta => meta with { Journal = id });
}
