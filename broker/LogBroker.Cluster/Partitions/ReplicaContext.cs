using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// What the parts of one replica share: its log, its consensus, the topic that it belongs to, and what it tells other threads about its
/// leadership. Each part owns the rest of its state by itself.
/// Ownership: <see cref="Core"/> and all that changes something here belong to the partition's loop. Any thread may read the topic, the
/// view, the voters, the life and what the log publishes, and use <see cref="Turns"/>.
/// </summary>
internal sealed class ReplicaContext(ReplicaEnvironment env, ReplicaTurns turns, PartitionLog log, RaftCore core, ReplicaIdentity identity)
{
    private ReplicaView _view = ReplicaView.Starting;
    private TopicInfo _topic = null!;
    private volatile ReplicaLife _life;
    private volatile VoterLists _lists = core.Lists;
    private volatile IReadOnlyList<NodeId> _voters = Everybody(core.Lists);

    public ReplicaEnvironment Env => env;

    public ReplicaTurns Turns => turns;

    public PartitionLog Log => log;

    /// <summary>Decides on elections, replication and the high watermark; the replica carries out what it says.</summary>
    public RaftCore Core => core;

    /// <summary>Whom this replica speaks for, as of when it was opened.</summary>
    public ReplicaIdentity Identity => identity;

    /// <summary>Who votes, by the last row of the log (R31).</summary>
    public VoterLists Lists => _lists;

    /// <summary>Everybody in <see cref="Lists"/>, the preferred leader first. Immutable.</summary>
    public IReadOnlyList<NodeId> Voters => _voters;

    public PartitionId Id => log.Id;

    /// <summary>True for the replica of the metadata partition, whose learners never wait (R43).</summary>
    public bool IsMetadata => log.Id.Topic == MetadataLog.TopicId;

    /// <summary>Bytes that producers have appended since the replica was opened. The loop's.</summary>
    public long AppendedBytes { get; set; }

    /// <summary>Whom receipts name while this replica leads a move away from itself. The loop's.</summary>
    public NodeId NextLeader { get; set; }

    /// <summary>The partition's index in its topic.</summary>
    public required int Index { get; init; }

    /// <summary>Counts the replicas of this process in the order in which they were opened.</summary>
    public required int Number { get; init; }

    /// <summary>The topic, as it is configured now.</summary>
    public required TopicInfo Topic
    {
        get => Volatile.Read(ref _topic);
        set => Volatile.Write(ref _topic, value);
    }

    public TopicPartition Name => new(Topic.Name, Index);

    /// <summary>The label of this topic's metrics.</summary>
    public required KeyValuePair<string, object?> TopicTag { get; init; }

    /// <summary>What is built on this partition's records; set before the first poll.</summary>
    public IReplicaCompanion? Companion { get; set; }

    /// <summary>What other threads know of the leadership.</summary>
    public ReplicaView View => Volatile.Read(ref _view);

    /// <summary>See <see cref="PartitionReplica.CorrectedView"/>; written by the thread of ticks.</summary>
    public ReplicaView? CorrectedView { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>How far the replica is on its way out.</summary>
    public ReplicaLife Life
    {
        get => _life;
        set => _life = value;
    }

    /// <summary>True when it goes because its topic was deleted.</summary>
    public bool IsTopicDeleted { get; set; }

    /// <summary>
    /// True since this leadership began to serve: what it appends is in the producer table before it is committed. The loop's.
    /// </summary>
    public bool HasServed { get; set; }

    /// <summary>True when this replica serves, or follows a leader that is heard.</summary>
    public bool HasLeader => View is var view
        && (view.Serves || (view.Leader != NodeId.None && view.Leader != env.Node && env.Peers.IsHeard(view.Leader)));

    /// <summary>
    /// Shows other threads another view. What this node leads is told to others from it, so every change counts (R28); saying the same
    /// again wakes nobody, or each poll would cause the next one.
    /// </summary>
    public void Publish(ReplicaView view)
    {
        if (view == _view)
        {
            return;
        }

        Volatile.Write(ref _view, view);
        env.Peers.NoteView();
        if (Companion is not null)
        {
            turns.Schedule();
        }
    }

    /// <summary>Shows other threads the lists of the core, if a row has changed them.</summary>
    public void PublishLists()
    {
        if (!ReferenceEquals(core.Lists, _lists))
        {
            _voters = Everybody(core.Lists);
            _lists = core.Lists;
        }
    }

    /// <summary>Has the next flush turn make durable what the log has.</summary>
    public void RequestFlush() => env.Flushes.Request(log);

    /// <summary>Writes to the state store. A write that fails ends the process.</summary>
    public void WriteState(StateBatch batch, bool sync)
    {
        try
        {
            env.Logs.State.Write(batch, sync);
        }
        catch (DiskException e)
        {
            env.Logs.Fatal.Fail($"state of partition {Name}", e);
            throw;
        }
    }

    /// <summary>Why this replica does not answer what only a leader may, or null.</summary>
    /// <param name="view">The view that the answer is built on.</param>
    /// <param name="asked">The leader epoch that the caller expects, or none.</param>
    public BrokerError? RefusalOfLeader(ReplicaView view, Epoch asked)
    {
        if (log.Damage is not null)
        {
            return Quarantined();
        }

        return view.Serves ? PartitionErrors.CheckEpoch(Name, asked, view) : NotLeader(view);
    }

    /// <summary>
    /// Why this replica serves no records, or null. What lies below the high watermark that it knows is committed wherever it is (R29): a
    /// new leader serves that at once, and a follower when the caller allows it.
    /// </summary>
    public BrokerError? RefusalOfRead(ReplicaView view, Epoch asked, bool allowsFollower)
    {
        bool mayRead = view.Serves || view.Leader == env.Node || (allowsFollower && Life == ReplicaLife.Running);
        return !mayRead || log.Damage is not null ? RefusalOfLeader(view, asked) : PartitionErrors.CheckEpoch(Name, asked, view);
    }

    public BrokerError NotLeader(ReplicaView view) => PartitionErrors.NotLeader(Name, view, env.ClientAddressOf(view.Leader));

    public BrokerError Quarantined() => PartitionErrors.Quarantined(Name, log.Damage!);

    private static IReadOnlyList<NodeId> Everybody(VoterLists lists) => lists.IsJoint ? [.. lists.Next.Union(lists.Voters)] : lists.Voters;
}
