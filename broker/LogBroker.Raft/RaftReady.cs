using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// The effects that the driver has to carry out, taken by <see cref="RaftCore.TakeReady"/>. They are independent of each other except where
/// a field says otherwise. Where one step must follow another, the core returns the second only after the first was reported.
/// </summary>
public readonly record struct RaftReady
{
    private readonly IReadOnlyList<RaftEnvelope>? _messages;

    /// <summary>
    /// Store this in one synced batch, then report <see cref="RaftCore.HardStatePersisted"/>. The sync may be shared with other replicas of
    /// the node, and other events may come in between. States are stored in the order given. No message that shows the state is returned
    /// before the report (R2).
    /// </summary>
    public HardState? Persist { get; init; }

    /// <summary>
    /// Append this row to the log, then report <see cref="RaftCore.RowAppended"/>, and flush the log whatever the durability of the topic
    /// (R8, R30). A failed append may be repeated until the leadership is lost.
    /// </summary>
    public EpochRow? AppendRow { get; init; }

    /// <summary>Publish this high watermark: answer producers (R19) and parked fetches (R29).</summary>
    public Offset? HighWatermark { get; init; }

    /// <summary>
    /// The leadership was lost. Forget a row that is still to be appended, and answer every waiting producer with
    /// <see cref="ErrorCode.OutcomeUnknown"/> (R18). A leader that asks for its next epoch loses it only if it does not win (R33).
    /// </summary>
    public bool LeadershipLost { get; init; }

    /// <summary>Send these, in any order; all may be sent now (R2). Losing one is allowed.</summary>
    public IReadOnlyList<RaftEnvelope> Messages
    {
        get => _messages ?? [];
        init => _messages = value;
    }

    /// <summary>
    /// Cut the log to this position, as the leader's answer says (R17), durably. Then report <see cref="RaftCore.Truncated"/>. No answer is
    /// taken before that.
    /// </summary>
    public LogPosition? Truncate { get; init; }

    /// <summary>
    /// Empty the log and begin it at this log start (R26, reset), durably. Then report <see cref="RaftCore.ResetDone"/>. No answer is taken
    /// before that.
    /// </summary>
    public LogPosition? Reset { get; init; }

    /// <summary>With <see cref="Reset"/>: the lists of the restated row that the log begins with, if it has any (R31).</summary>
    public VoterLists? ResetLists { get; init; }

    /// <summary>
    /// Only for topics that count appended records. A power cut took records from a majority that this replica knows to be committed, and
    /// the leader goes on without them. Close this replica and open it again without its high watermark. If that does not help, open it
    /// empty and with another directory id (R23). Until then nothing is taken or requested.
    /// </summary>
    public bool GiveUp { get; init; }

    /// <summary>Store, synced, that this replica is readmitted, then report <see cref="RaftCore.ReadmissionStored"/> (R24).</summary>
    public bool StoreReadmitted { get; init; }

    /// <summary>Role, leader or epoch changed: publish a new view.</summary>
    public bool LeaderChanged { get; init; }

    /// <summary>True when there is nothing to do.</summary>
    public bool IsEmpty =>
        Persist is null && AppendRow is null && HighWatermark is null && !LeadershipLost && Messages.Count == 0
        && Truncate is null && Reset is null && !GiveUp && !StoreReadmitted && !LeaderChanged;
}
