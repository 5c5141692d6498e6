using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// Tracks the replicas' progress for the leader of one epoch, and computes quorums. A "round" is the number of a leadership check (Raft's
/// ReadIndex). To "readmit" a new or wiped replica is to grant it voting rights. A joint configuration needs a majority of each set (R32).
/// Match offsets are reset at each election (R8, S15). Counting does not allocate. Owned by one <see cref="RaftCore"/>.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
internal sealed class Followers
{
    /// <summary>Large, because every node that is not a voter of the metadata partition is a learner of it (R43).</summary>
    private const int LearnersMax = 1024;

    private readonly Progress[] _old;
    private readonly Progress[] _next; // empty unless the configuration is joint
    private readonly List<Progress> _peers;
    private long _newestDirectoryCheck; // began when the last voter without voting rights appeared

    /// <summary>Starts with no progress for the voters of these sets, which include the leader.</summary>
    public Followers(NodeId self, VoterSets voterSets)
    {
        Self = new Progress(self);
        _peers = [.. voterSets.All.Where(v => v != self).Select(v => new Progress(v))];
        _old = [.. voterSets.Voters.Select(v => Find(v) ?? Self)];
        _next = [.. voterSets.Next.Select(v => Find(v) ?? Self)];
    }

    /// <summary>The leader's own progress.</summary>
    public Progress Self { get; }

    /// <summary>The other voters, the old voter set first; then learners.</summary>
    public IReadOnlyList<Progress> Peers => _peers;

    /// <summary>The number of the current leadership check (R22).</summary>
    public long LeadershipCheck { get; private set; }

    /// <summary>The latest leadership check that a majority, including the leader, has echoed; 0 for none (R22).</summary>
    public long ConfirmedCheck => _next.Length == 0 ? ConfirmedBy(_old) : Math.Min(ConfirmedBy(_old), ConfirmedBy(_next));

    /// <summary>The offset that a majority of each voter set has reached; null until they have the leader's marker (R12, R32).</summary>
    public Offset? QuorumOffset
    {
        get
        {
            Offset? reached = Quorum.MajorityOffset(_old);
            if (_next.Length == 0)
            {
                return reached;
            }

            return reached is { } old && Quorum.MajorityOffset(_next) is { } next ? Offset.Min(old, next) : null;
        }
    }

    /// <summary>True when a majority of the old voter set has the leader's epoch marker.</summary>
    public bool OldSetHasMarker => Quorum.MajorityOffset(_old) is not null;

    /// <summary>True when the log starts of a majority, the leader among them, are known.</summary>
    public bool MajorityHasReportedLogStart => HasMajorities(v => v == Self || (v.HasVotingRights && v.HasReportedLogStart));

    /// <summary>The greatest log start that another voter has reported.</summary>
    public Offset GreatestLogStart
    {
        get
        {
            Offset greatest = Offset.Zero;
            foreach (Progress peer in _peers)
            {
                if (peer.IsVoter && peer.HasVotingRights)
                {
                    greatest = Offset.Max(greatest, peer.LogStart);
                }
            }

            return greatest;
        }
    }

    /// <summary>
    /// Continues from the same leader's previous epoch (R33). Check numbers continue too, so a follower's echo in this epoch also confirms
    /// a leadership check that began in the previous epoch. Earlier followers that are not voters now become learners, so that they are
    /// notified of the new epoch.
    /// </summary>
    public void ContinueFrom(Followers previous)
    {
        LeadershipCheck = previous.LeadershipCheck;
        foreach (Progress peer in previous._peers)
        {
            if ((peer.IsVoter || peer.HasFetched) && Find(peer.Node) is null)
            {
                _peers.Add(new Progress(peer.Node) { IsVoter = false });
            }
        }
    }

    public long BeginLeadershipCheck() => ++LeadershipCheck;

    public Progress? Find(NodeId node)
    {
        foreach (Progress peer in _peers)
        {
            if (peer.Node == node)
            {
                return peer;
            }
        }

        return null;
    }

    /// <summary>
    /// The peer that sent a fetch, or null if its data directory was replaced. A voter's newest directory id is the one that is not
    /// readmitted yet; older ones are ignored for the rest of the epoch (R24, S25).
    /// </summary>
    public Progress? SenderOf(in RaftSender from, FetchRequest fetch, Offset highWatermark)
    {
        Progress? peer = Find(from.Node);
        if (peer is null)
        {
            if (_peers.Count >= _old.Length + _next.Length + LearnersMax)
            {
                return null;
            }

            peer = new Progress(from.Node) { IsVoter = false }; // R25
            _peers.Add(peer);
        }

        if (peer.HasFetched && peer.Directory == from.Directory)
        {
            return peer;
        }

        bool isKnown = peer.HasFetched;
        if (isKnown && (peer.IsFormer(from.Directory) || (peer.IsVoter && fetch.HasVotingRights)))
        {
            return null;
        }

        if (!peer.TryReplaceDirectory(from.Directory))
        {
            return null;
        }

        if (!fetch.HasVotingRights)
        {
            peer.AwaitVotingRights(BeginLeadershipCheck(), highWatermark);
            if (peer.IsVoter)
            {
                _newestDirectoryCheck = LeadershipCheck;
            }
        }

        return peer;
    }

    /// <summary>Forgets what is in flight to a node, and removes it if it is a learner.</summary>
    public void OnDisconnected(NodeId node)
    {
        if (Find(node) is not { } peer)
        {
            return;
        }

        peer.Unpark();
        if (!peer.IsVoter)
        {
            _peers.Remove(peer);
        }
    }

    /// <summary>True while the lag of a learner is being counted, or a high watermark is deferred.</summary>
    public bool NeedsTick(LogPosition appended, Offset highWatermark)
    {
        foreach (Progress peer in _peers)
        {
            if ((!peer.IsVoter && peer.Lag.NeedsTick(appended)) || peer.IsWatermarkDeferred(highWatermark))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Counts a tick for lagging learners (R38) and for deferred high watermark updates (R13).</summary>
    public void Tick(LogPosition appended, Offset highWatermark, int ticksMax)
    {
        foreach (Progress peer in _peers)
        {
            peer.TickWatermark(highWatermark);
            if (!peer.IsVoter)
            {
                peer.Lag.Tick(appended, ticksMax);
            }
        }
    }

    /// <summary>True when a majority has stored a log start at or after an offset; the leader's own is <paramref name="own"/>.</summary>
    public bool MajorityHasLogStart(Offset offset, Offset own) =>
        HasMajorities(v => v == Self ? own >= offset : v.HasVotingRights && v.LogStart >= offset);

    /// <summary>True when a replica without a vote may be readmitted: R24 for a voter, R37 for a learner.</summary>
    public bool AreVotingRightsDue(Progress peer, Epoch epoch, Offset highWatermark, bool commitsBeforeFsync)
    {
        bool hasMarker = peer.Durable.Epoch == epoch; // S40
        if (peer.HasVotingRights || !hasMarker)
        {
            return false;
        }

        Offset replicated = commitsBeforeFsync ? peer.Position.Offset : peer.Durable.Offset;
        return peer.IsVoter ? MayRestoreVotingRights(peer, replicated, highWatermark) : MayAdmitLearner(peer, replicated);
    }

    /// <summary>
    /// The successors of a resigning leader, best first (R18). In a joint configuration, unless one is chosen, only old voters qualify:
    /// a candidate that is only in the new set could waste the epoch in which the change can be rolled back (R34).
    /// </summary>
    public List<NodeId> Successors(NodeId chosen) =>
    [
        .. _peers
            .Where(p => p.IsVoter && p.HasVotingRights && (p.MatchOffset is not null || p.Node == chosen))
            .Where(p => chosen != NodeId.None || _old.Contains(p))
            .OrderByDescending(p => p.Node == chosen)
            .ThenByDescending(p => p.Position)
            .Select(p => p.Node),
    ];

    /// <summary>
    /// R24: a wiped voter is readmitted when (a) every other voter has echoed a leadership check that began after the newest of the wiped
    /// voters came back (S55; with five voters a majority would not be enough); (b) a majority without it durably has this epoch's marker
    /// and everything below the high watermark; and (c) it has the marker, and what was committed when it came back. Later commits relied
    /// neither on it nor on its earlier data directory, and under load it might never reach the current high watermark.
    /// </summary>
    private bool MayRestoreVotingRights(Progress peer, Offset replicated, Offset highWatermark)
    {
        foreach (Progress voter in _peers)
        {
            bool hasEchoed = voter.EchoedCheck >= _newestDirectoryCheck;
            if (voter.IsVoter && voter != peer && !hasEchoed)
            {
                return false; // (a)
            }
        }

        return replicated >= peer.CatchUpOffset && QuorumOffset >= highWatermark; // (c), (b): a replica without a vote is never counted
    }

    /// <summary>
    /// R37: a majority has echoed a leadership check that began after the learner appeared (S41), and the learner has what was committed
    /// then. Later commits relied neither on the learner nor on an earlier data directory of its node.
    /// </summary>
    private bool MayAdmitLearner(Progress learner, Offset replicated)
    {
        bool isEchoed = ConfirmedCheck >= learner.VotingRightsCheck;
        return isEchoed && replicated >= learner.CatchUpOffset;
    }

    private bool HasMajorities(Func<Progress, bool> has) =>
        _old.Count(has) >= Quorum.Majority(_old.Length) && (_next.Length == 0 || _next.Count(has) >= Quorum.Majority(_next.Length));

    private long ConfirmedBy(Progress[] voters) => Quorum.MajorityCheck(voters, Array.IndexOf(voters, Self), LeadershipCheck);
}
