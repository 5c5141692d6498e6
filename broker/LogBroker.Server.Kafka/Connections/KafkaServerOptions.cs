using System.Net;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>The endpoints and limits of a <see cref="KafkaServer"/>. Immutable.</summary>
public sealed record KafkaServerOptions
{
    /// <summary>Where to listen; port 0 takes a free one.</summary>
    public required IReadOnlyList<IPEndPoint> EndPoints { get; init; }

    /// <summary>Authenticates callers.</summary>
    public required Authenticator Authenticator { get; init; }

    /// <summary>The listener that the server serves.</summary>
    public Listener Listener { get => field ?? Authenticator.Options.DefaultListener; init; }

    /// <summary>The counters shared with other servers. Null creates private ones, limited by <see cref="RequestsBytesMax"/>.</summary>
    public KafkaCapacity? Capacity { get; init; }

    /// <summary>The limit on open connections. Further ones are closed immediately.</summary>
    public int ConnectionsMax { get; init; } = 4096;

    /// <summary>The largest request. A longer one closes its connection.</summary>
    public int RequestBytesMax { get; init; } = 100 * 1024 * 1024;

    /// <summary>Bytes of requests in memory, over all connections. When there are more, clients are not read.</summary>
    public long RequestsBytesMax { get; init; } = 256 * 1024 * 1024;

    /// <summary>A connection without requests is closed after this time.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The longest wait for the next bytes of a request, and for all of them while others wait for its memory.</summary>
    public TimeSpan ReadTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The longest time that a client may read nothing of its response.</summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
