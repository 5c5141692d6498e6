using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>A message in flight, with the entries of a fetch result.</summary>
internal sealed record Packet(RaftSender From, NodeId To, RaftMessage Message, IReadOnlyList<LogEntry> Entries);

/// <summary>
/// A few replicas of one partition and the network between them, driven step by step by a test. Every event is recorded, and the invariants
/// are checked after every step.
/// </summary>
internal sealed class World
{
    private readonly Invariants _invariants;
    private readonly List<string> _notes = [];
    private readonly VoterSets _initialVoters;

    /// <summary>Creates the initial voters, the initial learners, and spare nodes that have no replica yet.</summary>
    public World(IReadOnlyList<NodeId> voters, IReadOnlyList<NodeId> observers, ulong seed = 1, IReadOnlyList<NodeId>? spare = null)
    {
        Voters = voters;
        _initialVoters = VoterSets.Of(voters);
        Moves = new Reassignments(this);
        Seed = seed;
        Replicas = [.. voters.Concat(observers).Concat(spare ?? []).Select(n => new Replica(this, n))];
        _invariants = new Invariants(this);
        foreach (Replica replica in Replicas)
        {
            if (spare?.Contains(replica.Id) == true)
            {
                replica.Vanish();
            }
            else
            {
                replica.Start();
            }
        }
    }

    /// <summary>The initial voters.</summary>
    public IReadOnlyList<NodeId> Voters { get; }

    public Reassignments Moves { get; }

    public IReadOnlyList<Replica> Replicas { get; }

    public ulong Seed { get; }

    public List<Packet> Network { get; } = [];

    /// <summary>Packets set aside, to be delivered late.</summary>
    public Dictionary<string, Packet> Late { get; } = [];

    public int EntriesPerResponse { get; set; } = 1;

    public bool IsMemoryTopic { get; set; }

    public bool IsNoting { get; set; } = true;

    public bool IsNotingMessages { get; set; } = true;

    public Invariants Invariants => _invariants;

    public Replica this[string name] => this[Replica.IdOf(name)];

    public Replica this[NodeId id] => Replicas.First(r => r.Id == id);

    /// <summary>Creates replicas from these logs. Each log lists the epochs of its records, such as "1 1 4".</summary>
    public static World Of(Epoch epoch, params string[] logs)
    {
        var world = new World([.. Enumerable.Range(1, logs.Length).Select(v => new NodeId(v))], []);
        for (int i = 0; i < logs.Length; i++)
        {
            Replica replica = world.Replicas[i];
            replica.Kill();
            replica.Found(new HardState(epoch, NodeId.None, default), logs[i]);
            replica.Start();
        }

        return world;
    }

    public RaftConfig Config(NodeId self, DirectoryId directory, bool hasVotingRights)
    {
        IReadOnlyList<NodeId> voters = Voters;
#if INJECTED
        voters = InjectedBugs.Has(43) && !Voters.Contains(self) ? [self] : voters;
#endif
        return new RaftConfig(self, directory, voters, hasVotingRights) { Seed = (Seed * 31) + (ulong)self.Value, EpochBumpTicks = 30 };
    }

    /// <summary>The voter sets that apply under an epoch marker (R31).</summary>
    public VoterSets VoterSetsOf(EpochMarker marker) => marker.VoterSets ?? _initialVoters;

    public void Note(string what)
    {
        if (IsNoting)
        {
            _notes.Add(what);
        }
    }

    public List<string> TakeNotes()
    {
        List<string> notes = [.. _notes];
        _notes.Clear();
        return notes;
    }

    public void Send(Replica from, NodeId to, RaftMessage message, IReadOnlyList<LogEntry> entries)
    {
        var packet = new Packet(new RaftSender(from.Id, from.Directory), to, message, entries);
        Network.Add(packet);
        if (IsNoting && IsNotingMessages)
        {
            Note(Rendering.Of(packet));
        }
    }

    /// <summary>Delivers a packet. It is lost if the receiver is down.</summary>
    public void Deliver(Packet packet, bool isRefused = false)
    {
        Network.Remove(packet);
        Replica to = this[packet.To];
        if (!to.IsUp)
        {
            return;
        }

        if (packet.Message is FetchResult result)
        {
            to.Take(packet.From, result, packet.Entries, isRefused);
        }
        else
        {
            to.Core.Receive(packet.From, packet.Message);
        }

        Settle(to);
    }

    /// <summary>Applies the effects of an event at a replica, and checks all invariants.</summary>
    public void Settle(Replica replica)
    {
        if (replica.IsUp)
        {
            replica.CarryOut();
        }

        _invariants.Check();
    }
}
