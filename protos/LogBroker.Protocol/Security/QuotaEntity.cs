namespace LogBroker.Protocol;

/// <summary>The entity of a quota: a user, a client id, both, or an IP address. Null parts are ignored.</summary>
/// <param name="User">A user's name, <see cref="Default"/> or null.</param>
/// <param name="ClientId">A client id, <see cref="Default"/> or null.</param>
/// <param name="Ip">An IP address, <see cref="Default"/> or null.</param>
public readonly record struct QuotaEntity(string? User = null, string? ClientId = null, string? Ip = null)
{
    /// <summary>Stands for each user, client id or address that has no quota of its own.</summary>
    public const string Default = "";

    /// <inheritdoc/>
    public override string ToString() => (Part("user", User) + Part("client-id", ClientId) + Part("ip", Ip)).TrimStart();

    private static string Part(string kind, string? name) => name is null ? "" : $" {kind}={(name == Default ? "<default>" : name)}";
}

/// <summary>The quota types, by their Kafka names. Each node enforces them separately.</summary>
public static class QuotaKeys
{
    /// <summary>Bytes written a second.</summary>
    public const string ProducerByteRate = "producer_byte_rate";

    /// <summary>Bytes read a second.</summary>
    public const string ConsumerByteRate = "consumer_byte_rate";

    /// <summary>Time spent on requests, in percent of one thread.</summary>
    public const string RequestPercentage = "request_percentage";

    /// <summary>New connections a second.</summary>
    public const string ConnectionCreationRate = "connection_creation_rate";

    /// <summary>Open connections. Kafka has this as a setting of brokers only.</summary>
    public const string MaxConnections = "max_connections";

    /// <summary>All of them.</summary>
    public static IReadOnlyList<string> All { get; } =
        [ProducerByteRate, ConsumerByteRate, RequestPercentage, ConnectionCreationRate, MaxConnections];
}
