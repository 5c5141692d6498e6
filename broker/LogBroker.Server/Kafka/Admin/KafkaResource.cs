using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>The type of a config resource; numbers as in Kafka's protocol.</summary>
internal enum KafkaResource : sbyte
{
    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A node; without a name, all nodes.</summary>
    Broker = 4,

    /// <summary>The loggers of a node.</summary>
    BrokerLogger = 8,

    /// <summary>Client metrics subscriptions.</summary>
    ClientMetrics = 16,

    /// <summary>A consumer group.</summary>
    Group = 32,
}

/// <summary>Permission checks for configuration.</summary>
internal static class KafkaResourceRights
{
    /// <summary>Null if the caller may perform the operation on a resource's config. Node configs count as the cluster's.</summary>
    public static BrokerError? CheckConfig(this Caller caller, AccessOperation operation, sbyte resource, string name) =>
        (KafkaResource)resource switch
        {
            KafkaResource.Topic => caller.CheckTopic(operation, name),
            KafkaResource.Group => caller.CheckGroup(operation, name),
            _ => caller.CheckCluster(operation),
        };
}
