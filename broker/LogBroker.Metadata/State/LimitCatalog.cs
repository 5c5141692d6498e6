using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// The limits for prefixes of topic names, and the checks of changes against them. Every limit whose prefix matches applies. A topic may
/// be older than a limit, so a check refuses only what breaks it further. Immutable.
/// </summary>
/// <param name="all">In order of prefix.</param>
public sealed class LimitCatalog(PrefixLimits[] all)
{
    internal static LimitCatalog Empty { get; } = new([]);

    public IReadOnlyList<PrefixLimits> All => all;

    /// <summary>The topics to which limits apply.</summary>
    internal static IEnumerable<TopicInfo> TopicsOf(PrefixLimits limits, TopicCatalog catalog) =>
        catalog.StartingWith(limits.Prefix == PrefixLimits.AllTopics ? "" : limits.Prefix).Where(topic => !topic.IsInternal);

    public PrefixLimits? Find(string prefix) => Array.Find(all, limits => limits.Prefix == prefix);

    internal LimitCatalog With(PrefixLimits limits)
    {
        IEnumerable<PrefixLimits> changed = all.Where(other => other.Prefix != limits.Prefix).Append(limits);
        return new([.. changed.Where(each => !each.IsEmpty).OrderBy(each => each.Prefix, StringComparer.Ordinal)]);
    }

    /// <summary>The fewest replicas that all limits allow a topic.</summary>
    internal int ReplicasMinOf(string topic) => Matching(topic).Max(limits => limits.ReplicasMin) ?? 1;

    /// <summary>Checks the partitions of a new topic, or those that are added to one.</summary>
    /// <param name="topic">The topic, with the replication factor of the new partitions.</param>
    /// <param name="added">The number of new partitions.</param>
    /// <param name="catalog">The topics before the change.</param>
    /// <param name="uncommitted">Other topics that are being created.</param>
    internal BrokerError? CheckNewPartitions(TopicInfo topic, int added, TopicCatalog catalog, params IReadOnlyList<TopicInfo> uncommitted)
    {
        if (added <= 0)
        {
            return null;
        }

        foreach (PrefixLimits limits in Matching(topic.Name).Where(limits => limits.PartitionsMax is not null))
        {
            int used = TopicsOf(limits, catalog).Concat(uncommitted.Where(each => limits.Matches(each.Name)))
                .Sum(each => each.PartitionCount);
            if (used + added > limits.PartitionsMax)
            {
                return Violation(
                    limits, topic.Name, $"partitions={limits.PartitionsMax}", $"the prefix has {used}, and would get {added} more",
                    "use fewer partitions or delete a topic");
            }
        }

        return CheckReplicas(topic.Name, topic.ReplicationFactor) ?? CheckDurability(topic.Name, topic.Config);
    }

    /// <summary>Checks a new configuration of an existing topic.</summary>
    internal BrokerError? CheckConfig(TopicInfo topic, TopicConfig after) =>
        topic.Config.Durability == TopicDurability.Memory ? null : CheckDurability(topic.Name, after);

    /// <summary>Checks a reassignment. A partition may always keep its number of replicas, so healing and cancelling pass.</summary>
    internal BrokerError? CheckTarget(PartitionInfo partition, int replicas) =>
        replicas >= Math.Min(partition.Nodes.Count, partition.FinalNodes.Count) ? null : CheckReplicas(partition.Topic.Name, replicas);

    private static BrokerError Violation(PrefixLimits limits, string topic, string limit, string reason, string wayOut) => new(
        ErrorCode.PolicyViolation,
        $"topic {ShownValue.Of(topic)} would break the limit {limit} of prefix {ShownValue.Of(limits.Prefix)}: {reason}; {wayOut}, "
            + "or have an operator change the limit (logbroker limit set)")
    {
        Metadata = new Dictionary<string, string> { ["topic"] = topic, ["prefix"] = limits.Prefix },
    };

    private IEnumerable<PrefixLimits> Matching(string topic) => all.Where(limits => limits.Matches(topic));

    private BrokerError? CheckReplicas(string topic, int replicas) =>
        Matching(topic).MaxBy(limits => limits.ReplicasMin) is { ReplicasMin: { } min } strictest && replicas < min
            ? Violation(strictest, topic, $"min-replicas={min}", $"a partition would have only {replicas}", $"give it {min} replicas")
            : null;

    private BrokerError? CheckDurability(string topic, TopicConfig config) =>
        config.Durability == TopicDurability.Memory && Matching(topic).FirstOrDefault(limits => !limits.AllowsMemoryDurability) is { } ban
            ? Violation(ban, topic, "allow-memory=false", "a partition would get durability=memory", "give the topic durability=fsync")
            : null;
}
