using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// A member that follows the protocol. It applies an assignment at once, releases revoked partitions a little later, and echoes the number
/// of its last assignment. It gives up all partitions when no heartbeat was acknowledged within its session timeout.
/// </summary>
internal sealed class WalkMember(string id, string instanceId, int sessionMs, int rebalanceMs)
{
    public string Id { get; } = id;

    public string InstanceId { get; } = instanceId;

    public int SessionMs { get; } = sessionMs;

    public int RebalanceMs { get; } = rebalanceMs;

    public string Topic { get; init; } = "orders";

    public string Regex { get; init; } = "";

    public string Assignor { get; init; } = "";

    public WalkStream? Stream { get; set; }

    public int Attempt { get; set; }

    public int Epoch { get; set; }

    public bool HadPlace { get; private set; }

    public int Seen { get; set; }

    /// <summary>The owned partitions, including those that are being revoked.</summary>
    public GroupPartitionSet Held { get; private set; } = GroupPartitionSet.Empty;

    public GroupPartitionSet Revoking { get; private set; } = GroupPartitionSet.Empty;

    /// <summary>The send time of the last acknowledged message.</summary>
    public long LeaseFromMs { get; set; }

    public bool IsPaused { get; set; }

    /// <summary>True when the member was killed or has left permanently. It owns nothing and sends nothing.</summary>
    public bool IsGone { get; set; }

    /// <summary>
    /// True when the member was fenced for releasing too late, and may not know yet. The checks ignore its partitions and commits.
    /// </summary>
    public bool IsTooLate { get; set; }

    public bool IsActive => !IsPaused && !IsGone;

    /// <summary>The partitions that the member considers its own at this time.</summary>
    public GroupPartitionSet Believed(long nowMs) =>
        IsActive && !IsTooLate && nowMs - LeaseFromMs < SessionMs ? Held : GroupPartitionSet.Empty;

    public void Take(MemberMessage.Assigned assignment)
    {
        (Epoch, Seen, HadPlace) = (assignment.Epoch, assignment.Number, true);
        GroupPartitionSet may = assignment.Partitions;
        Revoking = Held.Except(may);
        Held = Held.Union(may);
    }

    /// <summary>Releases the revoked partitions. Returns false when there were none.</summary>
    public bool ReleaseRevoked()
    {
        bool hadSome = Revoking.Count > 0;
        Held = Held.Except(Revoking);
        Revoking = GroupPartitionSet.Empty;
        return hadSome;
    }

    public void Restart()
    {
        (Held, Revoking) = (GroupPartitionSet.Empty, GroupPartitionSet.Empty);
        (Epoch, Seen, Stream, IsTooLate) = (0, 0, null, false);
    }
}

/// <summary>A stream that delivers messages in order in both directions. After it breaks, messages in flight may still arrive.</summary>
internal sealed class WalkStream(WalkMember member)
{
    public WalkMember Member { get; } = member;

    /// <summary>Messages to the coordinator, with their send times.</summary>
    public Queue<(long SentMs, Func<long, GroupEvent> Event)> Up { get; } = new();

    /// <summary>
    /// Messages to the member; null ends the stream. Each echoes the send time of the last message that the coordinator received.
    /// </summary>
    public Queue<(long EchoMs, MemberMessage? Message, BrokerError? Refusal)> Down { get; } = new();

    /// <summary>The coordinator's number for this stream.</summary>
    public long Number { get; set; }

    public long EchoMs { get; set; }

    public bool IsBroken { get; set; }
}
