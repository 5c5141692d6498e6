using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>The server-side partition assignors. Pure and deterministic.</summary>
public static class GroupAssignors
{
    /// <summary>The default. Balanced across all topics and sticky. Prefers members in the same rack as a replica.</summary>
    public const string Uniform = "uniform";

    /// <summary>
    /// Co-partitions topics with the same partition count and subscribers, and balances each topic separately. Sticky and rack-aware like
    /// <see cref="Uniform"/>; when neither applies, members get contiguous ranges.
    /// </summary>
    public const string Range = "range";

    /// <summary>The assignor that does the job of a classic one that Kafka's clients ship; "" for any other.</summary>
    internal static string InPlaceOf(string classicProtocol) => classicProtocol switch
    {
        "range" => Range,
        "roundrobin" or "sticky" or "cooperative-sticky" => Uniform,
        _ => "",
    };

    /// <summary>The assignor that a member prefers, or "". For a classic member, its first protocol decides.</summary>
    internal static string PreferenceOf(GroupMemberMetadata member) =>
        member.ClassicProtocols is [var first, ..] ? InPlaceOf(first.Name) : member.Assignor;

    /// <summary>Returns the assignor that most members prefer; uniform on a tie or if none has a preference.</summary>
    internal static string PreferredBy(IReadOnlyCollection<GroupMember> members)
    {
        int range = members.Count(m => PreferenceOf(m.Metadata) == Range);
        int uniform = members.Count(m => PreferenceOf(m.Metadata) == Uniform);
        return range > uniform ? Range : Uniform;
    }

    /// <summary>Returns each member's partitions, in the order of the input's members.</summary>
    internal static GroupPartitionSet[] Assign(string assignor, GroupAssignorInput input) =>
        assignor == Range ? new GroupRangeAssignor(input).Assign() : new GroupUniformAssignor(input).Assign();
}

/// <summary>A member as assignors see it.</summary>
/// <param name="OrderKey">Its instance id, or else its member id: the range assignor sorts by it.</param>
/// <param name="Rack">Its rack, or "".</param>
/// <param name="Class">The index of its subscription in <see cref="GroupAssignorInput.Classes"/>.</param>
/// <param name="Previous">Its previous target assignment.</param>
internal sealed record GroupAssignorMember(string OrderKey, string Rack, int Class, GroupPartitionSet Previous);

/// <summary>An assignor's input. Immutable.</summary>
/// <param name="Topics">The topics that any member subscribes to, in order of name.</param>
/// <param name="Classes">One entry per distinct subscription (a "class" of members): the indexes of its topics, in order.</param>
/// <param name="Members">The members, in order of id.</param>
internal sealed record GroupAssignorInput(
    IReadOnlyList<GroupTopic> Topics,
    IReadOnlyList<int[]> Classes,
    IReadOnlyList<GroupAssignorMember> Members)
{
    /// <summary>Builds the input from the subscriptions as last resolved.</summary>
    public static GroupAssignorInput Of(GroupMember[] members, IEnumerable<GroupSubscription> subscriptions)
    {
        GroupSubscription[] classes = [.. subscriptions.OrderBy(s => s.Key, StringComparer.Ordinal)];
        GroupTopic[] topics =
            [.. classes.SelectMany(s => s.Topics).DistinctBy(t => t.Id).OrderBy(t => t.Name, StringComparer.Ordinal)];
        var indexOf = new Dictionary<TopicId, int>(topics.Length);
        for (int i = 0; i < topics.Length; i++)
        {
            indexOf[topics[i].Id] = i;
        }

        var classOf = new Dictionary<GroupSubscription, int>(classes.Length);
        for (int i = 0; i < classes.Length; i++)
        {
            classOf[classes[i]] = i;
        }

        return new GroupAssignorInput(
            topics,
            [.. classes.Select(s => s.Topics.Select(t => indexOf[t.Id]).ToArray())],
            [.. members.Select(m => new GroupAssignorMember(
                m.IsStatic ? m.Metadata.InstanceId : m.Id, m.Metadata.Rack, classOf[m.Subscription], m.Target))]);
    }
}
