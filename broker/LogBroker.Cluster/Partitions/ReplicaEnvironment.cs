using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>What all replicas of a broker share. Thread-safe; lives longer than the replicas.</summary>
internal sealed class ReplicaEnvironment(TimeProvider time)
{
    private readonly long _started = time.GetTimestamp();
    private readonly long _wallAtStartMs = time.GetUtcNow().ToUnixTimeMilliseconds();
    private DeletionClock? _deletionClock;

    public required BrokerSettings Settings { get; init; }

    /// <summary>True for a node without others: it leads everything, and nothing is replicated.</summary>
    public bool IsAlone => Settings.Cluster is null;

    public required LogEnvironment Logs { get; init; }

    public required FlushQueue Flushes { get; init; }

    public required HardStateQueue HardStates { get; init; }

    /// <summary>Where reads wait for the disk; null where they are to stay on the caller's thread.</summary>
    public required ColdReads? Cold { get; init; }

    /// <summary>The other nodes.</summary>
    public required PeerRouter Peers { get; init; }

    /// <summary>A topic as this node hosts it, or null.</summary>
    public Func<TopicId, TopicInfo?> TopicOf { get; set; } = static _ => null;

    /// <summary>HOST:PORT that clients are told of a node, or null while it is not known.</summary>
    public Func<NodeId, string?> ClientAddressOf { get; set; } = static _ => null;

    /// <summary>Most bytes a second that this node sends to learners, and that its own learners fetch; 0 for no limit.</summary>
    public Func<long> MoveBytesPerSecond { get; set; } = static () => 0;

    /// <summary>The throttle and the turns that the moves of this node share.</summary>
    public LearnerTraffic Learners { get; } = new();

    /// <summary>How large the answers to replicas are that catch up.</summary>
    public CatchUpShares CatchUps { get; } = new();

    /// <summary>Views of compacted partitions that are read by key.</summary>
    public required TableHome Tables { get; init; }

    public required ProduceBudget Budget { get; init; }

    /// <summary>What was refused on which stream, in front of the queues or behind them.</summary>
    public EarlierRefusals Refusals { get; } = new();

    public required ClusterMetrics Metrics { get; init; }

    public required NodeId Node { get; init; }

    /// <summary>The data directory, as links and the metadata name it.</summary>
    public required DirectoryId Directory { get; init; }

    /// <summary>The disk that replicas speak for: <see cref="Directory"/>, unless that turned out to be an old copy.</summary>
    public required DirectoryId Disk { get; set; }

    public required ILogger Log { get; init; }

    public TimeProvider Time => time;

    /// <summary>Milliseconds since 1970-01-01 by the broker's clock: for record times.</summary>
    public long WallClockMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The same for deletion by age, which believes no jump forward at once.</summary>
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

    /// <summary>Milliseconds of running time: for deadlines and expiry, which no jump of the clock may touch.</summary>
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
