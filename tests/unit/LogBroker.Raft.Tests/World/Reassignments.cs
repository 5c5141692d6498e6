using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>
/// The metadata log of a <see cref="World"/>, and a literal implementation of the rules that nodes follow for it. Nodes create, keep and
/// delete their replicas (R37, R39), and leaders advance a reassignment (R42). Each node has its own position in this log.
/// </summary>
internal sealed class Reassignments(World world)
{
    private readonly List<Entry> _entries = [];
    private readonly Dictionary<NodeId, int> _read = [];

    private sealed record Entry(bool IsCompletion, IReadOnlyList<NodeId> Nodes, long Id);

    public int Count => _entries.Count;

    /// <summary>The id of the newest reassignment.</summary>
    public long Newest => _entries.FindLast(e => !e.IsCompletion)?.Id ?? VoterSets.NoReassignment;

    /// <summary>The nodes of the current assignment.</summary>
    public IReadOnlyList<NodeId> Hosts => CurrentAssignmentIn(_entries).Nodes;

    public bool AreFulfilled => CurrentAssignmentIn(_entries).Id == Newest;

    public int Completions => _entries.Count(e => e.IsCompletion);

    public void Reassign(IReadOnlyList<NodeId> nodes) => _entries.Add(new Entry(false, nodes, _entries.Count));

    /// <summary>Lets a leader report a completed reassignment, if it has one (R39).</summary>
    public bool ReportCompletion(RaftCore leader)
    {
        VoterSets voterSets = leader.VoterConfig;
        bool isCompletion = leader.IsMarkerCommitted && !voterSets.IsJoint
            && OpenIn(_entries).Exists(w => w.Id == voterSets.ReassignmentId && VoterSetRules.AreSame(w.Nodes, voterSets.Voters));
        if (isCompletion)
        {
            _entries.Add(new Entry(true, voterSets.Voters, voterSets.ReassignmentId));
        }

        return isCompletion;
    }

    /// <summary>A node acts on the first entries. After a restart these may be fewer than before.</summary>
    public void Read(Replica node, int entries)
    {
        _read[node.Id] = entries;
        List<Entry> known = _entries[..entries];
        Entry current = CurrentAssignmentIn(known);
        Entry? naming = OpenIn(known).FindLast(w => w.Nodes.Contains(node.Id));
        bool isNamed = naming is not null || current.Nodes.Contains(node.Id);
        bool goes = !isNamed && current.Id > node.ReassignmentId;
#if INJECTED
        goes |= InjectedBugs.Has(45) && OpenIn(known) is [.., var newest] && !newest.Nodes.Contains(node.Id) && node.ReassignmentId >= 0;
        goes |= InjectedBugs.Has(46) && !isNamed;
#endif
        if (node.Exists && goes)
        {
            node.Delete();
        }
        else if (!node.Exists && isNamed)
        {
            node.Make(naming?.Id ?? VoterSets.NoReassignment);
        }
        else if (node.Exists && naming?.Id > node.ReassignmentId)
        {
            node.StoreReassignmentId(naming.Id);
        }

        world.Settle(node);
    }

    public int ReadBy(Replica node) => _read.GetValueOrDefault(node.Id);

    /// <summary>R42: a leader takes one step towards the newest target assignment that it knows.</summary>
    public void Lead(Replica leader)
    {
        RaftCore core = leader.Core;
        VoterSets voterSets = core.VoterConfig;
        if (!core.IsMarkerCommitted || ReportCompletion(core))
        {
            return;
        }

        Entry? target = OpenIn(_entries[..ReadBy(leader)]).FindLast(w => w.Id >= voterSets.ReassignmentId)
            ?? (voterSets.IsJoint ? new Entry(false, voterSets.Next, voterSets.ReassignmentId) : null);
        if (target is not null && NextVoterSets(core, target) is { } next && next != voterSets)
        {
            if (next.Contains(leader.Id))
            {
                core.RenewEpoch(next);
            }
            else if (next.Voters.FirstOrDefault(core.IsCaughtUp) is { Value: > 0 } successor)
            {
                core.Resign(successor);
            }
        }

        world.Settle(leader);
    }

    private static VoterSets? NextVoterSets(RaftCore core, Entry target)
    {
        VoterSets voterSets = core.VoterConfig;
        if (VoterSetRules.AreSame(voterSets.Voters, target.Nodes) || VoterSetRules.AreSame(voterSets.Next, target.Nodes))
        {
            return VoterSets.Of(target.Nodes, target.Id);
        }

        return voterSets.IsJoint ? voterSets with { Next = [] }
            : target.Nodes.Except(voterSets.Voters).All(n => core.IsReady(n, target.Id, int.MaxValue))
                ? new VoterSets(voterSets.Voters, target.Nodes, target.Id)
                : null;
    }

    private Entry CurrentAssignmentIn(List<Entry> entries) =>
        entries.FindLast(e => e.IsCompletion) ?? new Entry(true, world.Voters, VoterSets.NoReassignment);

    private List<Entry> OpenIn(List<Entry> entries)
    {
        long done = CurrentAssignmentIn(entries).Id;
        return entries.FindAll(e => !e.IsCompletion && e.Id > done);
    }
}
