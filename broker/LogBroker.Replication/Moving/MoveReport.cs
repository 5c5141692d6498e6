using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The step that a move (a partition reassignment) is in, or the condition that it waits for.</summary>
internal enum MoveCause
{
    /// <summary>The leader's epoch marker is not committed, or its voters are unreachable.</summary>
    NoMajority,
    LearnerUnreachable,
    LearnerMissing,
    LearnerStalled,
    NoCopySlot,
    Copying,

    /// <summary>A learner has the log, but still lacks voting rights, the latest target assignment or the last records.</summary>
    LearnerNotReady,

    /// <summary>The target nodes have no majority without a current voter that is unreachable or out of sync.</summary>
    VoterOutOfSync,

    /// <summary>The change adds no replica, and the leader has not verified its own yet.</summary>
    Scrubbing,
    Transferring,
    Changing,
    Reporting,
}

/// <summary>
/// The progress of a partition's move, for operators. The partition's loop publishes it immediately when the cause changes, otherwise
/// periodically; any thread may read it.
/// </summary>
internal sealed class MoveReport(ReplicaContext replica, LearnerCopies copies)
{
    private const int PublishIntervalMs = 250;

    private volatile PublishedProgress? _published;
    private (MoveCause Cause, NodeId Node, long Change) _publishedFor;
    private long _publishedMs;

    private sealed record PublishedProgress(MoveProgress Progress, long SinceMs);

    /// <summary>Null while nothing moves. Any thread.</summary>
    public MoveProgress? Progress =>
        _published is { } published ? published.Progress with { StateMs = replica.Self.MonotonicMs - published.SinceMs } : null;

    /// <summary>True while there is a move to show. Any thread.</summary>
    public bool IsPublished => _published is not null;

    /// <summary>The throttle that applies to this partition; 0 for none.</summary>
    private long Throttle => replica.IsMetadata ? 0 : replica.Env.MoveBytesPerSecond();

    /// <summary>Batches are sent whole and charged afterwards, so the measured rate can briefly exceed the throttle.</summary>
    private long SustainedRate => Math.Min(copies.SentBytesPerSecond, Throttle > 0 ? Throttle : long.MaxValue);

    public void Clear() => _published = null;

    /// <summary>Publishes a cause, and the node that it is about, if any.</summary>
    public void Publish(MoveCause cause, NodeId node, ReplicaAssignment target, long nowMs)
    {
        PublishedProgress? before = _published;
        if (before is not null && _publishedFor == (cause, node, target.ReassignmentId) && nowMs - _publishedMs < PublishIntervalMs)
        {
            return;
        }

        MoveState state = cause switch
        {
            MoveCause.Copying => MoveState.Copying,
            MoveCause.Transferring or MoveCause.Changing or MoveCause.Reporting => MoveState.Changing,
            _ => MoveState.Waiting,
        };
        long bytesLeft = state == MoveState.Changing ? 0 : copies.BytesLeft;
        long rate = state == MoveState.Copying ? SustainedRate : 0;
        long netBytesPerSecond = ThrottleTooLow() is null ? rate - copies.WrittenBytesPerSecond : 0;
        long timeLeftMs = state switch
        {
            MoveState.Changing => 0,
            _ when netBytesPerSecond > 0 => (long)(bytesLeft * 1000.0 / netBytesPerSecond),
            _ => -1,
        };
        bool isSameState = before?.Progress.State == state && _publishedFor.Change == target.ReassignmentId;
        var progress = new MoveProgress(state, ReasonOf(cause, node, target), 0, bytesLeft, rate, timeLeftMs);
        _published = new PublishedProgress(progress, isSameState ? before!.SinceMs : nowMs);
        _publishedFor = (cause, node, target.ReassignmentId);
        _publishedMs = nowMs;
    }

    private string ReasonOf(MoveCause cause, NodeId node, ReplicaAssignment target) => cause switch
    {
        MoveCause.NoMajority => $"the leader has no majority of the voters {FormatNodes(replica.Voters)} yet",
        MoveCause.LearnerUnreachable => $"node {node} is unreachable; start it, or cancel the move",
        MoveCause.LearnerMissing => $"node {node} has not started copying",
        MoveCause.LearnerStalled => $"node {node} has stopped accepting records; its disk may be full"
            + (Throttle > 0 ? ", or other moves use up its throttle" : ""),
        MoveCause.NoCopySlot => $"node {replica.Self.Id} copies {CopySlots.CopiesMax} other partitions first",
        MoveCause.Copying => ThrottleTooLow() ?? $"the log is being copied to {Learners(target)}{ThrottleSuffix()}",
        MoveCause.LearnerNotReady => $"node {node} has the log, and is about to get its vote and the last records",
        MoveCause.VoterOutOfSync => $"the nodes {FormatNodes(target.Nodes)} have no majority without node {node}, which is "
            + (replica.Env.Peers.IsReachable(node) ? "not in sync" : "unreachable"),
        MoveCause.Scrubbing => $"node {replica.Self.Id} scrubs its replica before others are deleted; it waits for the repair of any "
            + "damage that `logbroker cluster health` shows",
        MoveCause.Transferring => $"leadership is being transferred to node {node}",
        MoveCause.Changing => $"the voters are being changed to {FormatNodes(target.Nodes)}",
        _ => $"the voters are {FormatNodes(target.Nodes)}; the controller is being notified",
    };

    /// <summary>A message with both rates if the throttle is too low, else null. All partitions that this node copies share it.</summary>
    private string? ThrottleTooLow()
    {
        long throttle = Throttle;
        long written = throttle > 0 && copies.WrittenBytesPerSecond > 0 ? replica.Env.Learners.Slots.WrittenBytesPerSecond : 0;
        return written < throttle || written == 0 ? null
            : $"the throttle of {Rate(throttle)} is below the {Rate(written)} of new records that node {replica.Self.Id} has to copy, "
                + "so the copy never ends; raise it with: logbroker cluster throttle RATE";
    }

    private string ThrottleSuffix()
    {
        long rate = Throttle;
        return rate > 0 ? $", within the throttle of {Rate(rate)}" : "";
    }

    private string Learners(ReplicaAssignment target)
    {
        NodeId[] learners = [.. target.Nodes.Except(replica.Voters)];
        return learners.Length == 1 ? $"node {learners[0]}" : $"the nodes {FormatNodes(learners)}";
    }

    private static string FormatNodes(IReadOnlyList<NodeId> nodes) => string.Join(", ", nodes);

    private static string Rate(long bytesPerSecond) => bytesPerSecond switch
    {
        >= 1 << 20 => string.Create(CultureInfo.InvariantCulture, $"{bytesPerSecond / 1048576.0:0.#} MiB/s"),
        >= 1 << 10 => string.Create(CultureInfo.InvariantCulture, $"{bytesPerSecond / 1024.0:0.#} KiB/s"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytesPerSecond} B/s"),
    };
}
