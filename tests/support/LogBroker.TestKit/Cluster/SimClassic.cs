using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>The subscription and assignment payloads of Kafka's classic group protocol, and a leader's assignor. Stateless.</summary>
internal static class SimClassic
{
    /// <summary>Encodes a subscription: the topics, the owned partitions and their generation.</summary>
    public static byte[] Subscription(IEnumerable<string> topics, IEnumerable<TopicPartition> owned, int generation) => Versioned.Write(
        new ConsumerProtocolSubscription
        {
            Topics = [.. topics],
            OwnedPartitions =
            [
                .. owned.GroupBy(p => p.Topic, StringComparer.Ordinal).Select(t => new ConsumerProtocolSubscription.TopicPartition
                {
                    Topic = t.Key,
                    Partitions = [.. t.Select(p => p.Partition)],
                }),
            ],
            GenerationId = generation,
        },
        version: 2);

    /// <summary>The partitions of an assignment; none when it is empty.</summary>
    public static TopicPartition[] PartitionsOf(byte[] assignment) =>
    [
        .. ConsumerProtocol.AssignmentOf(assignment)!.AssignedPartitions.SelectMany(
            t => t.Partitions.Select(p => new TopicPartition(t.Topic, p))),
    ];

    /// <summary>
    /// A cooperative sticky assignor. Each member keeps its partitions up to its share, and gets none that another still owns. A member
    /// that loses a partition rejoins without it, which frees it.
    /// </summary>
    public static IReadOnlyList<(string MemberId, byte[] Assignment)> Assign(
        IReadOnlyList<(ClassicIdentity Member, byte[] Metadata)> members, IReadOnlyList<TopicPartition> partitions)
    {
        var owners = new Dictionary<TopicPartition, (int Member, int Generation)>();
        for (int i = 0; i < members.Count; i++)
        {
            ConsumerProtocolSubscription subscribed = ConsumerProtocol.SubscriptionOf(members[i].Metadata)!;
            foreach (TopicPartition owned in subscribed.OwnedPartitions
                .SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Topic, p))))
            {
                (int Member, int Generation) other = owners.GetValueOrDefault(owned, (-1, -1));
                owners[owned] = subscribed.GenerationId > other.Generation ? (i, subscribed.GenerationId)
                    : subscribed.GenerationId == other.Generation ? (-1, subscribed.GenerationId) // no owner: both must revoke it
                    : other;
            }
        }

        List<TopicPartition>[] given = [.. members.Select(_ => new List<TopicPartition>())];
        foreach (TopicPartition partition in partitions)
        {
            if (owners.TryGetValue(partition, out (int Member, int Generation) owner) && owner.Member >= 0
                && given[owner.Member].Count < PartOf(owner.Member, members.Count, partitions.Count))
            {
                given[owner.Member].Add(partition);
            }
        }

        foreach (TopicPartition free in partitions.Where(p => !owners.ContainsKey(p)))
        {
            given.MinBy(g => g.Count)!.Add(free);
        }

        return [.. members.Select((m, i) => (m.Member.MemberId, AssignmentOf(given[i])))];
    }

    private static int PartOf(int member, int members, int partitions) => (partitions / members) + (member < partitions % members ? 1 : 0);

    private static byte[] AssignmentOf(IEnumerable<TopicPartition> partitions) => Versioned.Write(
        new ConsumerProtocolAssignment
        {
            AssignedPartitions =
            [
                .. partitions.GroupBy(p => p.Topic, StringComparer.Ordinal).Select(t => new ConsumerProtocolAssignment.TopicPartition
                {
                    Topic = t.Key,
                    Partitions = [.. t.Select(p => p.Partition)],
                }),
            ],
        },
        version: 2);
}
