using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>The known state when a commit or query was sent. Its response is checked against this.</summary>
/// <param name="OtherEpoch">The greatest epoch in which another member had been given the partition.</param>
/// <param name="HasLeft">True when the member had left and received the confirmation.</param>
internal readonly record struct SimCommitView(int OtherEpoch, bool HasLeft);

/// <summary>
/// The model of one consumer group, across all coordinators. A member owns a partition from when a coordinator sends the assignment until
/// it reports releasing it, leaves, is notified that it is fenced, or its session expires. Assignments from a stale coordinator grant no
/// ownership, because commits are fenced by epoch. Not thread-safe.
/// <para>
/// OneOwnerPerEpoch: a partition is given to one member in each epoch. OneOwnerAtATime: it is not given to a member while another holds it.
/// OldEpochsDoNotCommit, CommitsAreKept (only a later commit moves an offset back), AddedPartitionsStart, NothingIsSkipped.
/// </para>
/// </summary>
internal sealed class SimGroup(SimCluster cluster, string name)
{
    private readonly Dictionary<string, SimMember> _members = [];
    private readonly Dictionary<(TopicPartition, int Epoch), string> _owners = [];
    private readonly Dictionary<TopicPartition, SimGroupOffset> _offsets = [];
    private readonly Dictionary<string, long> _firstCommitTicks = [];
    private int _newestTerm;

    public string Name => name;

    /// <summary>Acknowledged commits.</summary>
    public long Commits { get; private set; }

    /// <summary>Times that a partition was given to another member than before.</summary>
    public long Moves { get; private set; }

    /// <summary>Commits that were refused because of their epoch or their member.</summary>
    public long Fenced { get; set; }

    public SimGroupOffset Of(TopicPartition partition)
    {
        if (!_offsets.TryGetValue(partition, out SimGroupOffset? offset))
        {
            _offsets[partition] = offset = new SimGroupOffset(name, partition);
        }

        return offset;
    }

    /// <summary>A member's opening message reached a node. The member owns only the partitions that it lists.</summary>
    public void Opened(string member, IReadOnlyCollection<TopicPartition> held, long sessionTicks)
    {
        WriteLine("opens", member, held);
        SimMember known = Member(member);
        known.SessionTicks = sessionTicks;
        (known.IsCalled, known.CalmTicks) = (false, cluster.Scheduler.NowTicks);
        known.Open(held);
    }

    /// <summary>A member reported its owned partitions after seeing its latest assignment.</summary>
    public void Released(string member, IReadOnlyCollection<TopicPartition> held)
    {
        WriteLine("holds", member, held);
        Member(member).Keep(held);
    }

    /// <summary>A classic member must rejoin within three session timeouts, or it is removed.</summary>
    public void Called(string member) => Member(member).IsCalled = true;

    /// <summary>A coordinator responded to a request received at this time, which renews the member's session.</summary>
    public void OnSessionRenewed(string member, long atTicks, NodeId by)
    {
        if (IsCoordinator(by))
        {
            cluster.Trace.WriteLine("member", by.Value, $"{member} was heard {(cluster.Scheduler.NowTicks - atTicks) / 10_000} ms ago");
            SimMember known = Member(member);
            known.RenewedTicks = Math.Max(known.RenewedTicks, atTicks);
            known.CalmTicks = known.IsCalled ? known.CalmTicks : Math.Max(known.CalmTicks, atTicks);
        }
    }

    /// <summary>A member left, was fenced or was forgotten, and owns nothing.</summary>
    public void Ended(string member)
    {
        WriteLine("ends", member, []);
        Member(member).End();
    }

    /// <summary>A member left and received the confirmation.</summary>
    public void Left(string member) => Member(member).HasLeft = true;

    /// <summary>A stream closed. A member with a pending revocation may then be fenced without being notified.</summary>
    public void Closed(string member)
    {
        WriteLine("is cut off", member, []);
        Member(member).CutOff();
    }

    /// <summary>A coordinator sent a member its full assignment.</summary>
    public void OnAssigned(NodeId by, string member, int epoch, IReadOnlyCollection<TopicPartition> assigned)
    {
        SimMember known = Member(member);
        bool isCoordinator = IsCoordinator(by);
        WriteLine($"is told {epoch} by {by}{(isCoordinator ? "" : ", which was replaced")}", member, assigned);
        foreach (TopicPartition partition in assigned)
        {
            if (!_owners.TryAdd((partition, epoch), member) && _owners[(partition, epoch)] != member)
            {
                throw new SimViolation(
                    "OneOwnerPerEpoch",
                    $"group {name}: {partition} is given to {member} in epoch {epoch}, and was to {_owners[(partition, epoch)]}");
            }

            SimGroupOffset offset = Of(partition);
            Moves += offset.Given.Epoch > 0 && offset.Given.Member != member ? 1 : 0;
            offset.Given = epoch > offset.Given.Epoch ? (member, epoch) : offset.Given;
            offset.Owners[member] = Math.Max(epoch, offset.Owners.GetValueOrDefault(member));
            if (isCoordinator)
            {
                RequireFree(partition, member, epoch);
            }
        }

        if (isCoordinator)
        {
            known.Give(assigned);
        }
    }

    /// <summary>A commit is sent.</summary>
    public SimCommitView CommitBegins(string member, TopicPartition partition, long offset)
    {
        SimGroupOffset known = Of(partition);
        known.Begun.Add(offset);
        int otherEpoch = known.Owners.Where(owner => owner.Key != member).Select(owner => owner.Value).DefaultIfEmpty().Max();
        return new SimCommitView(otherEpoch, Member(member).HasLeft);
    }

    /// <summary>A commit was acknowledged.</summary>
    public void Committed(string member, int epoch, TopicPartition partition, long offset, SimCommitView view)
    {
        Commits++;
        _firstCommitTicks.TryAdd(partition.Topic, cluster.Scheduler.NowTicks);
        if (view.OtherEpoch > epoch || view.HasLeft)
        {
            throw new SimViolation(
                "OldEpochsDoNotCommit",
                $"group {name}: {member} committed {partition} at {offset} in epoch {epoch}"
                + $"{(view.HasLeft ? ", had left" : "")}; another one was given it in epoch {view.OtherEpoch}");
        }

        SimGroupOffset known = Of(partition);
        if (offset < known.Acknowledged)
        {
            known.Rewinds[offset] = known.Acknowledged;
        }

        known.Acknowledged = Math.Max(known.Acknowledged, offset);
    }

    /// <summary>A coordinator returned an offset of an added partition. It may be 0 without a commit.</summary>
    public void FoundInAddedPartition(TopicPartition partition, long addedTicks, long offset)
    {
        Of(partition).Begun.Add(0);
        if (offset < 0 && _firstCommitTicks.TryGetValue(partition.Topic, out long committedTicks) && committedTicks < addedTicks)
        {
            throw new SimViolation("AddedPartitionsStart", $"group {name} has no offset in {partition}, which was added after its commit");
        }
    }

    /// <summary>True if no other node serves as the coordinator in a later epoch.</summary>
    private bool IsCoordinator(NodeId node)
    {
        int own = 0;
        foreach (SimNode other in cluster.Nodes)
        {
            if (TermOf(other) is not { } term)
            {
                continue;
            }

            own = other.Id == node ? term : own;
            _newestTerm = Math.Max(_newestTerm, term);
        }

        return own > 0 && own == _newestTerm;
    }

    private int? TermOf(SimNode node)
    {
        if (node.Broker?.Hosted.Find(OffsetsTopic.Name) is not { } topic)
        {
            return null;
        }

        ReplicaView? view = topic.Partitions[CoordinatorKeys.PartitionOf(name, topic.Partitions.Length)].Replica?.View;
        return view is { Serves: true } ? view.Epoch.Value : null;
    }

    private void RequireFree(TopicPartition partition, string member, int epoch)
    {
        foreach ((string id, SimMember other) in _members)
        {
            long outTicks = Math.Min(other.RenewedTicks, other.CalmTicks + (2 * other.SessionTicks)) + other.SessionTicks;
            if (id != member && cluster.Scheduler.NowTicks < outTicks - SimScheduler.Ms(5) && other.Holds(partition))
            {
                throw new SimViolation(
                    "OneOwnerAtATime", $"group {name}: {partition} is given to {member} in epoch {epoch} while {id} holds it");
            }
        }
    }

    private void WriteLine(string what, string member, IReadOnlyCollection<TopicPartition> partitions) => cluster.Trace.WriteLine(
        "member", 0, cluster.Trace.IsText ? $"{name} {member} {what}: {string.Join(' ', partitions)}" : "");

    private SimMember Member(string id)
    {
        if (!_members.TryGetValue(id, out SimMember? member))
        {
            _members[id] = member = new SimMember();
        }

        return member;
    }

    private sealed class SimMember
    {
        private readonly HashSet<TopicPartition> _held = [];
        private readonly HashSet<TopicPartition> _leaving = [];
        private IReadOnlyCollection<TopicPartition> _claimed = []; // on a stream that has had no assignment yet
        private bool _isGone;

        public long RenewedTicks { get; set; }

        /// <summary>The time of its last request that did not require a rejoin.</summary>
        public long CalmTicks { get; set; }

        /// <summary>True while a rejoin is pending.</summary>
        public bool IsCalled { get; set; }

        public long SessionTicks { get; set; }

        public bool HasLeft { get; set; }

        public bool Holds(TopicPartition partition) => _held.Contains(partition) || _leaving.Contains(partition);

        public void Open(IReadOnlyCollection<TopicPartition> held)
        {
            (_isGone, HasLeft, _claimed) = (false, false, held);
            Keep(held);
        }

        public void End()
        {
            _isGone = true;
            Keep([]);
        }

        public void Give(IReadOnlyCollection<TopicPartition> assigned)
        {
            if (_isGone)
            {
                return; // the member is leaving, and this message was in flight
            }

            _leaving.UnionWith(_held);
            _leaving.UnionWith(_claimed);
            _claimed = [];
            _leaving.ExceptWith(assigned);
            _held.Clear();
            _held.UnionWith(assigned);
        }

        public void Keep(IReadOnlyCollection<TopicPartition> held)
        {
            _claimed = [.. _claimed.Intersect(held)];
            _held.IntersectWith(held);
            _leaving.IntersectWith(held);
        }

        public void CutOff()
        {
            if (_leaving.Count > 0)
            {
                Keep([]);
            }
        }
    }
}

/// <summary>A group's state for one partition: its last owner, read progress and commits. Not thread-safe.</summary>
internal sealed class SimGroupOffset(string group, TopicPartition partition)
{
    /// <summary>The member that was assigned it in the highest epoch.</summary>
    public (string Member, int Epoch) Given { get; set; } = ("", 0);

    /// <summary>The highest epoch in which each member was assigned it.</summary>
    public Dictionary<string, int> Owners { get; } = [];

    /// <summary>Offsets of commits that were sent.</summary>
    public HashSet<long> Begun { get; } = [];

    /// <summary>The sent commits with an unknown outcome. They may take effect at any time.</summary>
    public HashSet<long> Unknown { get; } = [];

    /// <summary>Maps a committed offset to the greater one that was acknowledged before it, and that it may have replaced.</summary>
    public Dictionary<long, long> Rewinds { get; } = [];

    /// <summary>The greatest offset whose commit was acknowledged; -1 for none.</summary>
    public long Acknowledged { get; set; } = -1;

    /// <summary>Every record before this offset was read by members, or trimmed.</summary>
    public Offset ReadUpto { get; private set; } = Offset.Zero;

    /// <summary>Checks a committed offset from a coordinator against the highest one acknowledged before the request.</summary>
    public void Found(long offset, long acknowledgedBefore, NodeId by)
    {
        bool isKnown = offset < 0 ? acknowledgedBefore < 0 : Begun.Contains(offset);
        if (!isKnown || (Rewinds.GetValueOrDefault(offset, offset) < acknowledgedBefore && !Unknown.Contains(offset)))
        {
            throw new SimViolation(
                "CommitsAreKept",
                $"group {group}: node {by} says {offset} for {partition}, {acknowledgedBefore} was answered before"
                + (isKnown ? "" : ", and that was never sent"));
        }

        Acknowledged = Math.Max(Acknowledged, offset); // an offset that was returned once must not regress
    }

    /// <summary>Records that a member read a range. Records before <paramref name="trimmed"/> may be gone.</summary>
    public void Read(string member, Offset from, Offset next, Offset trimmed)
    {
        if (from > ReadUpto && from > trimmed)
        {
            throw new SimViolation(
                "NothingIsSkipped", $"group {group}: {member} reads {partition} from {from}, nobody has read {ReadUpto} yet");
        }

        ReadUpto = Offset.Max(ReadUpto, next);
    }
}
