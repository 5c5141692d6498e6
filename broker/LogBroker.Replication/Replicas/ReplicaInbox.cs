using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Input from other threads for one replica's Raft core: peer messages, persisted hard states, completed flushes, ticks and node events.
/// Any thread enqueues and schedules the replica; its poll dequeues. Thread-safe.
/// </summary>
public sealed class ReplicaInbox(ReplicaContext replica) : IFlushListener, IHardStateListener
{
    /// <summary>Maximum queued messages. Further ones are dropped; senders retry those that matter.</summary>
    private const int MessagesMax = 10_000;

    private readonly LockedQueue<InboundMessage> _messages = new();
    private readonly LockedQueue<HardState> _written = new();
    private readonly Lock _flushedLock = new();
    private FlushMark? _flushed;
    private int _tickIsDue;
    private bool _isLeaderReachable;

    public PartitionId Partition => replica.Id;

    /// <summary>Queues a peer message, and takes ownership of its buffer.</summary>
    internal void Deliver(PeerIdentity from, PartitionMessage message)
    {
        if (_messages.Count >= MessagesMax)
        {
            message.Received?.Return();
            return;
        }

        if (message.Received is { } entries)
        {
            replica.Scheduler.OnBytesWaiting(entries.Length);
        }

        _messages.Enqueue(new InboundMessage(from, message));
        replica.Scheduler.ScheduleSubmitted();
    }

    public void HardStateWritten(HardState state)
    {
        _written.Enqueue(state);
        replica.Scheduler.Schedule();
    }

    /// <summary>The log is durable up to a mark. On the thread of a flush lane; a later mark supersedes an earlier one.</summary>
    public void Flushed(PartitionLog log, FlushMark mark)
    {
        lock (_flushedLock)
        {
            _flushed = mark;
        }

        replica.Scheduler.Schedule();
    }

    /// <summary>An election tick. Ticks that the loop misses are dropped, so a starved loop causes no elections.</summary>
    public void Tick(bool isLeaderReachable)
    {
        Volatile.Write(ref _isLeaderReachable, isLeaderReachable);
        Volatile.Write(ref _tickIsDue, 1);
        replica.Scheduler.Schedule();
    }

    /// <summary>A node certainly no longer leads the partition: it has stopped, restarted, left, or said so.</summary>
    internal void LeaderGone(NodeId node) => replica.Scheduler.Post(() => replica.Core.LeaderGone(node));

    /// <summary>A node reports that it leads the partition.</summary>
    internal void OnLeaderClaim(NodeId leader, Epoch epoch) => replica.Scheduler.Post(() => replica.Core.OnLeaderClaim(leader, epoch));

    /// <summary>A peer connection was re-established; messages in flight in either direction may be lost.</summary>
    internal void LinkUp(NodeId peer)
    {
        NodeId leader = replica.View.Leader; // may be outside the voter sets known here, and may have learners
        if (!replica.Voters.Contains(peer) && leader != peer && leader != replica.Self.Id)
        {
            return;
        }

        replica.Scheduler.Post(() =>
        {
            replica.Core.PeerLost(peer);
            if (replica.Core.Leader == peer)
            {
                replica.Core.Refresh();
            }
        });
    }

    internal bool TryTakeMessage(out InboundMessage inbound) => _messages.TryDequeue(out inbound);

    internal bool TryTakeWritten(out HardState state) => _written.TryDequeue(out state);

    /// <summary>How far the log was flushed since the last call, or null.</summary>
    internal FlushMark? TakeFlushed()
    {
        lock (_flushedLock)
        {
            FlushMark? mark = _flushed;
            _flushed = null;
            return mark;
        }
    }

    /// <summary>The newest tick since the last call, or null.</summary>
    internal RaftTick? TakeTick()
    {
        if (Interlocked.Exchange(ref _tickIsDue, 0) == 0)
        {
            return null;
        }

        VoterSets voterSets = replica.Core.VoterConfig;
        PeerRouter peers = replica.Env.Peers;
        return new RaftTick(
            Volatile.Read(ref _isLeaderReachable), peers.CountReachable(voterSets.Voters), peers.CountReachable(voterSets.Next));
    }
}

/// <summary>A message of another replica.</summary>
internal readonly record struct InboundMessage(PeerIdentity From, PartitionMessage Message);
