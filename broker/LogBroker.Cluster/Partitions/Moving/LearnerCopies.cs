using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// What a leader sends to learners: those that are far behind get items while the partition has its turn, and all within the node's
/// throttle. Voters, and the learners of the metadata partition, are never held back. Owned by the partition's loop.
/// </summary>
internal sealed class LearnerCopies(ReplicaContext replica)
{
    /// <summary>One answer carries so small a part of a second's bytes that many learners get theirs within an election timeout.</summary>
    private const int AnswersPerSecondMin = 40;

    /// <summary>A learner that takes nothing for this long does not keep other partitions waiting.</summary>
    private const int StalledMs = 10_000;

    private readonly Dictionary<NodeId, Copy> _copies = [];
    private IReadOnlyList<NodeId> _wanted = [];
    private CopyTurn? _turn;
    private (ByteRate Sent, ByteRate Written)? _rates; // while it has its turn
    private long _sentBytes;

    /// <summary>True while this partition is copied.</summary>
    public bool HasTurn => _turn is { IsGranted: true };

    /// <summary>True when a learner waits for the throttle; cleared by whoever serves the learners again.</summary>
    public bool IsThrottled { get; set; }

    /// <summary>How fast the learners have copied lately, in sum.</summary>
    public long SentBytesPerSecond => _rates?.Sent.PerSecond ?? 0;

    /// <summary>What producers have written lately, once for each learner.</summary>
    public long WrittenBytesPerSecond => (_rates?.Written.PerSecond ?? 0) * _wanted.Count;

    /// <summary>About how many bytes the wanted learners lack, in sum: their share of the offsets, of the size of the log.</summary>
    public long BytesLeft
    {
        get
        {
            RaftCore core = replica.Core;
            long records = core.End - core.LogStart;
            long lacking = _wanted.Sum(n => Math.Clamp(core.End - (core.FindPeer(n)?.Position.Offset ?? Offset.Zero), 0, records));
            return records == 0 ? 0 : (long)((double)lacking / records * replica.Log.SizeBytes);
        }
    }

    /// <summary>True when a learner has taken nothing for long, though it could.</summary>
    public bool IsStalled(NodeId node) => _copies.TryGetValue(node, out Copy? copy) && copy.IsStalled;

    /// <summary>Asks for a turn while one of the wanted learners is there and far behind, and gives it back when none is.</summary>
    public void Look(IReadOnlyList<NodeId> wanted, long change, long nowMs)
    {
        _wanted = wanted;
        bool wantsTurn = false;
        for (int i = 0; i < wanted.Count; i++)
        {
            if (replica.Core.FindPeer(wanted[i]) is { HasFetched: true } learner && replica.Env.Peers.IsHeard(learner.Voter))
            {
                Copy copy = CopyOf(learner.Voter);
                copy.Look(learner, isServed: _rates is not null && !OwesThrottle(copy, nowMs), nowMs);
                wantsTurn |= !learner.IsNear && !copy.IsStalled;
            }
        }

        if (!wantsTurn || _turn?.Change != change)
        {
            GiveTurnBack();
        }

        if (wantsTurn && _turn is null && !replica.IsMetadata)
        {
            _turn = new CopyTurn(change, replica.Number, replica.Turns.Schedule);
            replica.Env.Learners.Turns.Add(_turn);
        }

        Measure(HasTurn || (wantsTurn && replica.IsMetadata), nowMs);
    }

    /// <summary>No learner is wanted, or this replica does not lead.</summary>
    public void Rest()
    {
        GiveTurnBack();
        _copies.Clear();
        _wanted = [];
        _rates = null;
    }

    /// <summary>How many bytes of items a peer may get now, at most <paramref name="bytesMax"/>; 0 when it has to wait.</summary>
    public int BytesAllowed(Progress peer, int bytesMax)
    {
        if (peer.IsVoter || replica.IsMetadata)
        {
            return bytesMax;
        }

        // One that is not wanted is left over from a change, or was made for a wish that this node has not read yet.
        bool isServed = _wanted.Contains(peer.Voter)
            ? HasTurn || peer.IsNear || IsStalled(peer.Voter)
            : peer.MadeFor <= replica.Core.Lists.Change;
        long rate = replica.Env.MoveBytesPerSecond();
        if (!isServed || rate == 0)
        {
            return isServed ? bytesMax : 0;
        }

        MoveThrottle throttle = replica.Env.Learners.Sent;
        long nowMs = replica.Env.RunningMs;
        Copy copy = CopyOf(peer.Voter);
        copy.Ticket ??= throttle.Charge(0, rate, nowMs);
        if (throttle.IsPaid(copy.Ticket.Value, rate, nowMs))
        {
            return (int)Math.Clamp(rate / AnswersPerSecondMin, 1, bytesMax);
        }

        IsThrottled = true;
        copy.MovedAtMs = nowMs;
        return 0;
    }

    /// <summary>So many bytes of items go to a peer.</summary>
    public void NoteSent(Progress peer, int bytes)
    {
        if (peer.IsVoter)
        {
            return;
        }

        _sentBytes += bytes;
        if (!replica.IsMetadata && replica.Env.MoveBytesPerSecond() is > 0 and var rate)
        {
            CopyOf(peer.Voter).Ticket = replica.Env.Learners.Sent.Charge(bytes, rate, replica.Env.RunningMs);
        }
    }

    /// <summary>A batch goes whole, so one answer can use up a minute of a low throttle. The learner asks for nothing meanwhile.</summary>
    private bool OwesThrottle(Copy copy, long nowMs) =>
        copy.Ticket is { } ticket && !replica.Env.Learners.Sent.IsPaid(ticket, replica.Env.MoveBytesPerSecond(), nowMs);

    private void Measure(bool isCopying, long nowMs)
    {
        _rates = isCopying ? _rates ?? (new ByteRate(_sentBytes, nowMs), new ByteRate(replica.AppendedBytes, nowMs)) : null;
        _rates?.Sent.Sample(_sentBytes, nowMs);
        _rates?.Written.Sample(replica.AppendedBytes, nowMs);
        if (_turn is not null)
        {
            _turn.WrittenBytesPerSecond = WrittenBytesPerSecond;
        }
    }

    private void GiveTurnBack()
    {
        if (_turn is { } turn)
        {
            _turn = null;
            replica.Env.Learners.Turns.Remove(turn);
        }
    }

    private Copy CopyOf(NodeId node)
    {
        if (!_copies.TryGetValue(node, out Copy? copy))
        {
            _copies.Add(node, copy = new Copy { MovedAtMs = replica.Env.RunningMs });
        }

        return copy;
    }

    /// <summary>The stream of items to one learner.</summary>
    private sealed class Copy
    {
        private LogPosition _position;

        /// <summary>Its place at the throttle.</summary>
        public long? Ticket { get; set; }

        /// <summary>When it last took something, or had no chance to.</summary>
        public long MovedAtMs { get; set; }

        public bool IsStalled { get; private set; }

        public void Look(Progress learner, bool isServed, long nowMs)
        {
            bool hasMoved = learner.Position != _position || learner.IsNear;
            _position = learner.Position;
            MovedAtMs = hasMoved || !isServed ? nowMs : MovedAtMs;
            IsStalled = !hasMoved && (IsStalled || nowMs - MovedAtMs >= StalledMs);
        }
    }
}
