using System.Globalization;
using LogBroker.Cluster;

namespace LogBroker.Server;

/// <summary>
/// The configuration of this node as Kafka's clients are told of it: first by the names that they look for, then by its own. They can
/// change only the throttle of moves.
/// </summary>
internal sealed class KafkaNodeConfigs(IBroker broker, EffectiveConfig config, KafkaTopicConfigs topics, SecurityOptions security)
{
    /// <summary>The release of Kafka whose protocol is spoken here; consoles show it as the version of the cluster.</summary>
    private const string ProtocolVersion = "4.3";

    /// <summary>All keys, in order of name.</summary>
    public IEnumerable<KafkaConfigEntry> All() => Named().Concat(topics.OfNode())
        .Concat(ThrottleKeys.EntriesOf(broker.Moves.BytesPerSecond))
        .OrderBy(e => e.Name, StringComparer.Ordinal)
        .Concat(config.Values.Select(Own));

    private IEnumerable<KafkaConfigEntry> Named()
    {
        string address = broker.Nodes.FirstOrDefault(n => n.Node == broker.NodeId)?.KafkaAddress ?? "";
        string protocol = security.Authenticates ? "SASL_SSL" : security.EncryptsClients ? "SSL" : "PLAINTEXT";
        yield return Entry("advertised.listeners", TopicConfigType.List, "Where clients connect.", $"{protocol}://{address}");
        yield return Entry("auto.create.topics.enable", TopicConfigType.Flag, ConfigTable.KafkaAutoCreateTopics);
        yield return Entry("broker.id", TopicConfigType.Int32, ConfigTable.NodeId);
        yield return Entry("broker.rack", TopicConfigType.Text, ConfigTable.NodeRack);
        yield return Entry("delete.topic.enable", TopicConfigType.Flag, "Topics can be deleted.", "true");
        yield return Entry(
            "inter.broker.protocol.version", TopicConfigType.Text, "The release of Kafka whose protocol is spoken here.", ProtocolVersion);
        yield return Entry("log.dirs", TopicConfigType.List, ConfigTable.DataDirectory);
        yield return Entry("node.id", TopicConfigType.Int32, ConfigTable.NodeId);
        yield return Entry("num.partitions", TopicConfigType.Int32, ConfigTable.TopicPartitions);
    }

    private KafkaConfigEntry Entry(string name, TopicConfigType type, ConfigKey key)
    {
        ConfigValue value = config[key];
        string text = type == TopicConfigType.Int32 ? value.Number.ToString(CultureInfo.InvariantCulture) : value.Text;
        return new KafkaConfigEntry(
            name, type, key.Documentation, IsReadOnly: true, [new KafkaConfigSynonym(name, text, SourceOf(value))]);
    }

    private static KafkaConfigEntry Entry(string name, TopicConfigType type, string documentation, string value) =>
        new(name, type, documentation, IsReadOnly: true, [new KafkaConfigSynonym(name, value, KafkaConfigSource.Default)]);

    private static KafkaConfigEntry Own(ConfigValue value) => new(
        value.Key.Name,
        value.Key.Type == ConfigType.Flag ? TopicConfigType.Flag : TopicConfigType.Text,
        value.Key.Documentation,
        IsReadOnly: true,
        [new KafkaConfigSynonym(value.Key.Name, value.Text, SourceOf(value))]);

    private static KafkaConfigSource SourceOf(ConfigValue value) =>
        value.Origin == ConfigOrigin.Default ? KafkaConfigSource.Default : KafkaConfigSource.Node;
}
