using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>Services shared by all replicas of a broker. Thread-safe; outlives the replicas.</summary>
internal sealed class ReplicaEnvironment(TimeProvider time)
{
    private readonly long _started = time.GetTimestamp();
    private readonly long _wallAtStartMs = time.GetUtcNow().ToUnixTimeMilliseconds();
    private DeletionClock? _deletionClock;

    public required BrokerSettings Settings { get; init; }

    /// <summary>True in a single-node cluster: the node leads everything, and nothing is replicated.</summary>
    public bool IsAlone => Settings.Cluster is null;

    public required LogEnvironment Logs { get; init; }

    public required FlushQueue Flushes { get; init; }

    public required HardStateQueue HardStates { get; init; }

    /// <summary>Threads for reads that block on the disk; null if reads must stay on the caller's thread.</summary>
    public required ColdReads? Cold { get; init; }

    /// <summary>The other nodes.</summary>
    public required PeerRouter Peers { get; init; }

    /// <summary>A topic as this node hosts it, or null.</summary>
    public Func<TopicId, TopicInfo?> TopicOf { get; set; } = static _ => null;

    /// <summary>The HOST:PORT that a node advertises to clients, or null if not known yet.</summary>
    public Func<NodeId, string?> ClientAddressOf { get; set; } = static _ => null;

    /// <summary>Maximum bytes per second that this node sends to learners, and that its own learners fetch; 0 for no limit.</summary>
    public Func<long> MoveBytesPerSecond { get; set; } = static () => 0;

    /// <summary>The throttles and copy slots shared by this node's moves.</summary>
    public LearnerTraffic Learners { get; } = new();

    /// <summary>Limits the size of fetch responses to replicas that are catching up.</summary>
    public CatchUpShares CatchUps { get; } = new();

    /// <summary>Materialized tables of the compacted partitions that are read by key.</summary>
    public required TableHost Tables { get; init; }

    public required ProduceBudget Budget { get; init; }

    /// <summary>Batches rejected on each stream, before or after queueing.</summary>
    public EarlierRefusals Refusals { get; } = new();

    public required ClusterMetrics Metrics { get; init; }

    public required NodeId Node { get; init; }

    /// <summary>The data directory, as links and the metadata name it.</summary>
    public required DirectoryId Directory { get; init; }

    /// <summary>The directory id that replicas use: <see cref="Directory"/>, unless that turned out to be stale.</summary>
    public required DirectoryId Disk { get; set; }

    public required ILogger Log { get; init; }

    public TimeProvider Time => time;

    /// <summary>Milliseconds since 1970-01-01 by the broker's clock: for record times.</summary>
    public long WallClockMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The wall clock for time-based deletion; it follows a forward jump only after a delay.</summary>
    public long DeletionClockMs
    {
        get
        {
            DeletionClock clock = LazyInitializer.EnsureInitialized(
                ref _deletionClock,
                () => new DeletionClock(
                    _wallAtStartMs, Settings.ClockJumpHoldMs, (byMs, heldMs) => BrokerLog.ClockJumped(Log, byMs / 1000, heldMs / 1000)));
            return clock.At(WallClockMs, RunningMs);
        }
    }

    /// <summary>Monotonic time in milliseconds, for deadlines and expiry, which clock jumps must not affect.</summary>
    public long RunningMs => Time.GetElapsedTime(_started).Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>Writes to the state store, synced. A failure ends the process with <paramref name="what"/> as the cause.</summary>
    public void StoreState(StateBatch batch, string what)
    {
        try
        {
            Logs.State.Write(batch, sync: true);
        }
        catch (DiskException e)
        {
            Logs.Fatal.Fail(what, e);
            throw;
        }
    }
}
