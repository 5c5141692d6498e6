using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// The leader's record of one peer (voter or learner), created at each election (R8). A peer's fetch is "parked" while the leader holds it
/// and has nothing to send. Owned by the <see cref="RaftCore"/>; the core's caller reads it between calls.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
public sealed class Progress(NodeId voter)
{
    private const int FormerDirectoriesMax = 64;

    /// <summary>A large response counts as lost after half a minute, because a follower repeats its fetch every three seconds.</summary>
    private const int RepetitionsPerLargeResponse = 10;

    private List<DirectoryId>? _formerDirectories;
    private int _repetitionsToIgnore;
    private bool _mayDefer;
    private bool _hasWaitedForWatermark;

    /// <summary>The node.</summary>
    public NodeId Node => voter;

    /// <summary>False for a learner, which is never counted (R25).</summary>
    public bool IsVoter { get; internal init; } = true;

    /// <summary>The directory id that it last reported (R24).</summary>
    public DirectoryId Directory { get; private set; }

    /// <summary>True if the peer reports that it has voting rights under this directory id (R23).</summary>
    public bool HasVotingRights { get; private set; }

    /// <summary>The voter has all records before this offset; null until it is known to have the leader's marker (R11, R12).</summary>
    public Offset? MatchOffset { get; private set; }

    /// <summary>The peer's log end in its last fetch that matched the leader's log (R15 e). The next entries start here.</summary>
    public LogPosition Position { get; private set; }

    /// <summary>True if a fetch for log entries is parked, and no entries for its position are in flight.</summary>
    public bool WantsEntries { get; private set; }

    /// <summary>The high watermark that it knows, or will know when the responses in flight arrive.</summary>
    public Offset SentHighWatermark { get; private set; }

    /// <summary>The log start that it knows, or will know when the responses in flight arrive.</summary>
    public Offset SentLogStart { get; private set; }

    /// <summary>The log start that the peer last reported in a matching fetch under this directory id.</summary>
    public Offset LogStart { get; private set; }

    /// <summary>True once <see cref="LogStart"/> comes from a fetch.</summary>
    internal bool HasReportedLogStart { get; private set; }

    /// <summary>The number of the latest leadership check (Raft's ReadIndex) that the peer has echoed (R22).</summary>
    public long EchoedCheck { get; private set; }

    /// <summary>The id of the reassignment that the replica reports it was created for (R38).</summary>
    public long ReassignmentId { get; private set; } = VoterSets.NoReassignment;

    /// <summary>True for a learner that has all that the leader had one election timeout ago (R38).</summary>
    public bool IsKeepingUp => Lag.Ticks != LearnerLag.TooFar;

    /// <summary>True once the peer has fetched in this epoch, and so knows its leader.</summary>
    public bool HasFetched { get; private set; }

    internal LearnerLag Lag { get; private set; } = new();

    /// <summary>The high watermark when it first fetched without a vote (R37).</summary>
    internal Offset CatchUpOffset { get; private set; }

    /// <summary>The leadership check that it knows, or will know when the responses in flight arrive.</summary>
    internal long SentCheck { get; private set; }

    /// <summary>Its last fetch, while the leader could not yet validate it.</summary>
    internal FetchRequest? Unvalidated { get; set; }

    /// <summary>True while a matching fetch waits for something to return.</summary>
    public bool IsParked { get; private set; }

    /// <summary>Entries after <see cref="Position"/> are in flight. The peer ignores other responses for it (R16).</summary>
    internal bool IsInFlight { get; private set; }

    /// <summary>The durable position of its last matching fetch.</summary>
    internal LogPosition Durable { get; private set; }

    /// <summary>The high watermark of its last matching fetch.</summary>
    internal Offset HighWatermark { get; private set; }

    /// <summary>True once it was told, in this epoch, that it may stop repeating its fetch (R55).</summary>
    internal bool MayBeQuiet { get; set; }

    /// <summary>True if it has fetched since the leader last looked for lost messages (R55).</summary>
    internal bool HasFetchedRecently { get; set; }

    /// <summary>The leadership check that began when it first fetched without a vote (R37).</summary>
    internal long VotingRightsCheck { get; private set; }

    /// <summary>True if the peer was sent its voting rights since its last fetch.</summary>
    internal bool HasSentVotingRights { get; private set; }

    /// <summary>Raises <see cref="MatchOffset"/>; it never falls within an epoch and a directory id.</summary>
    public void RaiseMatchOffset(Offset offset)
    {
        if (MatchOffset is not { } match || match < offset)
        {
            MatchOffset = offset;
        }
    }

    /// <summary>True when this directory id was replaced by another in this epoch (R24).</summary>
    internal bool IsFormer(DirectoryId directory) => _formerDirectories?.Contains(directory) ?? false;

    /// <summary>Replaces its directory id and discards the old one's progress. False after too many replacements.</summary>
    /// <remarks>A learner is never counted, so its former directory ids need not be remembered.</remarks>
    internal bool TryReplaceDirectory(DirectoryId directory)
    {
        if (HasFetched && IsVoter)
        {
            _formerDirectories ??= [];
            if (_formerDirectories.Count == FormerDirectoriesMax)
            {
                return false;
            }

            _formerDirectories.Add(Directory);
        }

        Directory = directory;
        HasVotingRights = false;
        MatchOffset = null;
        Position = default;
        LogStart = Offset.Zero;
        HasReportedLogStart = false;
        EchoedCheck = 0;
        VotingRightsCheck = 0;
        ReassignmentId = VoterSets.NoReassignment;
        Lag = new LearnerLag();
        Unpark();
        return true;
    }

    /// <summary>
    /// Sets the leadership check from which echoes count for its readmission. Only those echoes prove that the others have moved past
    /// everything that the lost data directory knew (R24).
    /// </summary>
    internal void AwaitVotingRights(long round, Offset highWatermark)
    {
        VotingRightsCheck = round;
        CatchUpOffset = highWatermark;
    }

    /// <summary>Records the state reported by any fetch of this epoch, matching or not.</summary>
    internal void OnFetch(FetchRequest fetch)
    {
        HasFetched = true;
        HasFetchedRecently = true;
        HasVotingRights |= fetch.HasVotingRights;
        EchoedCheck = Math.Max(EchoedCheck, fetch.SeenLeadershipCheck);
        ReassignmentId = Math.Max(ReassignmentId, fetch.ReassignmentId);
        HasSentVotingRights = false;
        if (Unvalidated is not { WantsEntries: true } request || fetch.WantsEntries || fetch.Appended >= request.Appended)
        {
            Unvalidated = fetch; // unless it is a report that the waiting request has overtaken
        }

        _mayDefer = fetch.AcceptsDeferredWatermark;
    }

    /// <summary>True if a new high watermark needs its own response: immediately, or after a tick if it may be deferred (R13).</summary>
    internal bool IsWatermarkDue(Offset highWatermark) => highWatermark > SentHighWatermark && (!_mayDefer || _hasWaitedForWatermark);

    /// <summary>True when a high watermark waits for the next tick.</summary>
    internal bool IsWatermarkDeferred(Offset highWatermark) =>
        IsParked && !IsInFlight && highWatermark > SentHighWatermark && !IsWatermarkDue(highWatermark);

    /// <summary>A tick has passed: a deferred high watermark update becomes due.</summary>
    internal void TickWatermark(Offset highWatermark) => _hasWaitedForWatermark = highWatermark > SentHighWatermark;

    /// <summary>Parks a matching fetch. A report-only fetch at the same position keeps the request and in-flight state.</summary>
    internal void Park(FetchRequest fetch)
    {
        if (IsParked && !fetch.WantsEntries && fetch.Appended < Position)
        {
            return; // a later fetch has overtaken this report, and its request for entries must stay
        }

        bool wantsEntries = fetch.WantsEntries;
        if (IsInFlight && fetch.Repetition != 0 && fetch.Appended == Position && _repetitionsToIgnore > 0)
        {
            _repetitionsToIgnore--;
            wantsEntries = false; // R55: a slow link is still carrying the entries, and a copy would only delay the next ones
        }

        if (wantsEntries || !IsParked || fetch.Appended != Position)
        {
            WantsEntries = fetch.WantsEntries;
            IsInFlight = false;
            SentHighWatermark = fetch.HighWatermark;
            SentLogStart = fetch.LogStart;
            SentCheck = fetch.SeenLeadershipCheck;
        }

        SentLogStart = Offset.Max(SentLogStart, fetch.LogStart);
        LogStart = Offset.Max(LogStart, fetch.LogStart); // only from a matching fetch: a diverging log's start is meaningless here
        HasReportedLogStart = true;
        IsParked = true;
        Position = fetch.Appended;
        Durable = fetch.Durable;
        HighWatermark = fetch.HighWatermark;
    }

    /// <summary>Forgets the parked fetch and what is in flight.</summary>
    internal void Unpark()
    {
        IsParked = false;
        IsInFlight = false;
        WantsEntries = false;
        Unvalidated = null;
    }

    /// <summary>Reports that the entries in flight are many, so that a slow link may need longer than a repeated fetch waits.</summary>
    public void OnLargeEntriesSent() => _repetitionsToIgnore = RepetitionsPerLargeResponse;

    /// <summary>Records the values sent in a response.</summary>
    internal void OnResponseSent(bool withEntries, Offset highWatermark, Offset logStart, long round, bool grantsVotingRights)
    {
        SentHighWatermark = highWatermark;
        _hasWaitedForWatermark = false;
        SentLogStart = logStart;
        SentCheck = round;
        HasSentVotingRights |= grantsVotingRights;
        WantsEntries &= !withEntries;
        IsInFlight |= withEntries;
        if (withEntries)
        {
            _repetitionsToIgnore = 0;
        }
    }
}
