using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// The effects that the driver (the caller of the Raft core) must carry out, taken by <see cref="RaftCore.TakeReady"/>. They are
/// independent of each other except where a field says otherwise. Where one step must follow another, the core returns the second only
/// after the first was reported. Rules: docs/internals/replication.md.
/// </summary>
public readonly record struct RaftReady
{
    private readonly IReadOnlyList<RaftEnvelope>? _messages;

    /// <summary>
    /// Store this in one synced batch, then report <see cref="RaftCore.HardStatePersisted"/>. The sync may be shared with other replicas of
    /// the node, and other events may come in between. States are stored in the order given. No message that reveals the state is returned
    /// before the report (R2).
    /// </summary>
    public HardState? Persist { get; init; }

    /// <summary>
    /// Append this epoch marker to the log, then report <see cref="RaftCore.MarkerAppended"/>, and flush the log whatever the durability of
    /// the topic (R8, R30). A failed append may be repeated until the leadership is lost.
    /// </summary>
    public EpochMarker? AppendMarker { get; init; }

    /// <summary>Publish this high watermark: acknowledge producers (R19) and complete parked fetches (R29).</summary>
    public Offset? HighWatermark { get; init; }

    /// <summary>
    /// The leadership was lost. Drop any marker that is still to be appended, and fail every waiting producer with
    /// <see cref="ErrorCode.OutcomeUnknown"/> (R18). A leader that campaigns to change the voter sets (R33) sets this only if it loses.
    /// </summary>
    public bool LeadershipLost { get; init; }

    /// <summary>Send these, in any order; all may be sent now (R2). Losing one is allowed.</summary>
    public IReadOnlyList<RaftEnvelope> Messages
    {
        get => _messages ?? [];
        init => _messages = value;
    }

    /// <summary>
    /// Durably truncate the log to this position from the leader's response (R17), then report <see cref="RaftCore.Truncated"/>. Fetch
    /// responses are ignored until then.
    /// </summary>
    public LogPosition? Truncate { get; init; }

    /// <summary>
    /// Durably empty the log and restart it at this log start (R26), then report <see cref="RaftCore.ResetDone"/>. Fetch responses are
    /// ignored until then.
    /// </summary>
    public LogPosition? Reset { get; init; }

    /// <summary>
    /// With <see cref="Reset"/>: the voter sets of the epoch marker that the emptied log begins with, if it has any (R31).
    /// </summary>
    public VoterSets? ResetVoters { get; init; }

    /// <summary>
    /// Only for topics with memory durability: in a power failure a majority lost records that this replica knows to be committed, and the
    /// leader continues without them. Close this replica and reopen it without its high watermark. If this is requested again, reopen it
    /// empty, with a new directory id (R23). Until it is reopened, it accepts and requests nothing.
    /// </summary>
    public bool AbandonLog { get; init; }

    /// <summary>Store, synced, that this replica has voting rights, then report <see cref="RaftCore.VotingRightsStored"/> (R24).</summary>
    public bool StoreVotingRights { get; init; }

    /// <summary>Role, leader or epoch changed: publish the new leader state.</summary>
    public bool LeaderChanged { get; init; }

    /// <summary>True when there is nothing to do.</summary>
    public bool IsEmpty =>
        Persist is null && AppendMarker is null && HighWatermark is null && !LeadershipLost && Messages.Count == 0
        && Truncate is null && Reset is null && !AbandonLog && !StoreVotingRights && !LeaderChanged;
}
