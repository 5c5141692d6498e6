using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>What configuration belongs to; numbers as in Kafka's protocol.</summary>
internal enum KafkaResource : sbyte
{
    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A node; without a name, all nodes.</summary>
    Broker = 4,

    /// <summary>The loggers of a node.</summary>
    BrokerLogger = 8,

    /// <summary>What clients report of themselves.</summary>
    ClientMetrics = 16,

    /// <summary>A consumer group.</summary>
    Group = 32,
}

/// <summary>The rights on configuration.</summary>
internal static class KafkaResourceRights
{
    /// <summary>Null when the caller may do this to the configuration of a resource. That of nodes counts as the cluster's.</summary>
    public static BrokerError? CheckConfig(this Caller caller, AccessOperation operation, sbyte resource, string name) =>
        (KafkaResource)resource switch
        {
            KafkaResource.Topic => caller.CheckTopic(operation, name),
            KafkaResource.Group => caller.CheckGroup(operation, name),
            _ => caller.CheckCluster(operation),
        };
}
