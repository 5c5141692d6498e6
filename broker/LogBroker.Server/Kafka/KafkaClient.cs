using LogBroker.Coordinators;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>The state of the client of one connection.</summary>
/// <param name="connection">The connection.</param>
/// <param name="tls">The TLS peer, or null.</param>
/// <param name="names">Cache of strings that recur in requests.</param>
internal sealed class KafkaClient(ClientConnection connection, TlsPeer? tls, NameCache names)
{
    /// <summary>The client's address in Kafka's format, with a leading slash.</summary>
    public string Host { get; } = "/" + connection.Host;

    /// <summary>The connection's number, in the order in which connections were accepted.</summary>
    public long ConnectionNumber { get; } = TransactionCaller.NextConnection();

    /// <summary>The authentication state.</summary>
    public KafkaAuthentication Auth { get; } = new(connection, tls);

    /// <summary>Cache of strings that recur in requests.</summary>
    public NameCache Names => names;

    /// <summary>The Produce requests in flight.</summary>
    public ProduceRequests PendingProduces { get; } = new();

    /// <summary>The batches whose requests let the next one start, and have not been answered yet.</summary>
    public UnansweredBatches Unanswered { get; } = new();

    /// <summary>True once the client has sent a Produce request.</summary>
    public bool HasProduced { get; set; }

    /// <summary>Closes the connection after the response. Clients try another node only when they lose their connection.</summary>
    public bool ShouldTryAnotherNode { get; set; }

    /// <summary>The group for which the client last committed without being a member, or null. Repeats are not audited.</summary>
    public string? LastAuditedGroup { get; set; }

    /// <summary>The client software name from ApiVersions, or "".</summary>
    public string Software { get; set; } = "";

    /// <summary>The client software version, or "".</summary>
    public string SoftwareVersion { get; set; } = "";
}
