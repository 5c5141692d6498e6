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
        where THandler : class, IRecordHandler
    {
        Subscribe<THandler>(services, new Subscription(serviceKey, topic, group, SubscriptionKind.Group));
        StaticMemberValidation.Register(services, new RegisteredMember(serviceKey, group, $"the handler of {topic}"));
        return Add<THandler>(services, serviceKey, group, cluster => new HandlerSource.Group(cluster.ConsumerOf(topic, group)), configure);
    }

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
        ArgumentNullException.ThrowIfNull(topic);
        return services.AddLogBrokerQueueHandler<THandler>([new WorkerQueue(queue) { Topic = topic }], configure, serviceKey);
    }

    /// <summary>
    /// Like the other overload, for queues in order of priority: a free call takes the job of the earliest queue, among the jobs that the
    /// worker has received. The handler's options and its <see cref="HandlerControl"/> are those under the name of the first queue.
    /// </summary>
    /// <exception cref="InvalidOperationException">One of the queues has a handler for its topic already.</exception>
    public static IServiceCollection AddLogBrokerQueueHandler<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        this IServiceCollection services, IReadOnlyList<WorkerQueue> queues,
        Func<HandlerOptions, HandlerOptions>? configure = null, string? serviceKey = null)
        where THandler : class, IRecordHandler
    {
        ArgumentNullException.ThrowIfNull(queues);
        WorkerQueue[] list = [.. queues];

        // What depends on the handler's options is checked when the host starts.
        new HandlerOptions().ValidateForQueues([.. list.Select(static queue => new WorkerQueue(queue.Name))]);
        foreach (WorkerQueue queue in list)
        {
            Subscribe<THandler>(services, new Subscription(serviceKey, queue.Topic, queue.Name, SubscriptionKind.Queue));
        }

        return Add<THandler>(services, serviceKey, list[0].Name, _ => new HandlerSource.Queues(list), configure);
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
        where THandler : class, IRecordHandler
    {
        Subscribe<THandler>(services, new Subscription(serviceKey, topic, group, SubscriptionKind.Replay));
        return Add<THandler>(services, serviceKey, group, cluster => new HandlerSource.Replay(cluster.ConsumerOf(topic, group)), configure);
    }

    /// <summary>Refuses a second handler for the same records.</summary>
    private static void Subscribe<THandler>(IServiceCollection services, Subscription subscription)
    {
        (string? serviceKey, string? topic, string group, SubscriptionKind kind) = subscription;
        ArgumentNullException.ThrowIfNull(services);
        bool readsAllTopics = kind == SubscriptionKind.Queue && topic is null;
        if (!readsAllTopics)
        {
            new ConsumerOptions { GroupId = group, Topics = [topic!] }.Validate();
        }

        if (services.Any(s => !s.IsKeyedService && s.ImplementationInstance is Subscription other && subscription.Overlaps(other)))
        {
            string reader = kind == SubscriptionKind.Queue ? "queue" : "group";
            throw new InvalidOperationException(
                $"{reader} {group} has a {(kind == SubscriptionKind.Replay ? "replay" : "handler")} "
                + (topic is null ? "" : $"for topic {topic} ")
                + $"already, so each would get only some of the records; give {typeof(THandler).Name} a {reader} of its own");
        }

        services.AddSingleton(subscription);
        if (topic is not null)
        {
            ClusterServices.SetDefaultTopic(services, serviceKey, group, topic);
        }
    }

    /// <summary>Registers the service that runs a handler, with the options and the control that have this name.</summary>
    private static IServiceCollection Add<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        IServiceCollection services, string? serviceKey, string name, Func<ClusterServices, HandlerSource> sourceOf,
        Func<HandlerOptions, HandlerOptions>? configure)
        where THandler : class, IRecordHandler
    {
        services.TryAddScoped<THandler>();
        services.TryAddSingleton(static provider => new HandlerShutdown(provider));
        services.TryAddKeyedSingleton(name, new HandlerControl());
        return services.AddSingleton<IHostedService>(provider =>
        {
            var cluster = new ClusterServices(provider, serviceKey);
            HandlerOptions options = cluster.Settings.Handlers.TryGetValue(name, out HandlerOptions? known) ? known : new HandlerOptions();
            options = configure?.Invoke(options) ?? options;
            options = options with { Control = options.Control ?? provider.GetRequiredKeyedService<HandlerControl>(name) };
            var setup = new HandlerSetup(cluster, typeof(THandler), sourceOf(cluster), options);
            return new HandlerService(setup, THandler.Prepare(setup), provider.GetService<IHostApplicationLifetime>());
        });
    }

    private enum SubscriptionKind
    {
        Group,
        Replay,
        Queue,
    }

    /// <summary>The records that a handler gets. Without a topic, those of all topics of its queue.</summary>
    private sealed record Subscription(string? Cluster, string? Topic, string Group, SubscriptionKind Kind)
    {
        public bool Overlaps(Subscription other) =>
            (Cluster, Group, Kind) == (other.Cluster, other.Group, other.Kind)
            && (Topic is null || other.Topic is null || Topic == other.Topic);
    }
}
