using Aspire.Hosting.ApplicationModel;

namespace LogBroker.Aspire.Hosting;

/// <summary>A LogBroker server on this machine, run from the .NET tool <c>logbrokerd</c>.</summary>
/// <param name="name">The name of the resource, and of its connection string.</param>
/// <param name="workingDirectory">Where the search for NuGet's configuration begins.</param>
public sealed class LogBrokerResource(string name, string workingDirectory)
    : ExecutableResource(name, "dotnet", workingDirectory), IResourceWithConnectionString
{
    internal const string Grpc = "grpc";
    internal const string Kafka = "kafka";
    internal const string Http = "http";
    internal const string Registry = "registry";

    /// <summary>Where the SDK and the command line connect.</summary>
    public EndpointReference GrpcEndpoint => field ??= new EndpointReference(this, Grpc);

    /// <summary>Where Kafka's clients connect.</summary>
    public EndpointReference KafkaEndpoint => field ??= new EndpointReference(this, Kafka);

    /// <summary>Where the console, health and metrics are served.</summary>
    public EndpointReference HttpEndpoint => field ??= new EndpointReference(this, Http);

    /// <summary>Where the schema registry's REST API is served, after <see cref="LogBrokerResources.WithSchemaRegistry"/>.</summary>
    public EndpointReference RegistryEndpoint => field ??= new EndpointReference(this, Registry);

    /// <summary>The gRPC address as <c>HOST:PORT</c>: what a client takes as its servers.</summary>
    public ReferenceExpression ConnectionStringExpression => AddressOf(GrpcEndpoint);

    /// <summary>The <c>bootstrap.servers</c> of Kafka's clients.</summary>
    public ReferenceExpression KafkaServersExpression => AddressOf(KafkaEndpoint);

    /// <summary>The <c>schema.registry.url</c> of Confluent's serializers.</summary>
    public ReferenceExpression SchemaRegistryUrlExpression => ReferenceExpression.Create($"http://{AddressOf(RegistryEndpoint)}");

    /// <summary>Where the data is kept; null for a temporary directory.</summary>
    public string? DataDirectory { get; internal set; }

    internal bool ServesRegistry { get; set; }

    /// <summary>Where the server's package comes from; null for the configured NuGet sources.</summary>
    internal string? ServerSource { get; set; }

    /// <summary>The version of the server's package; null for that of this one.</summary>
    internal string? ServerVersion { get; set; }

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
    [
        new("Servers", ConnectionStringExpression),
        new("KafkaServers", KafkaServersExpression),
        .. ServesRegistry ? [new("SchemaRegistryUrl", SchemaRegistryUrlExpression)] : (KeyValuePair<string, ReferenceExpression>[])[],
    ];

    // Not "localhost": clients would try IPv6 first, where the server does not listen.
    private static ReferenceExpression AddressOf(EndpointReference endpoint) =>
        ReferenceExpression.Create($"{endpoint.Property(EndpointProperty.IPV4Host)}:{endpoint.Property(EndpointProperty.Port)}");
}
