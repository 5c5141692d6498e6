using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Replication;

/// <summary>This node's identity, settings, clocks and logger. Thread-safe.</summary>
internal sealed class LocalNode(TimeProvider time, bool hasPeers = false)
{
    private readonly long _started = time.GetTimestamp();
    private readonly long _wallAtStartMs = time.GetUtcNow().ToUnixTimeMilliseconds();
    private DeletionClock? _deletionClock;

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

    public TimeProvider Time => time;

    public ClusterClock Clock { get; } = new(hasPeers ? ClockBasis.None : ClockBasis.Own);

    /// <summary>Milliseconds since 1970-01-01 by this machine's clock, which may be wrong.</summary>
    public long MachineClockMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Milliseconds since 1970-01-01 by the cluster's clock: to stamp and check records.</summary>
    public long WallClockMs => hasPeers ? Clock.Estimate.LatestMs(MachineClockMs, MonotonicMs) : MachineClockMs;

    /// <summary>How far this machine's clock is ahead of the agreed time; 0 within the tolerance, and without an agreed time.</summary>
    public long ClockOffsetMs
    {
        get
        {
            long offsetMs = Clock.Estimate.IsKnown ? MachineClockMs - WallClockMs : 0;
            return Math.Abs(offsetMs) > ClusterClock.ToleranceMs ? offsetMs : 0;
        }
    }

    /// <summary>The cluster's clock for schedules and timeouts; it follows a forward jump only after a delay.</summary>
    public long SteadyClockMs => SteadyClockBy(Clock.Estimate);

    /// <summary>The same for deletion by age. It is 0, so that nothing is old, until the clocks of a majority are known.</summary>
    public long DeletionClockMs => Clock.Estimate is { Basis: not ClockBasis.None } estimate ? SteadyClockBy(estimate) : 0;

    /// <summary>Monotonic time in milliseconds, for deadlines and expiry, which clock jumps must not affect.</summary>
    public long MonotonicMs => Time.GetElapsedTime(_started).Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>The clocks for a heartbeat.</summary>
    public ClockReport ReportClocks() => new(MachineClockMs, Clock.Estimate.Basis == ClockBasis.Agreed ? WallClockMs : 0);

    /// <summary>Updates <see cref="Clock"/>. Tick thread only.</summary>
    public void CompareClocks(IReadOnlyList<ClusterNode> others)
    {
        long ownMs = MachineClockMs;
        long monotonicMs = MonotonicMs;
        ClockBasis before = Clock.Estimate.Basis;
        Clock.Update(others, ownMs, monotonicMs);
        ClockEstimate estimate = Clock.Estimate;
        long nowMs = estimate.EarliestMs(ownMs, monotonicMs);
        if (estimate.Basis == ClockBasis.Agreed && before != ClockBasis.Agreed)
        {
            Volatile.Write(ref _deletionClock, NewDeletionClock(nowMs - monotonicMs)); // the first agreement is no jump
        }
    }

    private long SteadyClockBy(ClockEstimate estimate)
    {
        long monotonicMs = MonotonicMs;
        long nowMs = estimate.EarliestMs(MachineClockMs, monotonicMs);
        return LazyInitializer.EnsureInitialized(ref _deletionClock, () => NewDeletionClock(_wallAtStartMs)).At(nowMs, monotonicMs);
    }

    private DeletionClock NewDeletionClock(long wallAtStartMs) =>
        new(wallAtStartMs, Settings.ClockJumpHoldMs, (byMs, heldMs) => ReplicationLog.ClockJumped(Log, byMs / 1000, heldMs / 1000));
}
