using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace LogBroker.Client.Extensions;

/// <summary>Registers handlers of records.</summary>
public static class LogBrokerHandlers
{
    /// <summary>
    /// Runs a handler for the records of a topic while the host runs, with the retries, dead letters and parallel work of
    /// <see cref="LogBrokerClient.HandleAsync"/>. Its options are those that <see cref="LogBrokerSettings.Handlers"/> and
    /// <see cref="LogBrokerSettings.Consumers"/> have under the name of the group. When reading fails permanently, the host stops.
    /// The <see cref="HandlerControl"/> whose service key is the name of the group pauses and resumes it.
    /// </summary>
    /// <typeparam name="THandler">
    /// An <see cref="IRecordHandler{TKey, TValue}"/> or an <see cref="IRecordBatchHandler{TKey, TValue}"/>. It is scoped, unless it is
    /// registered already.
    /// </typeparam>
    /// <param name="services">The collection.</param>
    /// <param name="topic">The topic; it need not exist yet.</param>
    /// <param name="group">The consumer group. The instances of an application share the partitions.</param>
    /// <param name="configure">Changes the options, as in <c>o =&gt; o with { Attempts = 3 }</c>; null for no change.</param>
    /// <param name="serviceKey">The key of the client; null for the client without a key.</param>
    /// <exception cref="InvalidOperationException">The group has a handler for this topic already.</exception>
    public static IServiceCollection AddLogBrokerHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        this IServiceCollection services,
        string topic,
        string group,
        Func<HandlerOptions, HandlerOptions>? configure = null,
        string? serviceKey = null)
        where THandler : class, IRecordHandler =>
        Add<THandler>(services, new Subscription(serviceKey, topic, group, HandlerSource.Group), configure);

    /// <summary>
    /// Like <see cref="AddLogBrokerHandler"/>, but on a work queue: the instances of an application share records instead of partitions,
    /// and the broker keeps attempts, delays and dead letters. A missing queue is created from the handler's options, which are those that
    /// <see cref="LogBrokerSettings.Handlers"/> has under the name of the queue. When the queue is deleted, the host stops.
    /// </summary>
    /// <exception cref="InvalidOperationException">The queue has a handler for this topic already.</exception>
    public static IServiceCollection AddLogBrokerQueueHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        this IServiceCollection services, string topic, string queue,
        Func<HandlerOptions, HandlerOptions>? configure = null, string? serviceKey = null)
        where THandler : class, IRecordHandler
    {
        new HandlerOptions().ValidateForQueue(null, queue);
        return Add<THandler>(services, new Subscription(serviceKey, topic, queue, HandlerSource.Queue), configure);
    }

    /// <summary>
    /// Replays dead letters when the host starts, and whenever the console or <see cref="LogBrokerClient.RequestReplayAsync"/> requests it.
    /// The handler gets the dead letters of this group and topic only, each with the position of its original record. Pass the same
    /// arguments as to <see cref="AddLogBrokerHandler"/>, which may be registered too.
    /// </summary>
    /// <exception cref="InvalidOperationException">The group has a replay for this topic already.</exception>
    public static IServiceCollection AddLogBrokerReplay<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        this IServiceCollection services, string topic, string group,
        Func<HandlerOptions, HandlerOptions>? configure = null, string? serviceKey = null)
        where THandler : class, IRecordHandler =>
        Add<THandler>(services, new Subscription(serviceKey, topic, group, HandlerSource.Replay), configure);

    private static IServiceCollection Add<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        IServiceCollection services, Subscription subscription, Func<HandlerOptions, HandlerOptions>? configure)
        where THandler : class, IRecordHandler
    {
        (string? serviceKey, string topic, string group, HandlerSource source) = subscription;
        ArgumentNullException.ThrowIfNull(services);
        new ConsumerOptions { GroupId = group, Topics = [topic] }.Validate();
        if (services.Any(s => !s.IsKeyedService && subscription.Equals(s.ImplementationInstance)))
        {
            string kind = source == HandlerSource.Queue ? "queue" : "group";
            throw new InvalidOperationException(
                $"{kind} {group} has a {(source == HandlerSource.Replay ? "replay" : "handler")} for topic {topic} already, "
                + $"so each would get only some of the records; give {typeof(THandler).Name} a {kind} of its own");
        }

        if (source == HandlerSource.Group)
        {
            StaticMemberValidation.Register(services, new RegisteredMember(serviceKey, group, $"the handler of {topic}"));
        }

        services.AddSingleton(subscription);
        services.TryAddScoped<THandler>();
        services.TryAddSingleton(static provider => new HandlerShutdown(provider));
        services.TryAddKeyedSingleton(group, new HandlerControl());
        ClusterServices.SetDefaultTopic(services, serviceKey, group, topic);
        return services.AddSingleton<IHostedService>(provider =>
        {
            var cluster = new ClusterServices(provider, serviceKey);
            HandlerOptions options = cluster.Settings.Handlers.TryGetValue(group, out HandlerOptions? known) ? known : new HandlerOptions();
            options = configure?.Invoke(options) ?? options;
            options = options with { Control = options.Control ?? provider.GetRequiredKeyedService<HandlerControl>(group) };
            var setup = new HandlerSetup(cluster, typeof(THandler), cluster.ConsumerOf(topic, group), options) { Source = source };
            return new HandlerService(setup, THandler.Prepare(setup), provider.GetService<IHostApplicationLifetime>());
        });
    }

    private sealed record Subscription(string? Cluster, string Topic, string Group, HandlerSource Source);
}
