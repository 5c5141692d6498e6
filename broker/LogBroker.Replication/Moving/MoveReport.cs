using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The step that a move is in, or the condition that it waits for.</summary>
internal enum MoveCause
{
    /// <summary>The leader's epoch marker is not committed, or its voters are unreachable.</summary>
    NoMajority,
    LearnerUnheard,
    LearnerMissing,
    LearnerStalled,
    NoTurn,
    Copying,

    /// <summary>A learner has the log, but not yet its vote, the latest target assignment or the last records.</summary>
    LearnerNotReady,

    /// <summary>The target nodes have no majority without a current voter that is unreachable or out of sync.</summary>
    StayerUnfit,
    HandingOver,
    Changing,
    Telling,
}

/// <summary>
/// The progress of a partition's move, for operators. The partition's loop publishes it immediately when the cause changes, otherwise
/// periodically; any thread may read it.
/// </summary>
internal sealed class MoveReport(ReplicaContext replica, LearnerCopies copies)
{
    private const int ShowMs = 250;

    private volatile Shown? _shown;
    private (MoveCause Cause, NodeId Node, long Change) _about;
    private long _shownMs;

    private sealed record Shown(MoveProgress Progress, long SinceMs);

    /// <summary>Null while nothing moves. Any thread.</summary>
    public MoveProgress? Progress => _shown is { } shown ? shown.Progress with { StateMs = replica.Self.RunningMs - shown.SinceMs } : null;

    /// <summary>True while there is a move to show. Any thread.</summary>
    public bool IsShown => _shown is not null;

    /// <summary>The throttle that applies to this partition; 0 for none.</summary>
    private long Throttle => replica.IsMetadata ? 0 : replica.Env.MoveBytesPerSecond();

    /// <summary>Batches are sent whole and charged afterwards, so the measured rate can briefly exceed the throttle.</summary>
    private long LastingRate => Math.Min(copies.SentBytesPerSecond, Throttle > 0 ? Throttle : long.MaxValue);

    public void Clear() => _shown = null;

    /// <summary>Publishes a cause, and the node that it is about, if any.</summary>
    public void Show(MoveCause cause, NodeId node, ReplicaAssignment target, long nowMs)
    {
        Shown? before = _shown;
        if (before is not null && _about == (cause, node, target.Change) && nowMs - _shownMs < ShowMs)
        {
            return;
        }

        MoveState state = cause switch
        {
            MoveCause.Copying => MoveState.Copying,
            MoveCause.HandingOver or MoveCause.Changing or MoveCause.Telling => MoveState.Changing,
            _ => MoveState.Waiting,
        };
        long bytesLeft = state == MoveState.Changing ? 0 : copies.BytesLeft;
        long rate = state == MoveState.Copying ? LastingRate : 0;
        long gain = ThrottleTooLow() is null ? rate - copies.WrittenBytesPerSecond : 0;
        long timeLeftMs = state == MoveState.Changing ? 0 : gain > 0 ? (long)(bytesLeft * 1000.0 / gain) : -1;
        bool isSame = before?.Progress.State == state && _about.Change == target.Change;
        var progress = new MoveProgress(state, ReasonOf(cause, node, target), 0, bytesLeft, rate, timeLeftMs);
        _shown = new Shown(progress, isSame ? before!.SinceMs : nowMs);
        (_about, _shownMs) = ((cause, node, target.Change), nowMs);
    }

    private string ReasonOf(MoveCause cause, NodeId node, ReplicaAssignment target) => cause switch
    {
        MoveCause.NoMajority => $"the leader has no majority of the voters {Listed(replica.Voters)} yet",
        MoveCause.LearnerUnheard => $"node {node} is unreachable; start it, or cancel the move",
        MoveCause.LearnerMissing => $"node {node} has not started copying",
        MoveCause.LearnerStalled => $"node {node} has stopped accepting records; its disk may be full"
            + (Throttle > 0 ? ", or other moves use up its throttle" : ""),
        MoveCause.NoTurn => $"node {replica.Self.Id} copies {CopySlots.CopiesMax} other partitions first",
        MoveCause.Copying => ThrottleTooLow() ?? $"the log is being copied to {Learners(target)}{Throttled()}",
        MoveCause.LearnerNotReady => $"node {node} has the log, and is about to get its vote and the last records",
        MoveCause.StayerUnfit => $"the nodes {Listed(target.Nodes)} have no majority without node {node}, which is "
            + (replica.Env.Peers.IsReachable(node) ? "not in sync" : "unreachable"),
        MoveCause.HandingOver => $"leadership is being transferred to node {node}",
        MoveCause.Changing => $"the voters are being changed to {Listed(target.Nodes)}",
        _ => $"the voters are {Listed(target.Nodes)}; the controller is being notified",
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

    private string Throttled() => Throttle is > 0 and var rate ? $", within the throttle of {Rate(rate)}" : "";

    private string Learners(ReplicaAssignment target)
    {
        NodeId[] learners = [.. target.Nodes.Except(replica.Voters)];
        return learners.Length == 1 ? $"node {learners[0]}" : $"the nodes {Listed(learners)}";
    }

    private static string Listed(IReadOnlyList<NodeId> nodes) => string.Join(", ", nodes);

    private static string Rate(long bytesPerSecond) => bytesPerSecond switch
    {
        >= 1 << 20 => string.Create(CultureInfo.InvariantCulture, $"{bytesPerSecond / 1048576.0:0.#} MiB/s"),
        >= 1 << 10 => string.Create(CultureInfo.InvariantCulture, $"{bytesPerSecond / 1024.0:0.#} KiB/s"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytesPerSecond} B/s"),
    };
}
