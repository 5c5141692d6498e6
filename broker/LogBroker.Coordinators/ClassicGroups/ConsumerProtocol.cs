using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>Encodes subscriptions and assignments of classic groups of type "consumer". Other types are opaque. Pure.</summary>
internal static class ConsumerProtocol
{
    /// <summary>The protocol type of groups whose members consume topics.</summary>
    public const string Type = "consumer";

    /// <summary>Parses a member's subscription and owned partitions; null if malformed.</summary>
    public static ConsumerProtocolSubscription? SubscriptionOf(byte[] metadata) =>
        Versioned.Read<ConsumerProtocolSubscription>(metadata, ConsumerProtocolSubscription.VersionMax);

    /// <summary>Parses a member's assignment; null if malformed. Zero bytes are an empty assignment.</summary>
    public static ConsumerProtocolAssignment? AssignmentOf(byte[] assignment) => assignment.Length == 0
        ? new ConsumerProtocolAssignment()
        : Versioned.Read<ConsumerProtocolAssignment>(assignment, ConsumerProtocolAssignment.VersionMax);

    /// <summary>Converts a classic member's metadata to the consumer protocol's form.</summary>
    public static GroupMemberMetadata MetadataOf(ClassicMember member, ConsumerProtocolSubscription subscription) => new(
        member.InstanceId ?? "",
        subscription.RackId ?? "",
        member.ClientId,
        member.Host,
        [.. subscription.Topics.Where(t => TopicName.Check(t) is null).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
        "",
        "",
        member.SessionTimeoutMs,
        member.RebalanceTimeoutMs)
    {
        Protocol = MemberProtocol.Classic,
        ClassicProtocols = [.. member.Protocols],
    };

    /// <summary>Encodes an assignment in the version of the member's metadata.</summary>
    public static byte[] Write(GroupPartitionSet partitions, GroupTopics topics, byte[] metadata)
    {
        short version = metadata.Length < 2 ? (short)0 : Math.Min(GroupRecord.VersionOf(metadata), ConsumerProtocolAssignment.VersionMax);
        var assignment = new ConsumerProtocolAssignment
        {
            AssignedPartitions =
            [
                .. partitions.ByTopic()
                    .Where(t => topics.Find(t.Topic) is not null)
                    .Select(t => new ConsumerProtocolAssignment.TopicPartition
                    {
                        Topic = topics.Find(t.Topic)!.Name,
                        Partitions = [.. t.Partitions],
                    }),
            ],
        };
        return Versioned.Write(assignment, version);
    }

    /// <summary>The partitions that a member reports as owned, of topics that exist.</summary>
    public static GroupPartitionSet OwnedBy(ConsumerProtocolSubscription subscription, GroupTopics topics) =>
        Of(subscription.OwnedPartitions.Select(t => (t.Topic, t.Partitions)), topics);

    /// <summary>The assigned partitions of topics that exist.</summary>
    public static GroupPartitionSet PartitionsOf(ConsumerProtocolAssignment assignment, GroupTopics topics) =>
        Of(assignment.AssignedPartitions.Select(t => (t.Topic, t.Partitions)), topics);

    private static GroupPartitionSet Of(IEnumerable<(string Topic, int[] Partitions)> named, GroupTopics topics) =>
        GroupPartitionSet.Of(named.SelectMany(t =>
            topics.Find(t.Topic) is { } topic ? t.Partitions.Select(p => new PartitionId(topic.Id, p)) : []));
}
