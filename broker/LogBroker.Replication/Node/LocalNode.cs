using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Replication;

/// <summary>
/// This node's identity, settings, clocks and logger. R60 in docs/internals/replication.md lists the users of each clock. Thread-safe.
/// </summary>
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

    /// <summary>The cluster's defaults, as of the applied metadata.</summary>
    public DefaultValues Defaults { get => Volatile.Read(ref field) ?? Settings.Defaults; set => Volatile.Write(ref field, value); }

    public TimeProvider Time => time;

    public ClusterClock Clock { get; } = new(hasPeers ? ClockBasis.None : ClockBasis.Own);

    /// <summary>Milliseconds since 1970-01-01 by this machine's clock, which may be wrong.</summary>
    public long MachineClockMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Milliseconds since 1970-01-01 by the cluster's clock, for stamps; the latest time if clocks differ.</summary>
    public long WallClockMs => hasPeers ? Clock.Estimate.LatestMs(MachineClockMs, MonotonicMs) : MachineClockMs;

    /// <summary>The same for schedules and stored timeouts; the earliest time if clocks differ.</summary>
    public long EarliestClockMs => Clock.Estimate.EarliestMs(MachineClockMs, MonotonicMs);

    /// <summary>The times that it may be, to check a producer's timestamps.</summary>
    public (long FromMs, long ToMs) PossibleTimes => Clock.Estimate.PossibleTimes(MachineClockMs, MonotonicMs);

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
    /// The earliest time, for what cannot be undone. It follows a forward jump only after a delay. It is 0, so that nothing is old, until
    /// the clocks of a majority are known.
    /// </summary>
    public long DeletionClockMs
    {
        get
        {
            ClockEstimate estimate = Clock.Estimate;
            if (estimate.Basis == ClockBasis.None)
            {
                return 0;
            }

            long monotonicMs = MonotonicMs;
            long nowMs = estimate.EarliestMs(MachineClockMs, monotonicMs);
            return LazyInitializer.EnsureInitialized(ref _deletionClock, () => NewDeletionClock(_wallAtStartMs)).At(nowMs, monotonicMs);
        }
    }

    /// <summary>Monotonic time in milliseconds, for deadlines and expiry, which clock jumps must not affect.</summary>
    public long MonotonicMs => Time.GetElapsedTime(_started).Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>The clocks for a heartbeat.</summary>
    public ClockReport ReportClocks() => new(MachineClockMs, Clock.Estimate.HasAgreedTime ? WallClockMs : 0);

    /// <summary>Updates <see cref="Clock"/>. Tick thread only.</summary>
    public void CompareClocks(IReadOnlyList<ClusterNode> others)
    {
        long ownMs = MachineClockMs;
        long monotonicMs = MonotonicMs;
        bool hadAgreedTime = Clock.Estimate.HasAgreedTime;
        Clock.Update(others, ownMs, monotonicMs);
        ClockEstimate estimate = Clock.Estimate;
        long nowMs = estimate.EarliestMs(ownMs, monotonicMs);
        if (estimate.HasAgreedTime && !hadAgreedTime)
        {
            Volatile.Write(ref _deletionClock, NewDeletionClock(nowMs - monotonicMs)); // the first agreement is no jump
        }
    }

    private DeletionClock NewDeletionClock(long wallAtStartMs) =>
        new(wallAtStartMs, Settings.ClockJumpHoldMs, (byMs, heldMs) => ReplicationLog.ClockJumped(Log, byMs / 1000, heldMs / 1000));
}
