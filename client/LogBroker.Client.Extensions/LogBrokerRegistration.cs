using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace LogBroker.Client.Extensions;

/// <summary>Registers clients in a service collection.</summary>
public static class LogBrokerRegistration
{
    /// <summary>
    /// Registers one <see cref="LogBrokerClient"/> for the whole application. It is made when first requested, and disposed of with the
    /// container. It uses the application's <see cref="ILoggerFactory"/>, and the date of its <see cref="TimeProvider"/>. Settings
    /// are checked when a host starts, or when the client is made; an <see cref="OptionsValidationException"/> names what is wrong.
    /// <para>It also registers one <see cref="Producer"/>, as itself and as <see cref="IProducer"/>. It is flushed when the
    /// host stops, and when the container is disposed of. Each service scope, such as a request, gets a flush scope of it.</para>
    /// </summary>
    /// <param name="services">The collection.</param>
    /// <param name="configuration">The section with the settings; see <see cref="LogBrokerSettings"/>.</param>
    /// <param name="configure">Overrides the section's settings; may be null.</param>
    public static IServiceCollection AddLogBroker(
        this IServiceCollection services, IConfiguration configuration, Action<LogBrokerSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);
        AddSettings(services, Options.DefaultName, configuration, configure);
        return AddClient(services);
    }

    /// <summary>As the other overload, without configuration.</summary>
    public static IServiceCollection AddLogBroker(this IServiceCollection services, Action<LogBrokerSettings> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        AddSettings(services, Options.DefaultName, null, configure);
        return AddClient(services);
    }

    /// <summary>
    /// Registers the client of one of several clusters, for <c>[FromKeyedServices(key)]</c>; otherwise like
    /// <see cref="AddLogBroker(IServiceCollection, IConfiguration, Action{LogBrokerSettings}?)"/>.
    /// </summary>
    /// <param name="services">The collection.</param>
    /// <param name="key">The name of the cluster within the application; also the name of its options.</param>
    /// <param name="configuration">The section with the settings; null for none.</param>
    /// <param name="configure">Overrides the section's settings; may be null.</param>
    public static IServiceCollection AddKeyedLogBroker(
        this IServiceCollection services, string key, IConfiguration? configuration, Action<LogBrokerSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(key);
        AddSettings(services, key, configuration, configure);
        AddProducerServices(services);
        services.TryAddKeyedSingleton(key, static (provider, name) => Make(provider, (string)name!));
        services.TryAddKeyedSingleton(key, static (provider, name) => new SharedProducer(new ClusterServices(provider, (string)name!)));
        services.TryAddKeyedTransient(
            key, static (provider, name) => ScopeProducers.Of(provider, provider.GetRequiredKeyedService<SharedProducer>(name).Producer));
        services.TryAddKeyedTransient<IProducer>(key, static (provider, name) => new ClusterServices(provider, (string)name!).Producer);
        return services;
    }

    private static IServiceCollection AddClient(IServiceCollection services)
    {
        AddProducerServices(services);
        services.TryAddSingleton(static provider => Make(provider, Options.DefaultName));
        services.TryAddSingleton(static provider => new SharedProducer(new ClusterServices(provider, null)));
        services.TryAddTransient(static provider => ScopeProducers.Of(provider, provider.GetRequiredService<SharedProducer>().Producer));
        services.TryAddTransient<IProducer>(static provider => new ClusterServices(provider, null).Producer);
        return services;
    }

    private static void AddProducerServices(IServiceCollection services)
    {
        ScopeProducers.Register(services);
        services.TryAddSingleton(static provider => new ProducerShutdown(provider.GetService<HandlerShutdown>()));
        services.AddHostedService(static provider => provider.GetRequiredService<ProducerShutdown>());
    }

    private static void AddSettings(
        IServiceCollection services, string name, IConfiguration? configuration, Action<LogBrokerSettings>? configure)
    {
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<LogBrokerSettings>, SettingsValidation>());
        OptionsBuilder<LogBrokerSettings> options = services.AddOptions<LogBrokerSettings>(name).ValidateOnStart();
        services.AddHostedService(static provider => new UnboundSettings(provider));
        if (configuration is IConfigurationSection section)
        {
            services.AddSingleton(new BoundSection(section.Path));
        }

        if (configuration is not null)
        {
            options.Configure(settings => SettingsBinding.Bind(configuration, settings));
        }

        if (configure is not null)
        {
            options.Configure(configure);
        }
    }

    private static LogBrokerClient Make(IServiceProvider provider, string name) => new(
        provider.GetRequiredService<IOptionsMonitor<LogBrokerSettings>>().Get(name)
            .ToOptions(provider.GetService<ILoggerFactory>(), provider.GetService<TimeProvider>()));
}
