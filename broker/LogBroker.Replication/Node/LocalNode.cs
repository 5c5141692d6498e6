using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Replication;

/// <summary>This node's identity, settings, clocks and logger. Thread-safe.</summary>
internal sealed class LocalNode(TimeProvider time)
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
                    _wallAtStartMs, Settings.ClockJumpHoldMs,
                    (byMs, heldMs) => ReplicationLog.ClockJumped(Log, byMs / 1000, heldMs / 1000)));
            return clock.At(WallClockMs, MonotonicMs);
        }
    }

    /// <summary>Monotonic time in milliseconds, for deadlines and expiry, which clock jumps must not affect.</summary>
    public long MonotonicMs => Time.GetElapsedTime(_started).Ticks / TimeSpan.TicksPerMillisecond;
}
