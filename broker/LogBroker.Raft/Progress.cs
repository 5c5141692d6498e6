using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// What a leader knows of one voter or learner in its epoch. It is new at each election (R8). Owned by the <see cref="RaftCore"/>; the
/// driver reads it between two calls.
/// </summary>
public sealed class Progress(NodeId voter)
{
    private const int FormerDirectoriesMax = 64;
    private List<DirectoryId>? _formerDirectories;
    private bool _isPatient;
    private bool _hasWaitedForWatermark;

    /// <summary>The node.</summary>
    public NodeId Voter => voter;

    /// <summary>False for a learner, which is never counted (R25).</summary>
    public bool IsVoter { get; internal init; } = true;

    /// <summary>The directory id that was heard from it last (R24).</summary>
    public DirectoryId Directory { get; private set; }

    /// <summary>Whether it says that it was readmitted, under this directory id (R23).</summary>
    public bool IsReadmitted { get; private set; }

    /// <summary>
    /// The voter has all records before this offset, and the row of the leader's epoch; null until it is known to have that row (R11, R12).
    /// </summary>
    public Offset? Counted { get; private set; }

    /// <summary>Its appended position when it last matched (R15 e). What is sent next follows it.</summary>
    public LogPosition Position { get; private set; }

    /// <summary>A fetch that wants items is parked, and none for its position are in flight.</summary>
    public bool WantsItems { get; private set; }

    /// <summary>The high watermark that it knows, or will know when the answers in flight arrive.</summary>
    public Offset ShownHighWatermark { get; private set; }

    /// <summary>The log start that it knows, or will know when the answers in flight arrive.</summary>
    public Offset ShownLogStart { get; private set; }

    /// <summary>Its log start, as it last reported it under this directory id while its log matched.</summary>
    public Offset LogStart { get; private set; }

    /// <summary>The greatest round it has echoed (R22).</summary>
    public long EchoedRound { get; private set; }

    /// <summary>The change number of the wish that it was made for, as it says (R38).</summary>
    public long MadeFor { get; private set; } = VoterLists.NoChange;

    /// <summary>True for a learner that has all that the leader had one election timeout ago (R38).</summary>
    public bool IsNear => Lag.Ticks != LearnerLag.Far;

    /// <summary>It has fetched in this epoch: it knows its leader.</summary>
    public bool HasFetched { get; private set; }

    /// <summary>How far a learner is behind, in time.</summary>
    internal LearnerLag Lag { get; private set; } = new();

    /// <summary>The high watermark when it came without a vote (R37).</summary>
    internal Offset Owed { get; private set; }

    /// <summary>The round that it knows, or will know when the answers in flight arrive.</summary>
    internal long ShownRound { get; private set; }

    /// <summary>Its last fetch, while the leader could not yet judge it.</summary>
    internal FetchRequest? Unjudged { get; set; }

    /// <summary>A fetch that matched waits for something to say.</summary>
    internal bool IsParked { get; private set; }

    /// <summary>
    /// Items after <see cref="Position"/> were sent. Until it has taken them it ignores other answers for that position (R16).
    /// </summary>
    internal bool IsInFlight { get; private set; }

    /// <summary>The durable position of its last matching fetch.</summary>
    internal LogPosition Durable { get; private set; }

    /// <summary>The round that all others must have echoed before it is readmitted (R24 a).</summary>
    internal long ReadmissionRound { get; private set; }

    /// <summary>It was told of its readmission since its last fetch.</summary>
    internal bool IsReadmissionShown { get; private set; }

    /// <summary>Raises <see cref="Counted"/>; it never falls within an epoch and a directory id.</summary>
    public void Count(Offset offset)
    {
        if (Counted is not { } counted || counted < offset)
        {
            Counted = offset;
        }
    }

    /// <summary>True when this directory id was given up for another in this epoch (R24).</summary>
    internal bool IsFormer(DirectoryId directory) => _formerDirectories?.Contains(directory) ?? false;

    /// <summary>Replaces its directory id, and forgets what was known of the old one. False beyond a limit.</summary>
    /// <remarks>A learner is never counted, so its last directory id holds, whichever that is.</remarks>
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
        IsReadmitted = false;
        Counted = null;
        LogStart = Offset.Zero;
        EchoedRound = 0;
        ReadmissionRound = 0;
        MadeFor = VoterLists.NoChange;
        Lag = new LearnerLag();
        Unpark();
        return true;
    }

    /// <summary>
    /// Sets the round from which echoes count for its readmission. Only they prove that the others have left behind what the lost disk knew
    /// (R24).
    /// </summary>
    internal void AwaitReadmission(long round, Offset highWatermark) => (ReadmissionRound, Owed) = (round, highWatermark);

    /// <summary>Notes what every fetch of this epoch says, matching or not.</summary>
    internal void Heard(FetchRequest fetch)
    {
        HasFetched = true;
        IsReadmitted |= fetch.IsReadmitted;
        EchoedRound = Math.Max(EchoedRound, fetch.SeenRound);
        MadeFor = Math.Max(MadeFor, fetch.MadeFor);
        IsReadmissionShown = false;
        Unjudged = fetch;
        _isPatient = fetch.IsPatient;
    }

    /// <summary>True when a high watermark is worth an answer without items: at once, or after a tick for a patient one (R13).</summary>
    internal bool IsWatermarkDue(Offset highWatermark) => highWatermark > ShownHighWatermark && (!_isPatient || _hasWaitedForWatermark);

    /// <summary>True when a high watermark waits for the next tick.</summary>
    internal bool IsWatermarkHeld(Offset highWatermark) =>
        IsParked && !IsInFlight && highWatermark > ShownHighWatermark && !IsWatermarkDue(highWatermark);

    /// <summary>A tick has passed: a high watermark that is held becomes due.</summary>
    internal void TickWatermark(Offset highWatermark) => _hasWaitedForWatermark = highWatermark > ShownHighWatermark;

    /// <summary>
    /// Parks a matching fetch until there is something to answer. A mere report at the same position leaves the request and the answers in
    /// flight as they are.
    /// </summary>
    internal void Park(FetchRequest fetch)
    {
        if (fetch.WantsItems || !IsParked || fetch.Appended != Position)
        {
            WantsItems = fetch.WantsItems;
            IsInFlight = false;
            ShownHighWatermark = fetch.HighWatermark;
            ShownLogStart = fetch.LogStart;
            ShownRound = fetch.SeenRound;
        }

        ShownLogStart = Offset.Max(ShownLogStart, fetch.LogStart);
        LogStart = Offset.Max(LogStart, fetch.LogStart); // of another log it would say nothing of this one
        IsParked = true;
        Position = fetch.Appended;
        Durable = fetch.Durable;
    }

    /// <summary>Forgets what it asked for and what is in flight.</summary>
    internal void Unpark()
    {
        IsParked = false;
        IsInFlight = false;
        WantsItems = false;
        Unjudged = null;
    }

    /// <summary>Notes what an answer says.</summary>
    internal void Show(bool withItems, Offset highWatermark, Offset logStart, long round, bool readmit)
    {
        ShownHighWatermark = highWatermark;
        _hasWaitedForWatermark = false;
        ShownLogStart = logStart;
        ShownRound = round;
        IsReadmissionShown |= readmit;
        WantsItems &= !withItems;
        IsInFlight |= withItems;
    }
}
