using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>The clocks in a heartbeat, in milliseconds since 1970-01-01.</summary>
/// <param name="OwnMs">The clock of the sender's machine.</param>
/// <param name="AgreedMs">The time that the sender has from a majority, or 0.</param>
/// <param name="DeletionMs">The sender's <see cref="DeletionClock"/>, or 0 until that has a time.</param>
public readonly record struct ClockReport(long OwnMs, long AgreedMs, long DeletionMs);

/// <summary>What a node's time rests on.</summary>
public enum ClockBasis
{
    /// <summary>Too few clocks are known since the node started. Nothing expires.</summary>
    None,

    /// <summary>The clocks of a majority are known, but differ. Stamps take the later time, and expiry the earlier one.</summary>
    Disputed,

    /// <summary>This machine's clock alone, because the node has no peers.</summary>
    Own,

    /// <summary>No majority agrees now. The time that one last agreed on continues monotonically, and so misses a suspension.</summary>
    LastAgreed,

    /// <summary>The clocks of a majority agree.</summary>
    Agreed,
}

/// <summary>
/// The time that a majority of the nodes agrees on (R60 in docs/internals/replication.md). Each clock is kept as its offset from this
/// process's monotonic time. Reads no clock itself. Thread-safe; <see cref="Estimate"/> takes no lock.
/// </summary>
public sealed class ClusterClock(ClockBasis initial)
{
    /// <summary>A node uses its own clock while it is this close to the majority's.</summary>
    internal const long ToleranceMs = 5_000;

    /// <summary>Clocks that differ by more than this do not agree.</summary>
    internal const long AgreementMs = 60_000;

    /// <summary>A heartbeat that may have been in flight for longer says nothing about its sender's clock.</summary>
    private const long RoundTripMsMax = 2_000;

    private const long ReportAgeMsMax = 3_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, PeerClock> _peers = [];
    private readonly List<long> _offsets = [];
    private volatile ClockEstimate _estimate = new(initial, 0, 0, long.MaxValue, 0);
    private long? _ownOffsetMs;

    /// <summary>
    /// When this machine's clock last jumped. Monotonic time may have stood still then, so an earlier round trip has an unknown length.
    /// </summary>
    private long _jumpedAtMs;

    public ClockEstimate Estimate => _estimate;

    /// <param name="from">The peer.</param>
    /// <param name="report">The clocks in its heartbeat.</param>
    /// <param name="echoedMs">When this node sent the heartbeat that the peer echoes, in monotonic time; 0 if it echoes none.</param>
    /// <param name="monotonicMs">Now.</param>
    internal void OnHeartbeat(NodeId from, ClockReport report, long echoedMs, long monotonicMs)
    {
        if (monotonicMs - echoedMs <= RoundTripMsMax)
        {
            lock (_lock)
            {
                _peers[from] = new PeerClock(report, echoedMs, monotonicMs);
            }
        }
    }

    /// <summary>Compares this machine's clock with those of the cluster's other members.</summary>
    internal void Update(IReadOnlyList<ClusterNode> others, long ownMs, long monotonicMs)
    {
        lock (_lock)
        {
            long own = ownMs - monotonicMs;
            if (_ownOffsetMs is { } before && Math.Abs(own - before) > ToleranceMs)
            {
                _jumpedAtMs = monotonicMs;
            }

            _ownOffsetMs = own;
            _offsets.Clear();
            _offsets.Add(own);
            long? peersAgreed = null;
            for (int i = 0; i < others.Count; i++)
            {
                if (!_peers.TryGetValue(others[i].Node, out PeerClock peer))
                {
                    continue;
                }

                if (monotonicMs - peer.ReceivedMs <= ReportAgeMsMax && peer.EchoedMs >= _jumpedAtMs)
                {
                    _offsets.Add(peer.Report.OwnMs - peer.ReceivedMs);
                    peersAgreed ??= peer.Report.AgreedMs != 0 ? peer.Report.AgreedMs - peer.ReceivedMs : null;
                }
            }

            _offsets.Sort();
            _estimate = Decide(Quorum.Majority(others.Count + 1), own, peersAgreed);
        }
    }

    private ClockEstimate Decide(int majority, long own, long? peersAgreed)
    {
        // A majority says that it is at least the earliest time, and a majority that it is at most the latest.
        bool hasMajority = _offsets.Count >= majority;
        long earliest = hasMajority ? _offsets[^majority] : _offsets[0];
        long latest = hasMajority ? _offsets[majority - 1] : _offsets[^1];
        if (hasMajority && latest - earliest <= AgreementMs)
        {
            long agreed = own >= earliest - ToleranceMs && own <= latest + ToleranceMs ? own : earliest;
            return Reuse(ClockBasis.Agreed, agreed, agreed, ToleranceMs, own);
        }

        if ((_estimate.HasAgreedTime ? _estimate.EarliestOffsetMs : peersAgreed) is { } last)
        {
            return Reuse(ClockBasis.LastAgreed, last, last, ownWithinMs: 0, own);
        }

        return Reuse(hasMajority ? ClockBasis.Disputed : ClockBasis.None, earliest, latest, ownWithinMs: 0, own);
    }

    /// <summary>An idle node allocates nothing: its two clocks differ by a millisecond of rounding from tick to tick.</summary>
    private ClockEstimate Reuse(ClockBasis basis, long earliest, long latest, long ownWithinMs, long own)
    {
        ClockEstimate last = _estimate;
        bool isSame = last.Basis == basis
            && last.OwnWithinMs == ownWithinMs
            && Math.Abs(last.EarliestOffsetMs - earliest) <= 1
            && Math.Abs(last.LatestOffsetMs - latest) <= 1
            && Math.Abs(last.OwnOffsetMs - own) <= 1;
        return isSame ? last : new ClockEstimate(basis, earliest, latest, ownWithinMs, own);
    }

    private readonly record struct PeerClock(ClockReport Report, long EchoedMs, long ReceivedMs);
}

/// <summary>The earliest and the latest time that it may be, as offsets from monotonic time. They are equal unless clocks differ.</summary>
/// <param name="Basis">What they rest on.</param>
/// <param name="EarliestOffsetMs">For schedules and expiry.</param>
/// <param name="LatestOffsetMs">For stamps.</param>
/// <param name="OwnWithinMs">The machine's clock is used in their place while it is this close.</param>
/// <param name="OwnOffsetMs">The machine's clock when the clocks were compared.</param>
public sealed record ClockEstimate(ClockBasis Basis, long EarliestOffsetMs, long LatestOffsetMs, long OwnWithinMs, long OwnOffsetMs)
{
    public bool HasAgreedTime => Basis is ClockBasis.Agreed or ClockBasis.LastAgreed;

    /// <summary>True if the time may be stored, for a later expiry to count from it.</summary>
    public bool IsKnown => HasAgreedTime || Basis == ClockBasis.Own;

    public long SpreadMs => Basis == ClockBasis.Disputed ? LatestOffsetMs - EarliestOffsetMs : 0;

    internal long EarliestMs(long ownMs, long monotonicMs) => OwnIfClose(ownMs, monotonicMs + EarliestOffsetMs);

    internal long LatestMs(long ownMs, long monotonicMs) => OwnIfClose(ownMs, monotonicMs + LatestOffsetMs);

    /// <summary>Includes the machine's clock, unless a majority has outvoted that since it last jumped.</summary>
    internal (long FromMs, long ToMs) PossibleTimes(long ownMs, long monotonicMs)
    {
        long earliestMs = EarliestMs(ownMs, monotonicMs);
        long latestMs = LatestMs(ownMs, monotonicMs);
        bool isCurrent = Basis == ClockBasis.Agreed && Math.Abs(ownMs - monotonicMs - OwnOffsetMs) <= ClusterClock.ToleranceMs;
        return isCurrent ? (earliestMs, latestMs) : (Math.Min(earliestMs, ownMs), Math.Max(latestMs, ownMs));
    }

    /// <summary>The latest possible time, which is final if all possible times agree.</summary>
    internal AppendTime AppendTime(long ownMs, long monotonicMs)
    {
        (long fromMs, long toMs) = PossibleTimes(ownMs, monotonicMs);
        if (Basis == ClockBasis.None)
        {
            return new AppendTime(toMs, TimeCertainty.Unconfirmed);
        }

        return new AppendTime(toMs, toMs - fromMs <= ClusterClock.AgreementMs ? TimeCertainty.Final : TimeCertainty.Provisional);
    }

    private long OwnIfClose(long ownMs, long estimatedMs) => Math.Abs(ownMs - estimatedMs) <= OwnWithinMs ? ownMs : estimatedMs;
}
