namespace LogBroker.Chaos;

/// <summary>The kinds of events in a consumer group's history.</summary>
internal enum GroupEventKind
{
    /// <summary>A member received a partition assignment.</summary>
    Assigned,

    /// <summary>A member released a partition cleanly.</summary>
    Revoked,

    /// <summary>A member learned that another member may own its partition.</summary>
    Lost,

    /// <summary>A member has handled a record.</summary>
    Processed,

    /// <summary>The group has stored an offset: a commit was acknowledged, or a member saw what is committed.</summary>
    Stored,

    /// <summary>A commit was rejected or got no response.</summary>
    Refused,

    /// <summary>An external client queried the committed offset.</summary>
    Queried,

    /// <summary>A member was stopped by SIGSTOP.</summary>
    Paused,

    /// <summary>A member continues after SIGCONT.</summary>
    Resumed,

    /// <summary>A member was killed with SIGKILL.</summary>
    Killed,

    /// <summary>A member left the group cleanly and is exiting.</summary>
    Ended,

    /// <summary>A member was starved of CPU without an injected fault. <see cref="Resumed"/> follows.</summary>
    Stalled,

    /// <summary>The coordinator reported the time of a member's last heartbeat, in <see cref="GroupEvent.InvokedNs"/>.</summary>
    Heartbeat,
}

/// <summary>An event of a group's history.</summary>
/// <param name="Ns">When, on the clock that all processes of a machine share.</param>
/// <param name="Member">The process of the member; 0 for an external client.</param>
/// <param name="Kind">The event kind.</param>
/// <param name="Partition">The partition; -1 for the member as a whole.</param>
/// <param name="Offset">The record, or the next one to read.</param>
internal sealed record GroupEvent(long Ns, int Member, GroupEventKind Kind, int Partition = -1, long Offset = -1)
{
    /// <summary>The value of a record that was handled.</summary>
    public RecordValue Value { get; init; } = RecordValue.Unreadable;

    /// <summary>The time of the request that this event responds to, or of a member's last heartbeat; 0 if not recorded.</summary>
    public long InvokedNs { get; init; }
}
