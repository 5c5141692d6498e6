namespace LogBroker.Coordinators;

/// <summary>
/// A member of a group. The properties up to <see cref="Recorded"/> are persisted; the others are in memory only and reset on failover.
/// Owned by its <see cref="GroupMachine"/>.
/// </summary>
internal sealed class GroupMember(string group, string id, GroupMemberMetadata facts, GroupSubscription subscription)
{
    /// <summary>The epoch of a static member that left temporarily.</summary>
    public const int LeftTemporarilyEpoch = -2;

    public string Id { get; } = id;

    public GroupMemberMetadata Metadata { get; set; } = facts;

    /// <summary>0 until it has its first assignment.</summary>
    public int Epoch { get; private set; }

    public int PreviousEpoch { get; private set; }

    public GroupMemberState State { get; set; }

    /// <summary>The partitions that it may read.</summary>
    public GroupPartitionSet Assigned { get; set; } = GroupPartitionSet.Empty;

    /// <summary>Partitions pending revocation.</summary>
    public GroupPartitionSet PendingRevocation { get; set; } = GroupPartitionSet.Empty;

    public GroupPartitionSet Target { get; set; } = GroupPartitionSet.Empty;

    /// <summary>True once a target assignment has been computed for it.</summary>
    public bool HasTarget { get; set; }

    /// <summary>The last persisted state. A member without a record is in epoch 0 and owns nothing.</summary>
    public GroupRecord.CurrentAssignmentRecord Recorded { get; set; } =
        new(group, id, 0, 0, GroupMemberState.Stable, GroupPartitionSet.Empty, GroupPartitionSet.Empty);

    // In-memory state, not persisted.

    public GroupSubscription Subscription { get; set; } = subscription;

    /// <summary>Its open stream, or 0.</summary>
    public long Stream { get; set; }

    /// <summary>The <see cref="GroupEvent.MemberJoined.Attempt"/> of its latest stream.</summary>
    public int Attempt { get; set; }

    /// <summary>Number of the last assignment that was sent on the stream.</summary>
    public int AssignmentNumber { get; set; }

    /// <summary>The assignment that was sent last on the stream.</summary>
    public (int Epoch, GroupPartitionSet Assigned)? Sent { get; set; }

    /// <summary>
    /// True while a request (for a classic member, a join) awaits its response. A polling member cannot be notified between requests, so it
    /// advances only during one; otherwise it would unknowingly commit with a stale epoch.
    /// </summary>
    public bool HasRequest { get; set; }

    /// <summary>True if it can receive a message now.</summary>
    public bool IsListening => Stream != 0 && (HasRequest || Metadata.Protocol == MemberProtocol.LogBroker);

    public bool IsClassic => Metadata.Protocol == MemberProtocol.Classic;

    /// <summary>True when a classic member was told to join again, and has not yet.</summary>
    public bool MustRejoin { get; set; }

    /// <summary>The partitions that it reported on opening the stream. Until the first assignment is sent, it can own no others.</summary>
    public GroupPartitionSet? HeldAtOpen { get; set; }

    /// <summary>Consecutive heartbeats that lacked part of its assignment.</summary>
    public int IncompleteHeartbeats { get; set; }

    /// <summary>Time of its last heartbeat.</summary>
    public long LastSeenMs { get; set; }

    /// <summary>When it was asked to revoke partitions or to rejoin.</summary>
    public long RevokingSinceMs { get; set; }

    /// <summary>When its deadlines are checked next.</summary>
    public long ScheduledMs { get; set; } = long.MaxValue;

    public bool IsRemoved { get; set; }

    public bool IsQueued { get; set; }

    public bool HasLeftTemporarily => Epoch == LeftTemporarilyEpoch;

    public bool IsStatic => Metadata.InstanceId.Length > 0;

    /// <summary>When it is fenced, unless it sends a heartbeat or completes its revocation first.</summary>
    public long DeadlineMs => Math.Min(
        LastSeenMs + Metadata.SessionTimeoutMs,
        PendingRevocation.Count > 0 || MustRejoin ? RevokingSinceMs + Metadata.RebalanceTimeoutMs : long.MaxValue);

    /// <summary>Moves to another epoch; the same one again changes nothing.</summary>
    public void MoveTo(int epoch)
    {
        if (epoch != Epoch)
        {
            PreviousEpoch = Epoch;
            Epoch = epoch;
        }
    }

    public void Restore(GroupRecord.CurrentAssignmentRecord current)
    {
        Epoch = current.Epoch;
        PreviousEpoch = current.PreviousEpoch;
        State = current.State;
        Assigned = current.Assigned;
        PendingRevocation = current.PendingRevocation;
        Recorded = current;
    }
}
