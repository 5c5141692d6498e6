using System.Runtime.CompilerServices;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>An invariant of docs/internals/replication.md does not hold.</summary>
internal sealed class InvariantBrokenException(string name, string what) : Exception($"{name}: {what}");

/// <summary>A failure message that is formatted only when a check fails, because the checks run after every step.</summary>
[InterpolatedStringHandler]
internal readonly struct Complaint
{
    private readonly StringBuilder? _text;

    public Complaint(int literalLength, int formattedCount, bool holds, out bool isWanted)
    {
        isWanted = !holds;
        _text = holds ? null : new StringBuilder(literalLength + formattedCount);
    }

    public void AppendLiteral(string text) => _text!.Append(text);

    public void AppendFormatted<T>(T value) => _text!.Append(value);

    public override string ToString() => $"{_text}";
}

/// <summary>The invariants of docs/internals/replication.md, checked from outside over all replicas, up or down.</summary>
internal sealed class Invariants(World world)
{
    private readonly Dictionary<Epoch, (NodeId Node, DirectoryId Directory, RaftCore Core)> _leaders = [];
    private readonly SortedDictionary<Offset, (LogEntry Entry, Epoch By)> _committed = [];
    private readonly Dictionary<Epoch, EpochMarker> _committedMarkers = [];
    private readonly Dictionary<RaftCore, Offset> _highWatermarks = [];
    private readonly VoterSetInvariants _voterSets = new(world);
    private EpochMarker _lastCommitted;

    /// <summary>Records ever committed.</summary>
    public int CommittedCount => _committed.Count;

    /// <summary>Epochs that were led.</summary>
    public int EpochsLed => _leaders.Count;

    /// <summary>The number of committed epoch markers that roll a reassignment back to its old voter set.</summary>
    public int ChangesUndone { get; private set; }

    public void Check()
    {
        foreach (Replica replica in world.Replicas.Where(r => r.IsUp))
        {
            CheckReplica(replica);
            if (replica.Core.IsLeader && (world.Voters.Count > 1 || replica.Core.MayServe))
            {
                CheckLeader(replica);
            }
        }

        foreach (Replica replica in world.Replicas)
        {
            CheckExposed(replica);
        }

        for (int i = 0; i < world.Replicas.Count; i++)
        {
            for (int j = 0; j < i; j++)
            {
                CheckMatching(world.Replicas[i], world.Replicas[j]);
            }
        }

        if (!world.IsMemoryTopic)
        {
            CheckDurable();
        }

        if (world.Moves.Count > 0)
        {
            _voterSets.Check(_lastCommitted);
        }
    }

    private static void Require(bool holds, string name, [InterpolatedStringHandlerArgument(nameof(holds))] Complaint what)
    {
        if (!holds)
        {
            throw new InvariantBrokenException(name, what.ToString());
        }
    }

    private void CheckReplica(Replica replica)
    {
        RaftCore core = replica.Core;
        ModelLog log = replica.Log;
        Require(core.AppendedPosition == log.Position, "BatchEpochMatchesMarker", $"{replica.Name}: {core.AppendedPosition} and {log}");
        Require(core.Epochs.Markers.SequenceEqual(log.Markers), "BatchEpochMatchesMarker", $"{replica.Name}: markers and {log}");
        Require(core.Durable <= log.DurablePosition, "DurableIsPrefix", $"{replica.Name}: {core.Durable} and {log}");
        Require(core.Violations == 0, "DurableMarkerImpliesMatch", $"{replica.Name}");
        Offset before = _highWatermarks.GetValueOrDefault(core);
        Require(core.HighWatermark >= before, "HighWatermarkMonotonic", $"{replica.Name}: {before} to {core.HighWatermark}");
        _highWatermarks[core] = core.HighWatermark;
        Require(
            core.LogStart <= core.HighWatermark && core.HighWatermark <= core.End && core.LogStart <= core.Durable.Offset,
            "BoundsOrdered",
            $"{replica.Name}");
    }

    private void CheckLeader(Replica replica)
    {
        RaftCore core = replica.Core;
        if (_leaders.TryGetValue(core.Epoch, out (NodeId, DirectoryId, RaftCore Core) known))
        {
            Require(known.Core == core, "OneLeaderPerEpoch", $"{replica.Name} and another lead {core.Epoch}");
        }
        else
        {
            _leaders[core.Epoch] = (replica.Id, replica.Directory, core);
        }

        foreach (LogEntry entry in replica.Log.Entries.Where(i => !i.IsMarker && i.Offset < core.HighWatermark))
        {
            if (_committed.TryGetValue(entry.Offset, out (LogEntry Entry, Epoch By) committed))
            {
                Require(
                    committed.Entry == entry,
                    "CommittedNeverChanges",
                    $"{entry.Offset}: {committed.Entry}, and {entry} at {replica.Name}");
            }
            else
            {
                _committed[entry.Offset] = (entry, core.Epoch);
            }
        }

        EpochMarker marker = replica.Log.Markers[^1];
        bool isCommitted = core.MayServe && (core.IsMarkerCommitted || IsMarkerCounted(replica, marker));
        if (isCommitted && _committedMarkers.TryAdd(core.Epoch, marker) && marker.Epoch > _lastCommitted.Epoch)
        {
            ChangesUndone += replica.Log.Markers is [.., { VoterSets: { IsJoint: true } joint }, _]
                && marker.VoterSets is { IsJoint: false } one
                && VoterSetRules.AreSame(joint.Voters, one.Voters) ? 1 : 0;
            _lastCommitted = marker;
        }

        CheckComplete(replica);
    }

    private bool IsMarkerCounted(Replica leader, EpochMarker marker)
    {
        RaftCore core = leader.Core;
        IEnumerable<NodeId> counted = core.Peers.Where(p => p.IsVoter && p.MatchOffset is not null).Select(p => p.Node);
        int self = core.Durable.Epoch == core.Epoch ? VoterSetInvariants.MaskOf([leader.Id]) : 0;
        return VoterSetInvariants.IsMajority(VoterSetInvariants.MaskOf(counted) | self, world.VoterSetsOf(marker));
    }

    private void CheckComplete(Replica leader)
    {
        RaftCore core = leader.Core;
        foreach ((Offset offset, (LogEntry entry, Epoch by)) in _committed)
        {
            Require(
                by > core.Epoch || offset < leader.Log.FilesBegin.Start || leader.Log.Entries.Contains(entry),
                "LeaderCompleteness",
                $"{leader.Name} leads {core.Epoch} without {entry}: {leader.Log}");
        }

        foreach (EpochMarker marker in _committedMarkers.Values)
        {
            Require(
                marker.Epoch > core.Epoch || Has(leader, marker),
                "LeaderCompleteness",
                $"{leader.Name} leads {core.Epoch} without marker {marker.Epoch}@{marker.Start}: {leader.Log}");
        }
    }

    private static bool Has(Replica replica, EpochMarker marker) =>
        marker.Epoch <= replica.Log.FilesBegin.Epoch || replica.Log.Entries.Contains(LogEntry.Of(marker));

    private void CheckExposed(Replica replica)
    {
        Offset shown = replica.IsUp ? replica.Core.HighWatermark : Offset.Zero;
        foreach (LogEntry entry in replica.Log.Entries.Where(i => !i.IsMarker && i.Offset < shown))
        {
            Require(
                _committed.TryGetValue(entry.Offset, out (LogEntry Entry, Epoch By) committed) && committed.Entry == entry,
                "ExposedIsCommitted",
                $"{entry} at {replica.Name}: {replica.Log} below {shown}");
        }
    }

    /// <summary>
    /// A committed entry is durable, or below the log start, on a majority of each voter set of the last committed epoch marker. A wiped
    /// replica is exempt until it is readmitted, and one in doubt until that ends.
    /// </summary>
    private void CheckDurable()
    {
        VoterSets voterSets = world.VoterSetsOf(_lastCommitted);
        var voters = voterSets.All.Select(v => world[v]).Select(v => (v, v.Log.Entries.Take(v.Log.Durable).ToHashSet())).ToList();
        foreach ((Offset offset, (LogEntry entry, _)) in _committed)
        {
            Require(IsOnMajority(entry, v => offset < v.Log.FilesBegin.Start), "CommittedIsDurable", $"{entry} by {voterSets}");
        }

        foreach (EpochMarker marker in _committedMarkers.Values)
        {
            var entry = LogEntry.Of(marker);
            Require(
                IsOnMajority(entry, v => marker.Epoch <= v.Log.FilesBegin.Epoch), "CommittedMarkerIsDurable", $"{entry} by {voterSets}");
        }

        bool IsOnMajority(LogEntry entry, Func<Replica, bool> isTrimmed)
        {
            int having = 0;
            foreach ((Replica voter, HashSet<LogEntry> durable) in voters)
            {
                having |= voter.IsWiped || voter.IsInDoubt || isTrimmed(voter) || durable.Contains(entry) ? 1 << voter.Id.Value : 0;
            }

            return VoterSetInvariants.IsMajority(having, voterSets);
        }
    }

    /// <summary>Two logs that share an entry are equal up to it, from the later of their starts.</summary>
    private static void CheckMatching(Replica one, Replica other)
    {
        Offset from = Offset.Max(one.Log.FilesBegin.Start, other.Log.FilesBegin.Start);
        Epoch above = one.Log.FilesBegin.Epoch > other.Log.FilesBegin.Epoch ? one.Log.FilesBegin.Epoch : other.Log.FilesBegin.Epoch;
        List<LogEntry> a = Above(one.Log);
        List<LogEntry> b = Above(other.Log);
        int shared = 0;
        for (int i = 0; i < a.Count; i++)
        {
            if (b.Exists(y => IsSame(a[i], y)))
            {
                shared = i + 1;
            }
        }

        Require(
            a.Take(shared).SequenceEqual(b.Take(shared)),
            "LogMatching",
            $"{one.Name} {one.Log} and {other.Name} {other.Log}");

        List<LogEntry> Above(ModelLog log) => [.. log.Entries.Where(i => i.IsMarker ? i.Epoch > above : i.Offset >= from)];

        static bool IsSame(LogEntry x, LogEntry y) =>
            x.IsMarker == y.IsMarker && x.Epoch == y.Epoch && (x.IsMarker || x.Offset == y.Offset);
    }
}
