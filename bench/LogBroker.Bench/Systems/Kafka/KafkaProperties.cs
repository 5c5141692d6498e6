using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>The nodes of a cluster: the ports of clients and of controllers, by index.</summary>
internal sealed record KafkaMembers(IReadOnlyList<int> Ports, IReadOnlyList<int> ControllerPorts, TlsListeners? Tls = null);

/// <summary>The property file of a node that is broker and controller, and what its topics are set to.</summary>
internal static class KafkaProperties
{
    /// <summary>Kafka's default; larger only where a scenario's batches need it.</summary>
    private const int MessageBytesMaxDefault = 1_048_588;

    /// <summary>The allowance for batch overhead beyond the record bytes that a scenario counts.</summary>
    private const int BatchRoomBytes = 64 * 1024;

    public static int MessageBytesMax(Scenario scenario) => Math.Max(MessageBytesMaxDefault, scenario.BatchBytesMax + BatchRoomBytes);

    /// <summary>
    /// Kafka's defaults, except: the replication of internal topics; one offsets partition, so that partition counts reflect the scenario;
    /// prompt removal of deleted files, so that it does not fall into the next run; retention checks as often as LogBroker's. In a
    /// cluster, two replicas must acknowledge.
    /// </summary>
    public static string Broker(KafkaMembers members, int index, string logDirectory, Scenario scenario)
    {
        int nodes = members.Ports.Count;
        int own = members.Ports[index];
        int controller = members.ControllerPorts[index];
        int majority = (scenario.Replicas / 2) + 1;
        string voters = string.Join(',', members.ControllerPorts.Select((port, i) => $"{i + 1}@127.0.0.1:{port}"));
        string listeners = $"PLAINTEXT://127.0.0.1:{own},CONTROLLER://127.0.0.1:{controller}";
        if (members.Tls is not null)
        {
            listeners += "," + members.Tls.ListenerOf(index);
        }

        return string.Join('\n',
        [
            "process.roles=broker,controller",
            $"node.id={index + 1}",
            nodes == 1 ? $"controller.quorum.bootstrap.servers=127.0.0.1:{controller}" : $"controller.quorum.voters={voters}",
            "controller.listener.names=CONTROLLER",
            $"listeners={listeners}",
            $"advertised.listeners={listeners}",
            .. Security(members.Tls, index),
            $"log.dirs={logDirectory}",
            $"message.max.bytes={MessageBytesMax(scenario)}",
            $"min.insync.replicas={majority}",
            $"offsets.topic.replication.factor={nodes}",
            "offsets.topic.num.partitions=1",
            $"transaction.state.log.replication.factor={nodes}",
            $"transaction.state.log.min.isr={majority}",
            $"share.coordinator.state.topic.replication.factor={nodes}",
            $"share.coordinator.state.topic.min.isr={majority}",
            "auto.create.topics.enable=false",
            "log.initial.task.delay.ms=1000",
            "log.segment.delete.delay.ms=100",
            $"log.retention.check.interval.ms={new BrokerSetup(scenario).RetentionCheckSeconds * 1_000}",
            .. Own(scenario),
            "",
        ]);
    }

    /// <summary>Kafka reads its properties as ISO 8859-1, so a path that is not ASCII would name another directory.</summary>
    public static string Escape(string properties) =>
        string.Concat(properties.Select(c => char.IsAscii(c) ? c.ToString() : FormattableString.Invariant($"\\u{(int)c:x4}")));

    private static IEnumerable<string> Security(TlsListeners? tls, int index)
    {
        if (tls is null)
        {
            return ["listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"];
        }

        return
        [
            "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
            "ssl.keystore.type=PEM",
            $"ssl.keystore.location={tls.KeyStoreOf(index)}",
        ];
    }

    /// <summary>A feature has topics of Kafka's own, which in class B must be fsynced too.</summary>
    private static IEnumerable<string> Own(Scenario scenario) =>
        scenario is { Feature: not Feature.None, Class: DurabilityClass.B } ? ["log.flush.interval.messages=1"] : [];

    /// <summary>Class B is Kafka's own way to fsync before the acknowledgement.</summary>
    public static IReadOnlyDictionary<string, string> Topic(DurabilityClass durability) => durability == DurabilityClass.B
        ? new Dictionary<string, string> { ["flush.messages"] = "1" }
        : new Dictionary<string, string>();
}
