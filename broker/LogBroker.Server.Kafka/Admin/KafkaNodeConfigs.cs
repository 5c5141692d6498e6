using System.Globalization;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>This node's configuration under Kafka's key names, then under LogBroker's.</summary>
internal sealed class KafkaNodeConfigs(IBroker broker, EffectiveConfig config, SecurityOptions security)
{
    /// <summary>The release of Kafka whose protocol is spoken here; consoles show it as the version of the cluster.</summary>
    private const string ProtocolVersion = "4.3";

    private const string OffsetsTopic = "__consumer_offsets";
    private const long HourMs = TimeSpan.MillisecondsPerHour;

    /// <summary>All keys, in order of name.</summary>
    public IEnumerable<KafkaConfigEntry> All() =>
        GeneralEntries().Concat(TopicEntries()).Concat(GroupEntries()).Concat(KafkaDefaults.Of(broker.Defaults.Current))
        .Concat(ListenerEntries())
        .Concat(ThrottleKeys.EntriesOf(broker.Moves.BytesPerSecond))
        .OrderBy(e => e.Name, StringComparer.Ordinal)
        .Concat(config.Values.Select(NativeEntry));

    private IEnumerable<KafkaConfigEntry> ListenerEntries()
    {
        BrokerNode? self = broker.Nodes.FirstOrDefault(n => n.Node == broker.NodeId);
        var all = ListenerKeys.EntriesOf(config, ListenerKeys.Kafka).Select(entry => (
            Name: entry.Name.ToUpperInvariant(),
            Protocol: ListenerSecurity.Of(config, entry.Name).Security.KafkaName,
            Listens: entry.Value,
            Advertised: self?.Listeners.Find(ListenerKind.Kafka.Name, entry.Name))).ToList();
        if (config.Text(ConfigTable.ListenKafka) is { Length: > 0 } listens)
        {
            string protocol = security.DefaultListener.Security.KafkaName;
            all.Insert(0, (all.Exists(l => l.Name == protocol) ? "DEFAULT" : protocol, protocol, listens, self?.KafkaAddress));
        }

        KafkaConfigEntry List(string name, string documentation, IEnumerable<string> entries) =>
            Entry(name, TopicConfigType.List, documentation, string.Join(',', entries));
        yield return List("advertised.listeners", "Where clients connect.", all.Select(l => $"{l.Name}://{l.Advertised}"));
        yield return List("listeners", "Where the node listens.", all.Select(l => $"{l.Name}://{l.Listens}"));
        yield return List("listener.security.protocol.map", "The security of each listener.", all.Select(l => $"{l.Name}:{l.Protocol}"));
    }

    private IEnumerable<KafkaConfigEntry> GeneralEntries()
    {
        yield return Entry("auto.create.topics.enable", TopicConfigType.Flag, ConfigTable.KafkaAutoCreateTopics);
        yield return Entry("broker.id", TopicConfigType.Int32, ConfigTable.NodeId);
        yield return Entry("broker.rack", TopicConfigType.Text, ConfigTable.NodeRack);
        yield return Entry("delete.topic.enable", TopicConfigType.Flag, "Topics can be deleted.", "true");
        yield return Entry(
            "inter.broker.protocol.version", TopicConfigType.Text, "The release of Kafka whose protocol is spoken here.", ProtocolVersion);
        yield return Entry("log.dirs", TopicConfigType.List, ConfigTable.DataDirectory);
        yield return Entry("node.id", TopicConfigType.Int32, ConfigTable.NodeId);
        yield return Entry("max.connections", TopicConfigType.Int32, ConfigTable.MaxConnections);
        yield return Entry("process.roles", TopicConfigType.List, "Every node can be the controller.", "broker,controller");
        yield return Entry("producer.id.expiration.ms", TopicConfigType.Int32, ConfigTable.ProducerExpiry);
    }

    private IEnumerable<KafkaConfigEntry> TopicEntries()
    {
        TopicInfo? offsets = broker.Topics.Find(OffsetsTopic);
        int replicas = broker.ReplicationFactorDefault;
        TopicConfig defaults = broker.Defaults.Current.Configured.Topic; // as in Kafka, the hours do not follow a value that was set
        long retentionMs = defaults.RetentionMs;
        yield return Number("default.replication.factor", "Replicas of a topic that specifies no number.", replicas);
        yield return Entry("log.cleaner.enable", TopicConfigType.Flag, "Compaction is always on.", "true");
        yield return Entry("log.retention.check.interval.ms", TopicConfigType.Int64, ConfigTable.RetentionCheckInterval);
        yield return Number("log.retention.hours", "log.retention.ms in whole hours.", retentionMs < 0 ? -1 : retentionMs / HourMs);
        yield return Number("log.roll.hours", "log.roll.ms in whole hours.", defaults.SegmentAgeMsMax / HourMs);
        yield return Number(
            "offsets.topic.num.partitions",
            $"Partitions of {OffsetsTopic}.",
            offsets?.PartitionCount ?? config.Number(ConfigTable.GroupsOffsetsPartitions));
        yield return Number("offsets.topic.replication.factor", $"Replicas of {OffsetsTopic}.", offsets?.ReplicationFactor ?? replicas);
        yield return Number("replica.fetch.max.bytes", "Replicas copy batches of every allowed size.", Limits.BatchBytesMax);
        yield return Entry("transaction.max.timeout.ms", TopicConfigType.Int32, TransactionKeys.MaxTimeout);
        yield return Entry("transaction.state.log.num.partitions", TopicConfigType.Int32, TransactionKeys.Partitions);
    }

    private IEnumerable<KafkaConfigEntry> GroupEntries()
    {
        yield return Entry("group.consumer.max.size", TopicConfigType.Int32, ConfigTable.GroupsMaxMembers);
        yield return Entry("group.consumer.session.timeout.ms", TopicConfigType.Int32, ConfigTable.GroupsSessionTimeout);
        yield return Entry("group.coordinator.rebalance.protocols", TopicConfigType.List, "The group protocols.", "classic,consumer");
        yield return Entry("group.initial.rebalance.delay.ms", TopicConfigType.Int32, ConfigTable.GroupsInitialRebalanceDelay);
        yield return Entry("group.max.session.timeout.ms", TopicConfigType.Int32, ConfigTable.GroupsMaxTimeout);
        yield return Entry("group.max.size", TopicConfigType.Int32, ConfigTable.GroupsMaxMembers);
        yield return Entry("group.min.session.timeout.ms", TopicConfigType.Int32, ConfigTable.GroupsMinTimeout);
    }

    private static KafkaConfigEntry Number(string name, string documentation, long value) =>
        Entry(name, TopicConfigType.Int32, documentation, Int32Text(value));

    private static string Int32Text(long value) => Math.Min(value, int.MaxValue).ToString(CultureInfo.InvariantCulture);

    private KafkaConfigEntry Entry(string name, TopicConfigType type, ConfigKey key)
    {
        ConfigValue value = config[key];
        string text = type switch
        {
            TopicConfigType.Int32 => Int32Text(value.Number),
            TopicConfigType.Int64 => value.Number.ToString(CultureInfo.InvariantCulture),
            _ => value.Text,
        };
        return new KafkaConfigEntry(
            name, type, key.Documentation, IsReadOnly: true, [new KafkaConfigSynonym(name, text, SourceOf(value))]);
    }

    private static KafkaConfigEntry Entry(string name, TopicConfigType type, string documentation, string value) =>
        new(name, type, documentation, IsReadOnly: true, [new KafkaConfigSynonym(name, value, KafkaConfigSource.Default)]);

    private static KafkaConfigEntry NativeEntry(ConfigValue value) => new(
        value.Key.Name,
        value.Key.Type == ConfigType.Flag ? TopicConfigType.Flag : TopicConfigType.Text,
        value.Key.Documentation,
        IsReadOnly: true,
        [new KafkaConfigSynonym(value.Key.Name, value.Text, SourceOf(value))]);

    private static KafkaConfigSource SourceOf(ConfigValue value) =>
        value.Origin == ConfigOrigin.Default ? KafkaConfigSource.Default : KafkaConfigSource.StaticBroker;
}
