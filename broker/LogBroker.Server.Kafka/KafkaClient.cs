using LogBroker.Coordinators;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>The state of the client of one connection.</summary>
/// <param name="connection">The connection.</param>
/// <param name="tls">The TLS peer, or null.</param>
/// <param name="names">Cache of strings that recur in requests.</param>
public sealed class KafkaClient(ClientConnection connection, TlsPeer? tls, NameCache names)
{
    /// <summary>The client's address in Kafka's format, with a leading slash.</summary>
    internal string Host { get; } = "/" + connection.Host;

    /// <summary>The connection's number, in the order in which connections were accepted.</summary>
    internal long ConnectionNumber { get; } = TransactionCaller.NextConnection();

    /// <summary>The authentication state.</summary>
    internal KafkaAuthentication Auth { get; } = new(connection, tls);

    /// <summary>Cache of strings that recur in requests.</summary>
    internal NameCache Names => names;

    /// <summary>The Produce requests in flight.</summary>
    internal ProduceRequests PendingProduces { get; } = new();

    /// <summary>The batches whose requests let the next one start, and have not been answered yet.</summary>
    internal UnansweredBatches Unanswered { get; } = new();

    /// <summary>True once the client has sent a Produce request.</summary>
    internal bool HasProduced { get; set; }

    /// <summary>Closes the connection after the response. Clients try another node only when they lose their connection.</summary>
    internal bool ShouldTryAnotherNode { get; set; }

    /// <summary>The group for which the client last committed without being a member, or null. Repeats are not audited.</summary>
    internal string? LastAuditedGroup { get; set; }

    /// <summary>The client software name from ApiVersions, or "".</summary>
    internal string Software { get; set; } = "";

    /// <summary>The client software version, or "".</summary>
    internal string SoftwareVersion { get; set; } = "";
}
