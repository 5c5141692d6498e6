namespace LogBroker.TestKit;

/// <summary>The kind of a history operation.</summary>
public enum OpAction : byte
{
    /// <summary>A process writes records. Its completion carries the same, with offsets when it is <see cref="OpType.Ok"/>.</summary>
    Send,

    /// <summary>A process reads what comes next: the completion carries the records in the order in which they came.</summary>
    Poll,

    /// <summary>
    /// From here on the process reads exactly these partitions: onwards from where it was, or from the offset of the record if it has one.
    /// </summary>
    Assign,

    /// <summary>As <see cref="Assign"/>, but a group may move partitions at any time: skips and repeats are tolerated.</summary>
    Subscribe,

    /// <summary>The process's client is abandoned. Its in-flight operations have no outcome.</summary>
    Crash,

    /// <summary>The process, which talks to one run of one node, received a high watermark (offset) of a partition.</summary>
    Watermark,

    /// <summary>A node (<see cref="RecordValue.Writer"/>) leads a partition in an epoch (offset).</summary>
    Leader,

    /// <summary>A fault was injected or healed; the note says which.</summary>
    Fault,

    /// <summary>All faults are healed: from here on lags are bounded.</summary>
    Quiet,
}

/// <summary>Whether an entry is an invocation or a completion, and with which result.</summary>
public enum OpType : byte
{
    /// <summary>The operation begins.</summary>
    Invoke,

    /// <summary>The operation took effect.</summary>
    Ok,

    /// <summary>The operation was definitely refused, and will never take effect.</summary>
    Fail,

    /// <summary>The outcome is unknown: the operation may have taken effect, or still may.</summary>
    Info,
}

/// <summary>One history entry, in real-time order: an invocation is recorded before the call, a completion after it returns.</summary>
public readonly ref struct Op
{
    /// <summary>Its number, from 0.</summary>
    public required int Index { get; init; }

    /// <summary>The number of the invocation that it completes; its own for an invocation and for what has no invocation.</summary>
    public required int Invocation { get; init; }

    /// <summary>The client. A recreated client is another process.</summary>
    public required int Process { get; init; }

    /// <summary>The kind of operation.</summary>
    public required OpAction Action { get; init; }

    /// <summary>Invocation, or the type of completion.</summary>
    public required OpType Type { get; init; }

    /// <summary>Nanoseconds since the history began.</summary>
    public required long TimeNs { get; init; }

    /// <summary>Its records, whose meaning depends on the action.</summary>
    public required ReadOnlySpan<PlacedRecord> Records { get; init; }
}
