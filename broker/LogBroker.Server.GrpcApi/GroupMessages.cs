using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Metadata;
using LogBroker.Protocol;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.Server.GrpcApi;

/// <summary>Converts the broker's group types to and from protobuf. Pure.</summary>
internal static class GroupMessages
{
    /// <summary>Parses the first message of a member's stream, or returns the invalid field.</summary>
    public static Result<OpenMemberStreamRequest> OpeningOf(Wire.JoinOpen open, string address)
    {
        var held = HeldOf(open.Held, "open.held");
        return !held.IsOk ? held.Error : new OpenMemberStreamRequest(open.Group, open.MemberId, open.MemberEpoch)
        {
            Attempt = open.Attempt,
            WasMember = open.HadPlace,
            InstanceId = open.InstanceId,
            Rack = open.Rack,
            ClientId = open.ClientId,
            Address = address,
            Topics = open.Topics,
            TopicRegex = open.TopicRegex,
            Filter = SubscriptionFilter.Normalize(open.Filter),
            Assignor = open.Assignor,
            SessionTimeoutMs = open.SessionTimeoutMs,
            RebalanceTimeoutMs = open.RebalanceTimeoutMs,
            Held = held.Value,
        };
    }

    /// <summary>Parses the partitions that a member reports as owned.</summary>
    public static Result<HeldPartitions[]> HeldOf(IReadOnlyList<Wire.AssignedPartitions> partitions, string field)
    {
        var held = new HeldPartitions[partitions.Count];
        for (int i = 0; i < held.Length; i++)
        {
            TopicId? id = null;
            if (partitions[i].TopicId.Length > 0)
            {
                if (!Guid.TryParseExact(partitions[i].TopicId, "N", out var guid))
                {
                    return RequestErrors.Invalid(field + ".topic_id", ShownValue.Of(partitions[i].TopicId), "is not 32 hex digits");
                }

                id = new TopicId(guid);
            }

            held[i] = new HeldPartitions(partitions[i].Topic, id, [.. partitions[i].Partitions]);
        }

        return held;
    }

    public static Wire.JoinResponse ToMessage(MemberMessage.Assigned assigned)
    {
        var message = new Wire.Assignment
        {
            MemberEpoch = assigned.Epoch,
            HeartbeatIntervalMs = assigned.HeartbeatIntervalMs,
            Number = assigned.Number,
        };
        message.Partitions.Add(assigned.Topics.Select(ToMessage));
        return new Wire.JoinResponse { Assignment = message };
    }

    public static Wire.CommittedOffset ToMessage(StoredOffset stored) => new()
    {
        Topic = stored.Partition.Topic,
        Partition = stored.Partition.Partition,
        Offset = stored.Offset,
        LeaderEpoch = stored.LeaderEpoch,
        Metadata = stored.Metadata,
        CommittedAtMs = stored.CommittedAtMs,
        LostOffset = stored.LostOffset,
    };

    /// <summary>Converts an entry of the group list.</summary>
    public static Wire.ListGroupsResponse.Types.ListedGroup ToMessage(GroupListing listing) => new()
    {
        Group = listing.Group,
        State = (Wire.GroupState)listing.Phase,
        Members = listing.Members,
        GroupEpoch = listing.Epoch,
        Kind = KindOf(listing.Kafka),
        ProtocolType = listing.Kafka.ProtocolType,
    };

    public static Wire.DescribeGroupResponse ToMessage(DescribedGroup described, TopicCatalog topics)
    {
        var group = described.Group;
        var message = new Wire.DescribeGroupResponse
        {
            Group = group.Group,
            State = (Wire.GroupState)group.Phase,
            GroupEpoch = group.Epoch,
            AssignmentEpoch = group.TargetEpoch,
            Assignor = group.Assignor,
            CoordinatorNodeId = described.Coordinator.Value,
            WaitingFor = group.WaitingFor,
            WaitingMs = group.WaitingMs,
            Rebalances = group.Rebalances,
            Kind = KindOf(group.Kafka),
            ProtocolType = group.Kafka.ProtocolType,
            Filter = group.Filter,
        };
        message.Members.Add(group.Members.Select(member => ToMessage(member, topics)));
        message.Partitions.Add(described.Partitions.Select(p => new Wire.GroupPartition
        {
            Topic = p.Committed.Partition.Topic,
            Partition = p.Committed.Partition.Partition,
            MemberId = p.Member,
            Committed = p.Committed.Offset,
            HighWatermark = p.HighWatermark,
            CommittedAtMs = p.Committed.CommittedAtMs,
            Metadata = p.Committed.Metadata,
        }));
        return message;
    }

    private static Wire.GroupMember ToMessage(GroupMemberDescription member, TopicCatalog topics)
    {
        var message = new Wire.GroupMember
        {
            MemberId = member.MemberId,
            InstanceId = member.Metadata.InstanceId,
            ClientId = member.Metadata.ClientId,
            Rack = member.Metadata.Rack,
            Address = member.Metadata.Host,
            MemberEpoch = member.Epoch,
            State = member.State switch
            {
                GroupMemberState.Stable => Wire.GroupMember.Types.State.Stable,
                GroupMemberState.Revoking => Wire.GroupMember.Types.State.Revoking,
                _ => Wire.GroupMember.Types.State.Waiting,
            },
            TopicRegex = member.Metadata.TopicRegex,
            SilentMs = member.SilentMs,
            SessionTimeoutMs = member.Metadata.SessionTimeoutMs,
            Protocol = member.Metadata.Protocol switch
            {
                MemberProtocol.Classic => Wire.GroupMember.Types.Protocol.Classic,
                MemberProtocol.Consumer => Wire.GroupMember.Types.Protocol.Consumer,
                _ => Wire.GroupMember.Types.Protocol.Logbroker,
            },
        };
        message.Topics.Add(member.Metadata.Topics);
        message.MissingTopics.Add(member.Metadata.Topics.Where(topic => topics.Find(topic) is null));
        message.Disconnected = !member.IsConnected && message.Protocol == Wire.GroupMember.Types.Protocol.Logbroker;
        message.Held.Add(member.Held.Select(ToMessage));
        message.Target.Add(member.Target.Select(ToMessage));
        message.Revoking.Add(member.Revoking.Select(ToMessage));
        return message;
    }

    /// <summary>Kafka calls a group with only committed offsets classic; this API leaves its kind unspecified.</summary>
    private static Wire.GroupKind KindOf(KafkaGroupInfo group) => group switch
    {
        { ProtocolType.Length: 0 } => Wire.GroupKind.Unspecified,
        { Kind: GroupKind.Classic } => Wire.GroupKind.Classic,
        _ => Wire.GroupKind.Consumer,
    };

    private static Wire.AssignedPartitions ToMessage(GroupTopicPartitions topic)
    {
        var message = new Wire.AssignedPartitions { Topic = topic.Name, TopicId = topic.Id.ToString() };
        message.Partitions.Add(topic.Partitions);
        return message;
    }
}
