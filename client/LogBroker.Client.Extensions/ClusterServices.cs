using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace LogBroker.Client.Extensions;

/// <summary>The services that an application has registered for one cluster.</summary>
/// <param name="provider">The application's services.</param>
/// <param name="key">The key of the cluster; null for the one without a key.</param>
internal sealed class ClusterServices(IServiceProvider provider, string? key)
{
    public IServiceProvider Provider => provider;

    public LogBrokerSettings Settings => provider.GetRequiredService<IOptionsMonitor<LogBrokerSettings>>().Get(key ?? Options.DefaultName);

    public LogBrokerClient Client => Registered<LogBrokerClient>();

    /// <summary>The shared producer, which the application may have registered itself; in a service scope, its flush scope.</summary>
    public Producer Producer => ScopeProducers.Of(provider, Registered<Producer>());

    /// <summary>Sets the registered topic in a group's configured settings if they name no topic, which would fail validation.</summary>
    public static void SetDefaultTopic(IServiceCollection services, string? key, string group, string topic) =>
        services.AddOptions<LogBrokerSettings>(key).PostConfigure(settings =>
        {
            if (settings.Consumers.TryGetValue(group, out ConsumerOptions? known) && known is { Topics.Count: 0, TopicRegex: null })
            {
                settings.Consumers[group] = known with { Topics = [topic] };
            }
        });

    /// <summary>The settings of a group, for one topic.</summary>
    public ConsumerOptions ConsumerOf(string topic, string group) => Settings.Consumers.TryGetValue(group, out ConsumerOptions? known)
        ? known with { Topics = [topic], TopicRegex = null }
        : new ConsumerOptions { GroupId = group, Topics = [topic] };

    /// <summary>Returns the serde for a type: a registered one, else the client's default, else JSON.</summary>
    public ISerde<T> SerdeOf<T>() => provider.GetService<ISerde<T>>() ?? Serde.Find<T>() ?? Json<T>(Settings.Json);

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming switches reflection in JSON off.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "AOT switches reflection in JSON off.")]
    private static ISerde<T> Json<T>(JsonSerializerOptions options)
    {
        if (JsonSerializer.IsReflectionEnabledByDefault)
        {
            return Serde.Json<T>(options);
        }

        if (options.TypeInfoResolver is not null && options.TryGetTypeInfo(typeof(T), out JsonTypeInfo? known))
        {
            return Serde.Json((JsonTypeInfo<T>)known)!;
        }

        throw new NotSupportedException(
            $"JSON for {typeof(T)} is not known, and this program has no reflection; add a JsonSerializerContext with that type to "
            + $"{nameof(LogBrokerSettings)}.Json.TypeInfoResolverChain, or register an ISerde<{typeof(T).Name}>");
    }

    private T Registered<T>() => (key is null ? provider.GetService<T>() : provider.GetKeyedService<T>(key))
        ?? throw new InvalidOperationException(key is null
            ? "no LogBroker client is registered; call AddLogBroker or AddLogBrokerClient"
            : $"no LogBroker client with the key \"{key}\" is registered; call AddKeyedLogBroker or AddKeyedLogBrokerClient");
}
