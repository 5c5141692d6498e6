using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Limits what a leader sends to learners: those far behind get entries only while the partition holds one of the node's
/// <see cref="CopySlots"/>, and all are subject to the node's throttle. Voters and metadata partition learners are never limited. Used only
/// from the partition's loop.
/// </summary>
internal sealed class LearnerCopies(ReplicaContext replica)
{
    /// <summary>Limits a response to a fraction of a second's bytes, so that many learners get one within an election timeout.</summary>
    private const int ResponsesPerSecondMin = 40;

    /// <summary>A learner that makes no progress for this long stops blocking other partitions.</summary>
    private const int StalledMs = 10_000;

    private readonly Dictionary<NodeId, LearnerCopy> _copies = [];
    private IReadOnlyList<NodeId> _targetLearners = [];
    private CopySlot? _slot;
    private (ByteRate Sent, ByteRate Written)? _rates; // while it has a copy slot
    private long _sentBytes;

    /// <summary>True while this partition is copied.</summary>
    public bool HasSlot => _slot is { IsGranted: true };

    /// <summary>True when a learner waits for the throttle; cleared when the learners are next served.</summary>
    public bool IsThrottled { get; set; }

    /// <summary>Recent total copy rate of the learners.</summary>
    public long SentBytesPerSecond => _rates?.Sent.PerSecond ?? 0;

    /// <summary>Recent produce rate, counted once per learner.</summary>
    public long WrittenBytesPerSecond => (_rates?.Written.PerSecond ?? 0) * _targetLearners.Count;

    /// <summary>Estimated total bytes that the target learners lack: the missing fraction of offsets times the log size.</summary>
    public long BytesLeft
    {
        get
        {
            RaftCore core = replica.Core;
            long records = core.End - core.LogStart;
            long lacking = _targetLearners.Sum(n => Math.Clamp(core.End - (core.FindPeer(n)?.Position.Offset ?? Offset.Zero), 0, records));
            return records == 0 ? 0 : (long)((double)lacking / records * replica.Log.SizeBytes);
        }
    }

    /// <summary>True if a learner has made no progress for a long time, although nothing held it back.</summary>
    public bool IsStalled(NodeId node) => _copies.TryGetValue(node, out LearnerCopy? copy) && copy.IsStalled;

    /// <summary>Requests a copy slot while a target learner is reachable and far behind, and releases it otherwise.</summary>
    public void Update(IReadOnlyList<NodeId> targetLearners, long reassignmentId, long nowMs)
    {
        _targetLearners = targetLearners;
        bool wantsSlot = false;
        for (int i = 0; i < targetLearners.Count; i++)
        {
            if (replica.Core.FindPeer(targetLearners[i]) is { HasFetched: true } learner && replica.Env.Peers.IsReachable(learner.Node))
            {
                LearnerCopy copy = CopyOf(learner.Node);
                copy.Observe(learner, isServed: _rates is not null && !IsWaitingForThrottle(copy, nowMs), nowMs);
                wantsSlot |= !learner.IsKeepingUp && !copy.IsStalled;
            }
        }

        if (!wantsSlot || _slot?.ReassignmentId != reassignmentId)
        {
            ReleaseSlot();
        }

        if (wantsSlot && _slot is null && !replica.IsMetadata)
        {
            _slot = new CopySlot(reassignmentId, replica.Number, replica.Scheduler.Schedule);
            replica.Env.Learners.Slots.Add(_slot);
        }

        Measure(HasSlot || (wantsSlot && replica.IsMetadata), nowMs);
    }

    /// <summary>Resets the state, because no learner is needed or this replica does not lead.</summary>
    public void Reset()
    {
        ReleaseSlot();
        _copies.Clear();
        _targetLearners = [];
        _rates = null;
    }

    /// <summary>How many bytes of entries a peer may get now, at most <paramref name="bytesMax"/>; 0 when it has to wait.</summary>
    public int BytesAllowed(Progress peer, int bytesMax)
    {
        if (peer.IsVoter || replica.IsMetadata)
        {
            return bytesMax;
        }

        // A learner outside the target is left over from a reassignment, or belongs to one that this node has not read yet.
        bool isServed = _targetLearners.Contains(peer.Node)
            ? HasSlot || peer.IsKeepingUp || IsStalled(peer.Node)
            : peer.ReassignmentId <= replica.Core.VoterConfig.ReassignmentId;
        long rate = replica.Env.MoveBytesPerSecond();
        if (!isServed || rate == 0)
        {
            return isServed ? bytesMax : 0;
        }

        MoveThrottle throttle = replica.Env.Learners.Sent;
        long nowMs = replica.Self.MonotonicMs;
        LearnerCopy copy = CopyOf(peer.Node);
        copy.Ticket ??= throttle.Charge(0, rate, nowMs);
        if (throttle.IsPaid(copy.Ticket.Value, rate, nowMs))
        {
            return (int)Math.Clamp(rate / ResponsesPerSecondMin, 1, bytesMax);
        }

        IsThrottled = true;
        copy.ProgressAtMs = nowMs;
        return 0;
    }

    /// <summary>Records bytes of entries sent to a peer.</summary>
    public void OnSent(Progress peer, int bytes)
    {
        if (peer.IsVoter)
        {
            return;
        }

        _sentBytes += bytes;
        long rate = replica.IsMetadata ? 0 : replica.Env.MoveBytesPerSecond();
        if (rate > 0)
        {
            CopyOf(peer.Node).Ticket = replica.Env.Learners.Sent.Charge(bytes, rate, replica.Self.MonotonicMs);
        }
    }

    /// <summary>Batches are sent whole, so one response can use a minute of a low throttle. The learner does not fetch meanwhile.</summary>
    private bool IsWaitingForThrottle(LearnerCopy copy, long nowMs) =>
        copy.Ticket is { } ticket && !replica.Env.Learners.Sent.IsPaid(ticket, replica.Env.MoveBytesPerSecond(), nowMs);

    private void Measure(bool isCopying, long nowMs)
    {
        _rates = isCopying ? _rates ?? (new ByteRate(_sentBytes, nowMs), new ByteRate(replica.AppendedBytes, nowMs)) : null;
        _rates?.Sent.Sample(_sentBytes, nowMs);
        _rates?.Written.Sample(replica.AppendedBytes, nowMs);
        if (_slot is not null)
        {
            _slot.WrittenBytesPerSecond = WrittenBytesPerSecond;
        }
    }

    private void ReleaseSlot()
    {
        if (_slot is { } slot)
        {
            _slot = null;
            replica.Env.Learners.Slots.Remove(slot);
        }
    }

    private LearnerCopy CopyOf(NodeId node)
    {
        if (!_copies.TryGetValue(node, out LearnerCopy? copy))
        {
            _copies.Add(node, copy = new LearnerCopy { ProgressAtMs = replica.Self.MonotonicMs });
        }

        return copy;
    }

    /// <summary>The state of the copy to one learner.</summary>
    private sealed class LearnerCopy
    {
        private LogPosition _position;

        /// <summary>Its ticket in the throttle's queue.</summary>
        public long? Ticket { get; set; }

        /// <summary>When it last made progress, or was held back.</summary>
        public long ProgressAtMs { get; set; }

        public bool IsStalled { get; private set; }

        public void Observe(Progress learner, bool isServed, long nowMs)
        {
            bool hasMoved = learner.Position != _position || learner.IsKeepingUp;
            _position = learner.Position;
            if (hasMoved || !isServed)
            {
                ProgressAtMs = nowMs;
            }

            IsStalled = !hasMoved && (IsStalled || nowMs - ProgressAtMs >= StalledMs);
        }
    }
}
