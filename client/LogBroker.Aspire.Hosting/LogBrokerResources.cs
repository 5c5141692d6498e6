using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace LogBroker.Aspire.Hosting;

/// <summary>Adds LogBroker to an AppHost.</summary>
public static class LogBrokerResources
{
    /// <summary>
    /// Adds a broker of one node, without a container. Its server is the .NET tool <c>logbrokerd</c> in the version of this package, which
    /// the first start fetches from the AppHost's NuGet sources. It listens on loopback, is healthy when it is ready, and sends its
    /// traces and metrics to the dashboard. Its data ends with the AppHost, unless <see cref="WithDataDirectory"/> keeps it.
    /// </summary>
    /// <param name="builder">The AppHost.</param>
    /// <param name="name">The name of the resource, and of the connection string in the projects that refer to it.</param>
    /// <param name="port">The gRPC port; null for a free one.</param>
    /// <param name="kafkaPort">The port of Kafka's clients; null for a free one.</param>
    /// <param name="httpPort">The port of the console; null for a free one.</param>
    public static IResourceBuilder<LogBrokerResource> AddLogBroker(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int? port = null,
        int? kafkaPort = null,
        int? httpPort = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        builder.Services.TryAddSingleton<TemporaryData>();
        builder.Services.TryAddSingleton<ServerPackages>();
        var broker = new LogBrokerResource(name, builder.AppHostDirectory);

        // No proxies: a broker advertises the address at which it listens, and clients connect there.
        return builder.AddResource(broker)
            .WithArgs(context => Array.ForEach(ServerPackages.ArgumentsOf(broker), context.Args.Add))
            .OnBeforeResourceStarted((_, starting, cancellation) => builder.Resources.OfType<LogBrokerResource>().Count() > 1
                ? starting.Services.GetRequiredService<ServerPackages>().FetchAsync(broker, cancellation)
                : Task.CompletedTask)
            .WithEndpoint(port, scheme: "tcp", name: LogBrokerResource.Grpc, isProxied: false)
            .WithEndpoint(kafkaPort, scheme: "tcp", name: LogBrokerResource.Kafka, isProxied: false)
            .WithHttpEndpoint(httpPort, name: LogBrokerResource.Http, isProxied: false)
            .WithUrlForEndpoint(LogBrokerResource.Http, static url => url.DisplayText = "Console")
            .WithEnvironment("LOGBROKER__Listen__Grpc", ListenAddressOf(broker.GrpcEndpoint))
            .WithEnvironment("LOGBROKER__Listen__Kafka", ListenAddressOf(broker.KafkaEndpoint))
            .WithEnvironment("LOGBROKER__Listen__Http", ListenAddressOf(broker.HttpEndpoint))
            .WithEnvironment(context => SetDataDirectory(context, broker))
            .WithHttpHealthCheck("/healthz/ready", endpointName: LogBrokerResource.Http)
            .WithOtlpExporter()
            .ExcludeFromManifest();
    }

    /// <summary>Keeps the broker's data between runs of the AppHost.</summary>
    /// <param name="builder">The broker.</param>
    /// <param name="path">A directory, created if it is missing. A relative path begins at the AppHost's project.</param>
    public static IResourceBuilder<LogBrokerResource> WithDataDirectory(this IResourceBuilder<LogBrokerResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        builder.Resource.DataDirectory = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>Serves the schema registry's REST API, for Confluent's serializers.</summary>
    /// <param name="builder">The broker.</param>
    /// <param name="port">Its port; null for a free one.</param>
    public static IResourceBuilder<LogBrokerResource> WithSchemaRegistry(this IResourceBuilder<LogBrokerResource> builder, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Resource.ServesRegistry = true;
        return builder
            .WithHttpEndpoint(port, name: LogBrokerResource.Registry, isProxied: false)
            .WithUrlForEndpoint(LogBrokerResource.Registry, static url => url.DisplayText = "Schema registry")
            .WithEnvironment("LOGBROKER__Listen__Registry", ListenAddressOf(builder.Resource.RegistryEndpoint));
    }

    /// <summary>Sets a key of the broker's configuration. The broker refuses an unknown key or a bad value when it starts.</summary>
    /// <param name="builder">The broker.</param>
    /// <param name="key">Section and key, such as <c>TopicDefaults:Partitions</c>.</param>
    /// <param name="value">The value.</param>
    public static IResourceBuilder<LogBrokerResource> WithSetting(
        this IResourceBuilder<LogBrokerResource> builder, string key, string value)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(key);
        ArgumentNullException.ThrowIfNull(value);
        return builder.WithEnvironment("LOGBROKER__" + key.Replace(":", "__", StringComparison.Ordinal), value);
    }

    /// <summary>Chooses the package of the server.</summary>
    /// <param name="builder">The broker.</param>
    /// <param name="version">Its version; null for that of this package.</param>
    /// <param name="source">
    /// The only place to look for it: a NuGet feed, or a directory, relative to the AppHost's project. Null for the configured sources.
    /// </param>
    public static IResourceBuilder<LogBrokerResource> WithServerPackage(
        this IResourceBuilder<LogBrokerResource> builder, string? version = null, string? source = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Resource.ServerVersion = version;
        builder.Resource.ServerSource = source;
        return builder;
    }

    private static ReferenceExpression ListenAddressOf(EndpointReference endpoint) =>
        ReferenceExpression.Create($"127.0.0.1:{endpoint.Property(EndpointProperty.TargetPort)}");

    private static void SetDataDirectory(EnvironmentCallbackContext context, LogBrokerResource broker)
    {
        if (context.ExecutionContext.IsRunMode)
        {
            string path = broker.DataDirectory ?? context.ExecutionContext.Services.GetRequiredService<TemporaryData>().PathOf(broker);
            context.EnvironmentVariables["LOGBROKER__Storage__DataDirectory"] = Directory.CreateDirectory(path).FullName;
        }
    }
}
