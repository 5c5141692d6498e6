namespace LogBroker.Server.Kafka;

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

    /// <summary>A group. Only share groups have settings.</summary>
    Group = 32,
}
