using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <content>Describes the group and what it is waiting for.</content>
public sealed partial class ClassicGroupMachine
{
    /// <summary>The group as of now.</summary>
    /// <param name="nowMs">Uses the same clock as <see cref="Apply"/>.</param>
    /// <param name="topics">The topics that exist.</param>
    public GroupDescription DescribeAt(long nowMs, GroupTopics topics)
    {
        (string waitingFor, long sinceMs) = WaitingFor(nowMs);
        return new GroupDescription(
            _group,
            Phase,
            _generation,
            _generation,
            _protocol ?? "",
            [.. _members.Values.Select(m => Describe(m, nowMs, topics))],
            waitingFor,
            Math.Max(nowMs - sinceMs, 0),
            Rebalances)
        {
            Kafka = Kafka,
        };
    }

    /// <summary>The group as Kafka's tools show it.</summary>
    public KafkaGroupInfo Kafka => new(GroupKind.Classic, State.ToString(), _protocolType, _protocol ?? "");

    /// <summary>The group's state, mapped to the consumer protocol's phases.</summary>
    public GroupPhase Phase => State switch
    {
        ClassicGroupState.Empty => GroupPhase.Empty,
        ClassicGroupState.PreparingRebalance => GroupPhase.Reconciling,
        ClassicGroupState.CompletingRebalance => GroupPhase.Assigning,
        _ => GroupPhase.Stable,
    };

    private GroupMemberDescription Describe(ClassicMember member, long nowMs, GroupTopics topics)
    {
        bool isStable = State == ClassicGroupState.Stable;
        bool isConsumer = _protocolType == ConsumerProtocol.Type;
        GroupPartitionSet held = isConsumer && ConsumerProtocol.AssignmentOf(member.Assignment) is { } assignment
            ? ConsumerProtocol.PartitionsOf(assignment, topics)
            : GroupPartitionSet.Empty;
        GroupTopicPartitions[] named =
            [.. held.ByTopic().Select(t => new GroupTopicPartitions(topics.Find(t.Topic)!.Name, t.Topic, t.Partitions))];
        var facts = new GroupMemberMetadata(
            member.InstanceId ?? "",
            "",
            member.ClientId,
            member.Host,
            [.. (isConsumer ? TopicsOf(member) : null) ?? []],
            "",
            _protocol ?? "",
            member.SessionTimeoutMs,
            member.RebalanceTimeoutMs)
        {
            Protocol = MemberProtocol.Classic,
        };
        return new GroupMemberDescription(
            member.Id,
            facts,
            _generation,
            _generation,
            GroupMemberState.Stable,
            named,
            named,
            [],
            member.IsWaiting || member.HasSynced,
            _isStarted ? Math.Max(nowMs - member.LastSeenMs, 0) : 0)
        {
            Classic = isStable ? new ClassicMemberData(member.MetadataFor(_protocol), member.Assignment) : new ClassicMemberData([], []),
        };
    }

    private (string Sentence, long SinceMs) WaitingFor(long nowMs)
    {
        if (State is ClassicGroupState.Empty or ClassicGroupState.Stable)
        {
            return ("", nowMs);
        }

        long leftMs = Math.Max(_phaseEndsMs - nowMs, 0);
        if (State == ClassicGroupState.CompletingRebalance)
        {
            return ($"member {ShownValue.Of(_leaderId ?? "")} to assign the partitions; it has {leftMs} ms left", _phaseBeganMs);
        }

        string[] missing = [.. _members.Values.Where(m => m.JoinRequest == 0).Select(m => m.Id).Concat(_pendingIds.Keys)];
        return missing.Length == 0
            ? ($"more members to join, for {leftMs} ms", _phaseBeganMs)
            : ($"member {ShownValue.Of(missing[0])} to join again; it has {leftMs} ms left", _phaseBeganMs);
    }
}
