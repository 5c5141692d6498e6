using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// State shared by the components of one replica: its log, Raft core, topic and published leader state. Each component owns the rest.
/// Ownership: <see cref="Core"/> and all mutations belong to the partition's loop. Any thread may read the topic, the leader state, the
/// voters, the lifecycle stage and what the log publishes, and may use <see cref="Scheduler"/>. Rules: docs/internals/replication.md.
/// </summary>
public sealed class ReplicaContext(
    ReplicaEnvironment env, ReplicaScheduler scheduler, PartitionLog log, RaftCore core, ReplicaIdentity identity)
{
    private ReplicaView _view = ReplicaView.Starting;
    private ReplicaView _lastFollowed = ReplicaView.Starting;
    private TopicInfo _topic = null!;
    private string? _stateName;
    private volatile ReplicaLifecycle _life;
    private volatile VoterSets _voterConfig = core.VoterConfig;
    private volatile IReadOnlyList<NodeId> _voters = AllVoters(core.VoterConfig);

    public ReplicaEnvironment Env => env;

    internal LocalNode Self { get; } = env.Self;

    internal ReplicaScheduler Scheduler => scheduler;

    internal PartitionLog Log => log;

    /// <summary>Decides elections, replication and the high watermark; the replica applies its decisions.</summary>
    internal RaftCore Core => core;

    /// <summary>This replica's identity when it was opened.</summary>
    public ReplicaIdentity Identity => identity;

    /// <summary>The voter sets of the log's last epoch marker (R31).</summary>
    internal VoterSets VoterConfig => _voterConfig;

    /// <summary>All nodes in <see cref="VoterConfig"/>, the preferred leader first. Immutable.</summary>
    internal IReadOnlyList<NodeId> Voters => _voters;

    internal PartitionId Id => log.Id;

    /// <summary>True for the replica of the metadata partition, whose learners are never throttled or queued (R43).</summary>
    public bool IsMetadata => log.Id.Topic == MetadataPartition.TopicId;

    /// <summary>Bytes that producers have appended since the replica was opened. Only the partition loop writes it.</summary>
    public long AppendedBytes { get; set; }

    /// <summary>The records in <see cref="AppendedBytes"/>.</summary>
    public long AppendedRecords { get; set; }

    /// <summary>The expected next leader, sent in acknowledgements while a reassignment removes this one. Partition loop only.</summary>
    internal NodeId NextLeader { get; set; }

    /// <summary>The partition's index in its topic.</summary>
    public required int Index { get; init; }

    /// <summary>Sequence number of this replica in the process, in the order of opening.</summary>
    public required int Number { get; init; }

    /// <summary>The topic, as the replica has applied it in a poll.</summary>
    public required TopicInfo Topic
    {
        get => Volatile.Read(ref _topic);
        set => Volatile.Write(ref _topic, value);
    }

    /// <summary>
    /// The topic, as this node's metadata has it; up to one poll newer than <see cref="Topic"/>. Batches are validated against it, so a
    /// change of settings applies as soon as this node has it. Any thread.
    /// </summary>
    public required TopicInfo LatestTopic { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    internal TopicPartition Name => new(Topic.Name, Index);

    /// <summary>The label of this topic's metrics.</summary>
    public required KeyValuePair<string, object?> TopicTag { get; init; }

    internal ReplicaHooks Hooks { get; } = new();

    /// <summary>The records before the local log; null for an internal topic. Set before the first poll.</summary>
    public IArchivedLog? Archive { get; set; }

    /// <summary>See <see cref="IArchivedLog.Start"/>. Any thread.</summary>
    public Offset Start => Archive?.Start ?? log.Bounds.LogStart;

    /// <summary>See <see cref="IArchivedLog.KnownStart"/>. Any thread.</summary>
    public Offset? KnownStart => Archive is null ? log.Bounds.LogStart : Archive.KnownStart;

    /// <summary>The part of the log that read_committed consumers may see. Any thread may read it.</summary>
    public StableLog Stable { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = StableLog.WithoutTransactions;

    /// <summary>Any thread.</summary>
    public Offset LastStableOffset
    {
        get
        {
            LogBounds bounds = log.Bounds; // must be read before Stable; StableLog explains why
            return Stable.LastStableOffset(bounds);
        }
    }

    /// <summary>Records before this offset count as committed only once they are fsynced, even with durability=memory. Loop only.</summary>
    internal Offset FsyncUntil { get; set; } = Offset.Zero;

    /// <summary>True if what was just appended must be flushed. Partition loop only.</summary>
    internal bool NeedsFlush => !core.CommitsBeforeFsync || core.Durable.Offset < FsyncUntil;

    /// <summary>The leader state published to other threads.</summary>
    internal ReplicaView View => Volatile.Read(ref _view);

    /// <summary>The latest published state in which another node was the leader.</summary>
    internal ReplicaView LastFollowed => Volatile.Read(ref _lastFollowed);

    /// <summary>See <see cref="PartitionReplica.CorrectedView"/>; written by the tick thread.</summary>
    internal ReplicaView? CorrectedView { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    internal ReplicaLifecycle Lifecycle
    {
        get => _life;
        set => _life = value;
    }

    /// <summary>True while the replica is running and its log is not damaged.</summary>
    internal bool IsHealthy => Lifecycle == ReplicaLifecycle.Running && log.CloseReason is null;

    /// <summary>True if the replica is stopping because its topic was deleted.</summary>
    internal bool IsTopicDeleted { get; set; }

    /// <summary>True once this leadership has served; its appends enter the producer table before they commit. Loop only.</summary>
    internal bool HasServed { get; set; }

    /// <summary>True when this replica serves, or follows a reachable leader.</summary>
    internal bool HasLeader
    {
        get
        {
            ReplicaView view = View;
            return view.Serves || (view.Leader != NodeId.None && view.Leader != env.Self.Id && env.Peers.IsReachable(view.Leader));
        }
    }

    /// <summary>
    /// Publishes a new leader state. Peers learn from it what this node leads, so every change must be published (R28). An unchanged state
    /// wakes nothing, or each poll would trigger the next.
    /// </summary>
    internal void Publish(ReplicaView view)
    {
        if (view == _view)
        {
            return;
        }

        Volatile.Write(ref _view, view);
        if (view.Leader != NodeId.None && view.Leader != Self.Id)
        {
            Volatile.Write(ref _lastFollowed, view);
        }

        env.Peers.OnLeaderStateChanged(Id);
        Hooks.Each(static hook => hook.OnLeaderChanged());
    }

    /// <summary>Publishes the core's voter sets if an epoch marker has changed them.</summary>
    internal void PublishVoters()
    {
        if (!ReferenceEquals(core.VoterConfig, _voterConfig))
        {
            _voters = AllVoters(core.VoterConfig);
            _voterConfig = core.VoterConfig;
        }
    }

    /// <summary>
    /// Sets whether the core commits records before their fsync, from the topic's durability and <see cref="FsyncUntil"/>.
    /// </summary>
    internal void ApplyDurability()
    {
        bool isMemory = Topic.Config.Durability == TopicDurability.Memory && !(HasServed && core.HighWatermark < FsyncUntil);
        if (isMemory != core.CommitsBeforeFsync)
        {
            core.CommitBeforeFsync(isMemory);
        }
    }

    /// <summary>Includes the log in the next group commit.</summary>
    internal void RequestFlush() => env.Threads.Flushes.Request(log);

    /// <summary>Writes to the state store. A write that fails ends the process.</summary>
    public void WriteState(StateBatch batch, bool sync) => env.Logs.StoreState(batch, _stateName ??= $"state of partition {Name}", sync);

    /// <summary>The error for a leader-only request, or null if this replica may serve it.</summary>
    /// <param name="view">The leader state on which the response is based.</param>
    /// <param name="requested">The leader epoch that the caller expects, or none.</param>
    public BrokerError? CheckServesAsLeader(ReplicaView view, Epoch requested)
    {
        if (log.CloseReason is not null)
        {
            return Quarantined();
        }

        return view.Serves ? PartitionErrors.CheckEpoch(Name, requested, view) : NotLeader(view);
    }

    /// <summary>
    /// The error for a read, or null. Records below any replica's high watermark are committed (R29), so a new leader need not wait
    /// for its marker, and a follower serves them if the caller allows it.
    /// </summary>
    public BrokerError? CheckReadable(ReplicaView view, Epoch requested, bool allowsFollower)
    {
        bool mayRead = view.Serves || view.Leader == env.Self.Id || (allowsFollower && Lifecycle == ReplicaLifecycle.Running);
        return !mayRead || log.CloseReason is not null
            ? CheckServesAsLeader(view, requested)
            : PartitionErrors.CheckEpoch(Name, requested, view);
    }

    public BrokerError NotLeader(ReplicaView view) => PartitionErrors.NotLeader(Name, view, env.ClientAddressOf(view.Leader));

    /// <summary>The error for requests while the log is damaged. If another replica can take over, clients are sent on to it.</summary>
    internal BrokerError Quarantined()
    {
        if (Voters.All(voter => voter == Self.Id))
        {
            return PartitionErrors.Quarantined(Name, log.CloseReason!);
        }

        ReplicaView view = View;
        if (view.Leader == Self.Id)
        {
            view = view with { Leader = NodeId.None }; // it is about to step down
        }

        return PartitionErrors.QuarantinedWithPeers(Name, log.CloseReason!, view, env.ClientAddressOf(view.Leader));
    }

    /// <summary>The error that a client gets for one that the log has returned.</summary>
    public BrokerError ClientErrorOf(BrokerError ofLog) => ofLog.Code == ErrorCode.PartitionQuarantined ? Quarantined() : ofLog;

    private static IReadOnlyList<NodeId> AllVoters(VoterSets voterSets) =>
        voterSets.IsJoint ? [.. voterSets.Next.Union(voterSets.Voters)] : voterSets.Voters;
}
