using LogBroker.Protocol;

namespace LogBroker.Raft.Injected.Tests;

/// <summary>
/// Rules broken on purpose, one at a time, numbered as the scripts in docs/internals/replication.md. Tests show that each is caught.
/// <c>tests/simulation/injected/bugs.patch</c> puts them into a copy of the broker's sources. Those that concern files and recovery (S11,
/// S19 to S21) are injected into the log. From 101 on they are rules of what is built on the log:
/// 101 commits are accepted whatever their epoch; 102 a coordinator that takes over does not read what its state store lacks; 103 a
/// partition is reassigned before its owner has released it; 104 a leader that does not know yet what is committed serves table reads; 105
/// a table reports an offset that it has not applied; 106 conditions are checked before duplicates; 107 conditions do not see what is not
/// committed yet; 108 a table is read while compaction has run ahead of it; 109 a coordinator that takes over knows the first commit of a
/// partition that it has read, not the last; 110 a parked fetch gets no response when the log start moves; 111 a replica that kept records
/// which the others lost in a power failure treats their truncation as a bug; 112 a stale data directory is accepted;
/// 113 a leader reads its table without waiting for what is committed.
/// 131, 132 and 147 are the other halves of S31, S32 and S47: only the old voter set is counted; only the new voter set elects; a change is
/// rolled back after a gap in the epochs.
/// Of a recovery from a lost majority: 161 a lost directory is not fenced; 162 it forgets its fencing at a restart; 163 the least advanced
/// replica is continued; 164 a voter campaigns without the recovery's epoch marker.
/// Of transactions, 200 plus the number of the rule in docs/internals/transactions.md: 202 a response leaves before its record is
/// committed; 203 an appended marker is done; 205 a transaction opens before the markers of the last one; 206 a new producer does not wait
/// for them; 208 connections are not ordered; 209 an admission outlives its marker; 210 a batch is acknowledged before it is enlisted; 211
/// epochs mix, and T27, which mostly prevents that too, is off; 212 a marker below the floor is appended; 213 a partition's request gets no
/// response.
/// Of queues, 300 plus the number of the rule in docs/internals/queues.md: 301 records are delivered before their commit; 303 a leader
/// overwrites state that it has not read; 304 a write without a response counts as committed; 310 a new leader frees all locks; 316 a
/// scheduled record overtakes the parked ones of its key; 317 a new leader plans its dead letters again.
/// Of the archive, 400 plus the number of the rule in docs/internals/archive.md: 402 open transactions are uploaded; 405 local retention
/// does not wait for uploads; 409 a leader without a listing takes its local start for the start; 414 the start is not stored.
/// Where features meet: 501 a start marker of another history is obeyed; 502 a recovery ignores archived records; 503 it ignores backups,
/// and new ones replace them; 504 a transaction opens, and cannot be aborted, while a marker of the last one is overdue; 505 dead letters
/// may not use the disk's headroom.
/// Of the journal, 600 plus the number of the rule in docs/internals/storage.md: 601 a commit is acknowledged before the journal's sync;
/// 602 a truncation leaves the entries of its segment; 603 the journal is freed before its segments are synced; 608 the acknowledgement of
/// a small append overtakes its log's earlier large sync.
/// Of snapshots of the metadata: 801 a node that was reset applies the records after the gap to the state that it has.
/// Of quiet partitions: 701 a leader does not remind a quiet follower that has lost a message.
/// Of lost files: 901 a log's first file counts as its start; 902 a damaged log is deleted before a leader is confirmed; 903 a recovered
/// partition leaves its open transactions to their coordinators; 904 it ignores the starts that other replicas have stored.
/// Of damage: 905 a replica deletes everything after the damage once a leader is confirmed; 906 one that truncates damage is not in doubt;
/// 907 a repair keeps the valid batches of its own segment, although another replica has no damage there.
/// </summary>
public static class InjectedBugs
{
    [ThreadStatic]
    private static int _present;

    /// <summary>The number of the script whose rule is broken on this thread, or 0.</summary>
    public static int Present
    {
        get => _present;
        set => _present = value;
    }

    /// <summary>True when this rule is broken.</summary>
    public static bool Has(int script) => _present == script;

    /// <summary>S2 to S4, S16: changes the progress that the leader counts for a fetch.</summary>
    public static void Count(FetchRequest fetch, Epoch leader, ref Epoch held, ref Offset count)
    {
        held = _present switch
        {
            2 or 4 => fetch.Appended.Epoch,
            3 => leader,
            16 when fetch.Durable.Epoch == fetch.Epoch => leader,
            _ => held,
        };
        count = _present == 2 ? fetch.Appended.Offset : count;
    }

    /// <summary>S5, S6: a candidate's log is compared by its last record, or by its end.</summary>
    public static bool IsUpToDate(LogPosition candidate, LogPosition own, EpochTable table) => _present switch
    {
        5 => candidate >= table.StartPosition(own.Offset),
        6 => candidate.Offset >= own.Offset,
        _ => candidate >= own,
    };

    /// <summary>S9, S10: removes all epoch markers at the truncation point, or keeps them all.</summary>
    public static LogPosition Cut(LogPosition cut, IReadOnlyList<EpochMarker> markers) => _present switch
    {
        9 => cut with { Epoch = markers.Last(r => r.Start < cut.Offset || r == markers[0]).Epoch },
        10 => cut with { Epoch = markers.Last(r => r.Start <= cut.Offset).Epoch },
        _ => cut,
    };

    /// <summary>S17, S18: a reset keeps the old epoch markers, or takes the offset without a marker.</summary>
    public static void Reset(EpochTable table, IReadOnlyList<EpochMarker> old, LogPosition start)
    {
        if (_present is 17 or 18)
        {
            table.Reset(new EpochMarker(_present == 17 ? old[^1].Epoch : Epoch.None, start.Offset));
        }
    }
}
