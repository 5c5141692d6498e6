using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Replication;

/// <summary>
/// This node's identity, settings, clocks and logger. R60 in docs/internals/replication.md lists the users of each clock. Thread-safe.
/// </summary>
public sealed class LocalNode(TimeProvider time, bool hasPeers = false)
{
    private readonly long _started = time.GetTimestamp();
    private DeletionClock? _deletionClock;
    private DeletionClock? _keyExpiryClock;

    public required NodeSettings Settings { get; init; }

    /// <summary>True in a single-node cluster: the node leads everything, and nothing is replicated.</summary>
    public bool IsStandalone => Settings.Cluster is null;

    public required NodeId Id { get; init; }

    /// <summary>The directory id used in peer handshakes.</summary>
    public required DirectoryId Directory { get; init; }

    /// <summary>
    /// The id that replicas and the registration use: <see cref="Directory"/>, or a new one if the directory proved to be an old copy.
    /// </summary>
    public required DirectoryId ReplicaDirectory { get; set; }

    public required ILogger Log { get; init; }

    /// <summary>The cluster's defaults, as of the applied metadata.</summary>
    public DefaultValues Defaults { get => Volatile.Read(ref field) ?? Settings.Defaults; set => Volatile.Write(ref field, value); }

    /// <summary>The deletion clock of the last run; null for a new data directory.</summary>
    public DeletionClockState? EarlierDeletionClock { get; init; }

    public TimeProvider Time => time;

    public ClusterClock Clock { get; } = new(hasPeers ? ClockBasis.None : ClockBasis.Own);

    /// <summary>Milliseconds since 1970-01-01 by this machine's clock, which may be wrong.</summary>
    internal long MachineClockMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Milliseconds since 1970-01-01 by the cluster's clock, for stamps; the latest time if clocks differ.</summary>
    public long WallClockMs => hasPeers ? Clock.Estimate.LatestMs(MachineClockMs, MonotonicMs) : MachineClockMs;

    /// <summary>The same for schedules and stored timeouts; the earliest time if clocks differ.</summary>
    public long EarliestClockMs => Clock.Estimate.EarliestMs(MachineClockMs, MonotonicMs);

    /// <summary>The times that it may be, to check a producer's timestamps.</summary>
    internal (long FromMs, long ToMs) PossibleTimes => Clock.Estimate.PossibleTimes(MachineClockMs, MonotonicMs);

    /// <summary>The time from which retention counts for a record that is appended now.</summary>
    public AppendTime AppendTime => hasPeers ? Clock.Estimate.AppendTime(MachineClockMs, MonotonicMs) : MachineClockMs;

    /// <summary>How far this machine's clock is ahead of the agreed time; 0 within the tolerance, and without an agreed time.</summary>
    public long ClockOffsetMs
    {
        get
        {
            long offsetMs = Clock.Estimate.IsKnown ? MachineClockMs - WallClockMs : 0;
            return Math.Abs(offsetMs) > ClusterClock.ToleranceMs ? offsetMs : 0;
        }
    }

    /// <summary>
    /// The earliest time, for what cannot be undone. It follows a forward jump, and the time since the last run, only after a delay. It is
    /// 0, so that nothing is old, until the clocks of a majority are known.
    /// </summary>
    public long DeletionClockMs => Read(DeletionClock);

    /// <summary>The same, but it accepts the time at the start: a key that expired while the node was down is free at once.</summary>
    public long KeyExpiryClockMs => Read(KeyExpiryClock);

    /// <summary>Monotonic time in milliseconds, for deadlines and expiry, which clock jumps must not affect.</summary>
    public long MonotonicMs => Time.GetElapsedTime(_started).Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>The clocks for a heartbeat.</summary>
    internal ClockReport ReportClocks() =>
        new(MachineClockMs, Clock.Estimate.HasAgreedTime ? WallClockMs : 0, DeletionClock.AcceptedAt(MonotonicMs));

    /// <summary>Takes the clocks of a peer's heartbeat, as <see cref="ClusterClock.OnHeartbeat"/> describes them.</summary>
    internal void OnPeerClocks(NodeId from, ClockReport report, long echoedMs)
    {
        if (report.DeletionMs != 0)
        {
            DeletionClock.BeginAt(report.DeletionMs, MonotonicMs);
        }

        Clock.OnHeartbeat(from, report, echoedMs, MonotonicMs);
    }

    /// <summary>Updates <see cref="Clock"/>. Tick thread only.</summary>
    internal void CompareClocks(IReadOnlyList<ClusterNode> others) => Clock.Update(others, MachineClockMs, MonotonicMs);

    /// <summary>Lets the delayed clocks see the time, also if nothing reads them, and returns what the next run continues from.</summary>
    internal DeletionClockState? CaptureDeletionClock()
    {
        _ = KeyExpiryClockMs;
        _ = DeletionClockMs;
        return DeletionClock.StateAt(MonotonicMs);
    }

    private DeletionClock DeletionClock => _deletionClock ?? Publish(ref _deletionClock, EarlierDeletionClock, LogJump);

    private DeletionClock KeyExpiryClock => _keyExpiryClock ?? Publish(ref _keyExpiryClock, earlier: null, static (_, _) => { });

    /// <summary>Creates a clock, unless another thread was faster. LazyInitializer would allocate a delegate for each read.</summary>
    private DeletionClock Publish(ref DeletionClock? clock, DeletionClockState? earlier, Action<long, long> onJump) =>
        Interlocked.CompareExchange(ref clock, new(earlier, Settings.ClockJumpHoldMs, onJump), null) ?? clock;

    private long Read(DeletionClock clock)
    {
        ClockEstimate estimate = Clock.Estimate;
        if (estimate.Basis == ClockBasis.None)
        {
            return 0;
        }

        long monotonicMs = MonotonicMs;
        long nowMs = estimate.EarliestMs(MachineClockMs, monotonicMs);
        return estimate.IsKnown ? clock.At(nowMs, monotonicMs) : clock.AtMost(nowMs, monotonicMs);
    }

    private void LogJump(long byMs, long heldMs) => ReplicationLog.ClockJumped(Log, byMs / 1000, heldMs / 1000);
}
