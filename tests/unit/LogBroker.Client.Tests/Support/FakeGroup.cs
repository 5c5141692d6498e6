using System.Threading.Channels;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client.Tests;

/// <summary>A member as the fake coordinator knows it.</summary>
internal sealed class FakeMember(string id)
{
    public string Id => id;

    public int Epoch { get; set; }

    public JoinOpen Open { get; set; } = new();

    /// <summary>The partitions that it may read.</summary>
    public HashSet<TopicPartition> Assigned { get; } = [];

    /// <summary>The partitions that it must release.</summary>
    public HashSet<TopicPartition> Revoking { get; } = [];

    public HashSet<TopicPartition> Target { get; set; } = [];

    /// <summary>Messages queued for its stream; completed with an exception to end it. Null while it has no stream.</summary>
    public ChannelWriter<JoinResponse>? Stream { get; set; }

    /// <summary>The number of the last assignment on its stream.</summary>
    public int Number { get; set; }

    /// <summary>The attempt number of its latest stream.</summary>
    public int Attempt { get; set; }

    public int Heartbeats { get; set; }

    /// <summary>The partitions that it last reported as owned, with their topic ids.</summary>
    public IReadOnlyList<AssignedPartitions> Held { get; set; } = [];
}

/// <summary>
/// A group that follows KIP-848, without a clock. Members get partitions only after others have released them, keep their epoch until they
/// have released their own, and are fenced on a test's request. Used under the lock of <see cref="FakeGroups"/>.
/// </summary>
internal sealed class FakeGroup(string id)
{
    public string Id => id;

    public int Epoch { get; private set; }

    /// <summary>Maps a topic name to its id.</summary>
    public Func<string, string> TopicIdOf { get; init; } = static _ => string.Empty;

    public SortedDictionary<string, FakeMember> Members { get; } = new(StringComparer.Ordinal);

    public Dictionary<TopicPartition, CommittedOffset> Offsets { get; } = [];

    /// <summary>Joins, or comes back on another stream.</summary>
    public ErrorCode Open(JoinOpen open, ChannelWriter<JoinResponse> stream, IReadOnlyList<TopicPartition> all)
    {
        Members.TryGetValue(open.MemberId, out FakeMember? member);
        if (open.InstanceId.Length > 0
            && Members.Values.FirstOrDefault(m => m.Open.InstanceId == open.InstanceId && m.Id != open.MemberId) is { } holder)
        {
            if (open.MemberEpoch > 0 || open.HadPlace)
            {
                return ErrorCode.UnreleasedInstanceId;
            }

            Remove(holder, FakeBroker.Error(ErrorCode.UnreleasedInstanceId, $"member {open.MemberId} has its place"), all);
        }

        if (open.MemberEpoch > 0)
        {
            if (member is null)
            {
                return ErrorCode.UnknownMember;
            }

            // A lower epoch means that the member's stream broke before it received the latest one.
            HashSet<TopicPartition> held = Set(open.Held);
            if (open.MemberEpoch > member.Epoch || open.Attempt <= member.Attempt
                || !held.All(p => member.Assigned.Contains(p) || member.Revoking.Contains(p)))
            {
                return ErrorCode.FencedMemberEpoch;
            }

            Attach(member, open, stream);
            ReleaseRevoked(member, held);
            Send(member);
            return ErrorCode.None;
        }

        member ??= new FakeMember(open.MemberId);
        Members[open.MemberId] = member;
        Attach(member, open, stream);
        member.Revoking.Clear(); // a rejoining member owns nothing
        Rebalance(all);
        if (member.Epoch == 0)
        {
            member.Epoch = Epoch;
            Send(member);
        }

        return ErrorCode.None;
    }

    /// <summary>Records which partitions a member has released.</summary>
    public void Heartbeat(FakeMember member, JoinHeartbeat beat)
    {
        member.Heartbeats++;
        member.Held = [.. beat.Held];
        if (beat.HasHeld && beat.Seen == member.Number)
        {
            ReleaseRevoked(member, Set(beat.Held));
        }

        member.Stream?.TryWrite(new JoinResponse { Heartbeat = new GroupHeartbeat { MemberEpoch = member.Epoch } });
    }

    /// <summary>Reassigns a member's revoked partitions once it has released all of them.</summary>
    private void ReleaseRevoked(FakeMember member, HashSet<TopicPartition> held)
    {
        if (member.Revoking.Count > 0 && !member.Revoking.Overlaps(held))
        {
            member.Revoking.Clear();
            Reconcile();
        }
    }

    private static HashSet<TopicPartition> Set(IEnumerable<AssignedPartitions> partitions) =>
        [.. partitions.SelectMany(static t => t.Partitions.Select(p => new TopicPartition(t.Topic, p)))];

    /// <summary>Ends a membership, with an error on its stream or, when the member left, without.</summary>
    public void Remove(FakeMember member, Exception? why, IReadOnlyList<TopicPartition> all)
    {
        if (Members.Remove(member.Id))
        {
            member.Stream?.TryComplete(why);
            member.Stream = null;
            Rebalance(all);
        }
    }

    /// <summary>Reassigns partitions. Each member keeps as many as fit into an even share.</summary>
    public void Rebalance(IReadOnlyList<TopicPartition> all)
    {
        Epoch++;
        FakeMember[] members = [.. Members.Values];
        if (members.Length == 0)
        {
            return;
        }

        int least = all.Count / members.Length;
        int more = all.Count % members.Length;
        var free = new List<TopicPartition>(all);
        for (int i = 0; i < members.Length; i++)
        {
            int share = least + (i < more ? 1 : 0);
            members[i].Target = [.. members[i].Target.Where(free.Contains).OrderBy(static p => p.Partition).Take(share)];
            free.RemoveAll(members[i].Target.Contains);
        }

        for (int i = 0; i < members.Length; i++)
        {
            int missing = least + (i < more ? 1 : 0) - members[i].Target.Count;
            members[i].Target.UnionWith(free.Take(missing));
            free.RemoveRange(0, Math.Min(missing, free.Count));
        }

        Reconcile();
    }

    private void Reconcile()
    {
        foreach (FakeMember member in Members.Values)
        {
            TopicPartition[] gone = [.. member.Assigned.Except(member.Target)];
            if (gone.Length > 0)
            {
                member.Assigned.ExceptWith(gone);
                member.Revoking.UnionWith(gone);
                Send(member);
            }
        }

        foreach (FakeMember member in Members.Values)
        {
            if (member.Revoking.Count > 0)
            {
                continue;
            }

            TopicPartition[] come = [.. member.Target.Except(member.Assigned)
                .Where(p => !Members.Values.Any(m => m.Assigned.Contains(p) || m.Revoking.Contains(p)))];
            if (come.Length > 0 || member.Epoch != Epoch)
            {
                member.Epoch = Epoch;
                member.Assigned.UnionWith(come);
                Send(member);
            }
        }
    }

    private static void Attach(FakeMember member, JoinOpen open, ChannelWriter<JoinResponse> stream)
    {
        member.Open = open;
        member.Held = [.. open.Held];
        member.Attempt = open.Attempt;
        member.Stream = stream;
        member.Number = 0;
    }

    public void Send(FakeMember member)
    {
        var assignment = new Assignment { MemberEpoch = member.Epoch, HeartbeatIntervalMs = 2_000, Number = ++member.Number };
        assignment.Partitions.Add(Wire(member.Assigned, TopicIdOf));
        member.Stream?.TryWrite(new JoinResponse { Assignment = assignment });
    }

    public static IEnumerable<AssignedPartitions> Wire(IEnumerable<TopicPartition> partitions, Func<string, string> topicIdOf) => partitions
        .GroupBy(static p => p.Topic, StringComparer.Ordinal)
        .Select(t => new AssignedPartitions
        {
            Topic = t.Key,
            TopicId = topicIdOf(t.Key),
            Partitions = { t.Select(static p => p.Partition).Order() },
        });
}
