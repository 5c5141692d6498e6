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

    private sealed record Entry(bool IsCompletion, IReadOnlyList<NodeId> Nodes, long Change);

    public int Count => _entries.Count;

    /// <summary>The id of the newest reassignment.</summary>
    public long Newest => _entries.FindLast(e => !e.IsCompletion)?.Change ?? VoterLists.NoChange;

    /// <summary>The nodes of the current assignment.</summary>
    public IReadOnlyList<NodeId> Hosts => CurrentAssignmentIn(_entries).Nodes;

    public bool AreFulfilled => CurrentAssignmentIn(_entries).Change == Newest;

    public int Completions => _entries.Count(e => e.IsCompletion);

    public void Reassign(IReadOnlyList<NodeId> nodes) => _entries.Add(new Entry(false, nodes, _entries.Count));

    /// <summary>Lets a leader report a completed reassignment, if it has one (R39).</summary>
    public bool ReportCompletion(RaftCore leader)
    {
        VoterLists lists = leader.VoterConfig;
        bool isCompletion = leader.IsMarkerCommitted && !lists.IsJoint
            && OpenIn(_entries).Exists(w => w.Change == lists.Change && VoterSets.AreSame(w.Nodes, lists.Voters));
        if (isCompletion)
        {
            _entries.Add(new Entry(true, lists.Voters, lists.Change));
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
        bool goes = !isNamed && current.Change > node.MadeFor;
#if INJECTED
        goes |= InjectedBugs.Has(45) && OpenIn(known) is [.., var newest] && !newest.Nodes.Contains(node.Id) && node.MadeFor >= 0;
        goes |= InjectedBugs.Has(46) && !isNamed;
#endif
        if (node.Exists && goes)
        {
            node.Delete();
        }
        else if (!node.Exists && isNamed)
        {
            node.Make(naming?.Change ?? VoterLists.NoChange);
        }
        else if (node.Exists && naming?.Change > node.MadeFor)
        {
            node.StoreReassignmentId(naming.Change);
        }

        world.Settle(node);
    }

    public int ReadBy(Replica node) => _read.GetValueOrDefault(node.Id);

    /// <summary>R42: a leader takes one step towards the newest target assignment that it knows.</summary>
    public void Lead(Replica leader)
    {
        RaftCore core = leader.Core;
        VoterLists lists = core.VoterConfig;
        if (!core.IsMarkerCommitted || ReportCompletion(core))
        {
            return;
        }

        Entry? target = OpenIn(_entries[..ReadBy(leader)]).FindLast(w => w.Change >= lists.Change)
            ?? (lists.IsJoint ? new Entry(false, lists.Next, lists.Change) : null);
        if (target is not null && NextVoterSets(core, target) is { } next && next != lists)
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

    private static VoterLists? NextVoterSets(RaftCore core, Entry target)
    {
        VoterLists lists = core.VoterConfig;
        if (VoterSets.AreSame(lists.Voters, target.Nodes) || VoterSets.AreSame(lists.Next, target.Nodes))
        {
            return VoterLists.Of(target.Nodes, target.Change);
        }

        return lists.IsJoint ? lists with { Next = [] }
            : target.Nodes.Except(lists.Voters).All(n => core.IsReady(n, target.Change, int.MaxValue))
                ? new VoterLists(lists.Voters, target.Nodes, target.Change)
                : null;
    }

    private Entry CurrentAssignmentIn(List<Entry> entries) =>
        entries.FindLast(e => e.IsCompletion) ?? new Entry(true, world.Voters, VoterLists.NoChange);

    private List<Entry> OpenIn(List<Entry> entries)
    {
        long done = CurrentAssignmentIn(entries).Change;
        return entries.FindAll(e => !e.IsCompletion && e.Change > done);
    }
}
