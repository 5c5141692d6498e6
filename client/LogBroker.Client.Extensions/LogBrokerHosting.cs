using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace LogBroker.Client.Extensions;

/// <summary>Registers a client by the name of its connection string, as Aspire's integrations do. It needs no Aspire.</summary>
public static class LogBrokerHosting
{
    private const string Section = "LogBrokerClient";
    private const string TelemetryName = "LogBroker.Client";

    /// <summary>
    /// Registers what <c>AddLogBroker</c> does, for the servers in <c>ConnectionStrings:NAME</c>. Other settings come from the section
    /// <c>LogBrokerClient:NAME</c>. It adds the client's spans and metrics if the application uses OpenTelemetry, and the health check
    /// unless the application adds one of the same name.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="connectionName">The name of the connection string; with Aspire that of the resource.</param>
    /// <param name="configure">Overrides the configured settings; may be null.</param>
    public static IHostApplicationBuilder AddLogBrokerClient(
        this IHostApplicationBuilder builder, string connectionName, Action<LogBrokerSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connectionName);
        builder.Services.AddLogBroker(settings => Bind(builder.Configuration, connectionName, settings, configure));
        builder.Services.AddSingleton(new BoundSection($"{Section}:{connectionName}"));
        return AddObservability(builder, null);
    }

    /// <summary>As <see cref="AddLogBrokerClient"/>, for one of several clusters. The name is also the key of its services.</summary>
    public static IHostApplicationBuilder AddKeyedLogBrokerClient(
        this IHostApplicationBuilder builder, string name, Action<LogBrokerSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddKeyedLogBroker(name, null, settings => Bind(builder.Configuration, name, settings, configure));
        builder.Services.AddSingleton(new BoundSection($"{Section}:{name}"));
        return AddObservability(builder, name);
    }

    private static void Bind(IConfiguration configuration, string name, LogBrokerSettings settings, Action<LogBrokerSettings>? configure)
    {
        // Clear the default address, so that a misspelt connection name fails instead of reaching some broker on this machine.
        settings.Servers = string.Empty;
        SettingsBinding.Bind(configuration.GetSection($"{Section}:{name}"), settings);
        IConfigurationSection connection = configuration.GetSection("ConnectionStrings:" + name);
        settings.Servers = connection.Value ?? settings.Servers;
        configure?.Invoke(settings);
        if (string.IsNullOrWhiteSpace(settings.Servers))
        {
            throw SettingValue.Invalid(
                connection, "is missing; set it to HOST:PORT, or give this project WithReference(…) in the Aspire AppHost");
        }
    }

    private static IHostApplicationBuilder AddObservability(IHostApplicationBuilder builder, string? key)
    {
        if (builder.Properties.TryAdd($"{Section}:{key}", true))
        {
            LogBrokerHealth.AddAutomatic(builder.Services, key);
            builder.Services.ConfigureOpenTelemetryTracerProvider(static tracing => tracing.AddSource(TelemetryName));
            builder.Services.ConfigureOpenTelemetryMeterProvider(static metrics => metrics.AddMeter(TelemetryName));
        }

        return builder;
    }
}
