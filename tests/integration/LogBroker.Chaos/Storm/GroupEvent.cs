namespace LogBroker.Chaos;

/// <summary>What happened to a consumer group.</summary>
internal enum GroupEventKind
{
    /// <summary>A member was told that it has a partition.</summary>
    Assigned,

    /// <summary>A member lets go of a partition in good order.</summary>
    Revoked,

    /// <summary>A member was told that others may have its partition.</summary>
    Lost,

    /// <summary>A member has handled a record.</summary>
    Processed,

    /// <summary>The group has stored an offset: a commit was answered, or a member saw what is committed.</summary>
    Stored,

    /// <summary>A commit was refused or not answered.</summary>
    Refused,

    /// <summary>Somebody outside asked what is committed.</summary>
    Asked,

    /// <summary>A member was stopped by SIGSTOP.</summary>
    Paused,

    /// <summary>A member goes on after SIGCONT.</summary>
    Resumed,

    /// <summary>A member was killed with SIGKILL.</summary>
    Killed,

    /// <summary>A member has left in good order and its process ends.</summary>
    Ended,

    /// <summary>The machine did not let a member run, which no fault explains; it goes on with <see cref="Resumed"/>.</summary>
    Stalled,

    /// <summary>The coordinator was asked when it last heard a member: <see cref="GroupEvent.InvokedNs"/>.</summary>
    Heard,
}

/// <summary>An event of a group's history.</summary>
/// <param name="Ns">When, on the clock that all processes of a machine share.</param>
/// <param name="Member">The process of the member; 0 for somebody outside.</param>
/// <param name="Kind">What.</param>
/// <param name="Partition">Of which partition; -1 for the member as a whole.</param>
/// <param name="Offset">The record, or the next one to read.</param>
internal sealed record GroupEvent(long Ns, int Member, GroupEventKind Kind, int Partition = -1, long Offset = -1)
{
    /// <summary>The value of a record that was handled.</summary>
    public RecordValue Value { get; init; } = RecordValue.Unreadable;

    /// <summary>When the question was asked that this answers, or a member was heard; 0 when nobody noted it.</summary>
    public long InvokedNs { get; init; }
}
