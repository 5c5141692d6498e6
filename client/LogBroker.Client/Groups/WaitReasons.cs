using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using WireMember = LogBroker.Protocol.V1.GroupMember;

namespace LogBroker.Client;

/// <summary>
/// Explains why members of a group get no records. A reason contains no countdown, so its text changes only with its cause.
/// </summary>
internal sealed class WaitReasons
{
    /// <summary>The one reason that is not a problem: the member is a standby.</summary>
    public const string Standby = "other members have all partitions; a partition is read by one member at a time";

    private const int NamesMax = 5;

    /// <summary>Three times the longest default heartbeat interval of the supported clients.</summary>
    private const int UnreachableAfterMs = 15_000;

    private readonly bool _isStable;

    /// <summary>Maps a topic name or regular expression to a member that has partitions of it, preferably an unreachable one.</summary>
    private readonly Dictionary<string, WireMember> _owners = [];

    public WaitReasons(DescribeGroupResponse group)
    {
        _isStable = (GroupState)group.State == GroupState.Stable;
        foreach (WireMember owner in group.Members.Where(static m => m.Held.Count + m.Target.Count > 0)
            .OrderBy(IsUnreachable).ThenBy(static m => m.Held.Count))
        {
            foreach (string key in KeysOf(owner, owner.Held.Select(static t => t.Topic)))
            {
                _owners[key] = owner;
            }
        }
    }

    /// <summary>Empty when there is nothing to explain.</summary>
    public string Of(WireMember member)
    {
        string missing = member.MissingTopics.Count switch
        {
            0 => "",
            1 => $"topic {Names(member.MissingTopics)} does not exist",
            _ => $"topics {Names(member.MissingTopics)} do not exist",
        };
        bool expectsPartitions = member.Topics.Count > member.MissingTopics.Count || member.TopicRegex.Length > 0;
        if (member.Held.Count > 0 || member.Disconnected || !expectsPartitions)
        {
            return missing;
        }

        return missing.Length == 0 ? WhyUnassigned(member) : $"{missing}; {WhyUnassigned(member)}";
    }

    private string WhyUnassigned(WireMember member)
    {
        WireMember[] owners = [.. KeysOf(member, member.Topics).Select(key => _owners.GetValueOrDefault(key)).OfType<WireMember>()];
        if (Array.Find(owners, owner => owner.MemberId != member.MemberId && IsUnreachable(owner)) is { } dead)
        {
            return $"member {ShownValue.Of(dead.MemberId)} at {dead.Address} is unreachable, and keeps its partitions until its "
                + $"session timeout of {dead.SessionTimeoutMs / 1000.0:0.#} s has passed";
        }

        if (!_isStable)
        {
            return "the group is rebalancing";
        }

        if (owners.Length > 0)
        {
            return Standby;
        }

        if (member.TopicRegex.Length > 0)
        {
            return $"no topic with a free partition matches {ShownValue.Of(member.TopicRegex)}";
        }

        return $"no partition of {Names(member.Topics)} is assigned to any member; check that the topic exists";
    }

    private static IEnumerable<string> KeysOf(WireMember member, IEnumerable<string> topics) =>
        topics.Concat(member.Target.Select(static t => t.Topic)).Append(member.TopicRegex).Where(static key => key.Length > 0);

    private static bool IsUnreachable(WireMember member) =>
        member.Disconnected || member.SilentMs > Math.Min(UnreachableAfterMs, member.SessionTimeoutMs * 2L / 3);

    private static string Names(IReadOnlyList<string> topics) =>
        string.Join(", ", topics.Take(NamesMax).Select(static topic => ShownValue.Of(topic)))
        + (topics.Count > NamesMax ? $" and {topics.Count - NamesMax} more" : "");
}
