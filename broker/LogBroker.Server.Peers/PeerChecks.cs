using LogBroker.Protocol;
using LogBroker.Server.Listeners;

namespace LogBroker.Server.Peers;

/// <summary>Converts values from a peer to the broker's types. An impossible value is a protocol violation. Pure.</summary>
internal static class PeerChecks
{
    /// <summary>The longest text in a message.</summary>
    public const int TextCharsMax = ListenerPort.RegisteredCharsMax;

    /// <summary>The longest <c>NodeRecord.About</c>: the most that listeners may take, and as much for the features.</summary>
    public const int AboutCharsMax = 2 * TextCharsMax;

    /// <summary>Validates an epoch. 0 is allowed: it is the epoch of an empty log.</summary>
    public static Epoch Epoch(int epoch) => epoch >= 0 ? new Epoch(epoch) : throw PeerViolation.Create($"epoch {epoch}");

    /// <summary>Validates a node id. 0 is allowed, and means no node.</summary>
    public static NodeId Node(int node) => node >= 0 ? new NodeId(node) : throw PeerViolation.Create($"node {node}");

    /// <summary>Validates a node id that must not be 0.</summary>
    public static NodeId RequiredNode(int node) => node > 0 ? new NodeId(node) : throw PeerViolation.Create($"node {node}");

    /// <summary>A reassignment id, or the initial value from cluster bootstrap.</summary>
    public static long ReassignmentId(long change) => change >= VoterSets.NoReassignment
        ? change
        : throw PeerViolation.Create($"change {change}");

    /// <summary>Validates a log position: neither its epoch nor its offset may be negative.</summary>
    public static LogPosition Position(int epoch, long offset) => Position(new LogPosition(new Epoch(epoch), new Offset(offset)));

    /// <inheritdoc cref="Position(int, long)"/>
    public static LogPosition Position(LogPosition position) => position.Epoch.Value >= 0 && position.Offset.Value >= 0
        ? position
        : throw PeerViolation.Create($"position {position}");

    /// <summary>Validates an offset. <c>Offset.None</c> is allowed.</summary>
    public static Offset Offset(Offset offset) =>
        offset >= Protocol.Offset.None ? offset : throw PeerViolation.Create($"offset {offset}");

    public static PartitionId Partition(PartitionId partition) => partition.Index >= 0 && partition.Topic.Value != Guid.Empty
        ? partition
        : throw PeerViolation.Create($"partition {partition}");

    /// <summary>A number that cannot be negative.</summary>
    public static long NonNegative(long count, string field) => count >= 0 ? count : throw PeerViolation.Create($"{field} {count}");

    /// <summary>A collection of at most <paramref name="max"/> entries.</summary>
    public static IReadOnlyCollection<T> AtMost<T>(IReadOnlyCollection<T> items, string field, int max) => items.Count <= max
        ? items
        : throw PeerViolation.Create($"{field} of {items.Count} > {max} entries");

    /// <summary>A text of limited length.</summary>
    public static string Text(string text, string field, int charsMax = TextCharsMax) => text.Length <= charsMax
        ? text
        : throw PeerViolation.Create($"{field} of {text.Length} > {charsMax} characters");
}
