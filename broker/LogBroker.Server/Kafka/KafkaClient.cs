using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>A client behind a connection, as far as it is known.</summary>
/// <param name="visit">The connection.</param>
/// <param name="tls">What TLS knows of it, or null.</param>
/// <param name="names">Strings that come again and again in requests.</param>
internal sealed class KafkaClient(Visit visit, TlsPeer? tls, NameCache names)
{
    /// <summary>Its address as Kafka shows it, with a slash in front.</summary>
    public string Host { get; } = "/" + visit.Host;

    /// <summary>Who it has proven to be.</summary>
    public KafkaSignIn SignIn { get; } = new(visit, tls);

    /// <summary>Strings that come again and again in requests.</summary>
    public NameCache Names => names;

    /// <summary>Its batches that are on their way into the log.</summary>
    public ProduceRequests Produces { get; } = new();

    /// <summary>True from its first Produce request on.</summary>
    public bool HasProduced { get; set; }

    /// <summary>Closes the connection after the response. Clients try another node only when they lose their connection.</summary>
    public bool ShouldTryAnotherNode { get; set; }

    /// <summary>The group for which it last committed without being a member, or null.</summary>
    public string? LastGroupSet { get; set; }

    /// <summary>The name of the program as it said it with ApiVersions, or "".</summary>
    public string Software { get; set; } = "";

    /// <summary>The version of the program, or "".</summary>
    public string SoftwareVersion { get; set; } = "";
}
