using LogBroker.Cluster;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Server.Kafka;

/// <summary>The dependencies of the Kafka request handlers. Immutable.</summary>
public sealed record KafkaHandlerSettings
{
    /// <summary>The broker that serves the requests.</summary>
    public required IBroker Broker { get; init; }

    /// <summary>The configuration of the node.</summary>
    public required EffectiveConfig Config { get; init; }

    /// <summary>Authenticates callers.</summary>
    public required Authenticator Authenticator { get; init; }

    /// <summary>The name of the listener whose clients the handlers serve.</summary>
    public string ListenerName { get; init; } = Listener.DefaultName;

    /// <summary>The logger.</summary>
    public ILogger Log { get; init; } = NullLogger.Instance;

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The members of share groups. The copies of these settings for other listeners share them.</summary>
    internal ShareMembers ShareMembers { get; } = new(TimeProvider.System);

    /// <summary>The share sessions, which are shared likewise.</summary>
    internal ShareSessions ShareSessions { get; } = new();

    /// <summary>True when a requested topic that does not exist is created automatically.</summary>
    public bool AutoCreatesTopics => Config.Number(ConfigTable.KafkaAutoCreateTopics) != 0;
}
