using LogBroker.Cluster;

namespace LogBroker.Server;

/// <summary>What the handlers of Kafka's requests work with. Immutable.</summary>
internal sealed record KafkaDoorSettings
{
    /// <summary>The broker behind the door.</summary>
    public required IBroker Broker { get; init; }

    /// <summary>The configuration of the node.</summary>
    public required EffectiveConfig Config { get; init; }

    /// <summary>Knows the callers.</summary>
    public required Gatekeeper Gate { get; init; }

    /// <summary>The name of the listener whose clients the handlers serve.</summary>
    public string ListenerName { get; init; } = Listener.DefaultName;

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>A topic that a client asks for is created when it does not exist.</summary>
    public bool CreatesTopics => Config.Number(ConfigTable.KafkaAutoCreateTopics) != 0;
}
