using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace LogBroker.Client.Extensions;

/// <summary>
/// Registers topics, and their producers, tables and consumers. Each can be injected by its interface, also into singletons. Where several
/// have the same types, <c>[FromKeyedServices("topic")]</c> chooses one. The format of a type is the registered <see cref="ISerde{T}"/>,
/// else the default of <see cref="Serde"/>, else JSON by <see cref="LogBrokerSettings.Json"/>.
/// </summary>
public static class LogBrokerTopics
{
    /// <summary>
    /// Creates a topic unless it exists, before the host starts its hosted services and its web server. An existing topic is never changed.
    /// While the broker is unavailable, the start waits and logs why; the host's <c>StartupTimeout</c> or a stop, such as Ctrl-C, ends it
    /// with an <see cref="OperationCanceledException"/>. A permanent refusal fails the start with its <see cref="LogBrokerException"/>.
    /// </summary>
    /// <param name="services">The collection.</param>
    /// <param name="name">The topic. If it is registered twice, the first registration creates it.</param>
    /// <param name="configure">Sets partitions, replicas and configuration; without it the broker's defaults apply.</param>
    /// <param name="serviceKey">The key of the client; null for the client without a key.</param>
    public static IServiceCollection AddLogBrokerTopic(
        this IServiceCollection services, string name, Action<TopicSpec>? configure = null, string? serviceKey = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (!services.Any(static s => s.ServiceType == typeof(RequiredTopic)))
        {
            // First, so that it also precedes the StartingAsync of services that were registered earlier.
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService, TopicCreation>());
        }

        return services.AddSingleton(new RequiredTopic(serviceKey, name, configure));
    }

    /// <summary>
    /// Registers an <see cref="IProducer{TKey, TValue}"/>: a view of the application's one <see cref="Producer"/>. The views of one service
    /// scope share a flush scope.
    /// </summary>
    /// <param name="services">The collection.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="serviceKey">The key of the client; null for the client without a key.</param>
    public static IServiceCollection AddLogBrokerProducer<TKey, TValue>(
        this IServiceCollection services, string topic, string? serviceKey = null)
    {
        if (!TryRegister<IProducer<TKey, TValue>>(services, new Source(topic, serviceKey)))
        {
            return services;
        }

        return services
            .AddKeyedSingleton(topic, (root, _) => new TopicProducer<TKey, TValue>(new ClusterServices(root, serviceKey), topic))
            .AddSingleton(root => root.GetRequiredKeyedService<TopicProducer<TKey, TValue>>(OnlyTopic<IProducer<TKey, TValue>>(root)))
            .AddKeyedTransient(topic, (provider, _) => provider.GetRequiredKeyedService<TopicProducer<TKey, TValue>>(topic).In(provider))
            .AddTransient(static provider => provider.GetRequiredService<TopicProducer<TKey, TValue>>().In(provider));
    }

    /// <summary>Registers an <see cref="ITable{TKey, TValue}"/> that writes through the application's one <see cref="Producer"/>.</summary>
    /// <param name="services">The collection.</param>
    /// <param name="topic">A compacted topic.</param>
    /// <param name="options">The default read options.</param>
    /// <param name="serviceKey">The key of the client; null for the client without a key.</param>
    public static IServiceCollection AddLogBrokerTable<TKey, TValue>(
        this IServiceCollection services, string topic, TableReadOptions? options = null, string? serviceKey = null) =>
        Add<ITable<TKey, TValue>>(
            services, new Source(topic, serviceKey), c => c.Producer.OpenTable(topic, c.SerdeOf<TKey>(), c.SerdeOf<TValue>(), options));

    /// <summary>
    /// Registers an <see cref="IConsumer{TKey, TValue}"/>, for a loop of your own. Its options are those that
    /// <see cref="LogBrokerSettings.Consumers"/> has under the name of the group. It leaves the group when the container is disposed of.
    /// </summary>
    /// <param name="services">The collection.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="group">The consumer group.</param>
    /// <param name="serviceKey">The key of the client; null for the client without a key.</param>
    public static IServiceCollection AddLogBrokerConsumer<TKey, TValue>(
        this IServiceCollection services, string topic, string group, string? serviceKey = null)
    {
        new ConsumerOptions { GroupId = group, Topics = [topic] }.Validate();
        ClusterServices.SetDefaultTopic(services, serviceKey, group, topic);
        if (Find<IConsumer<TKey, TValue>>(services, topic) is null)
        {
            StaticMemberValidation.Register(services, new RegisteredMember(serviceKey, group, $"the consumer of {topic}"));
        }

        Add<IConsumer<TKey, TValue>>(
            services,
            new Source(topic, serviceKey, group),
            c => c.Client.CreateConsumer<TKey, TValue>(c.ConsumerOf(topic, group), c.SerdeOf<TKey>(), c.SerdeOf<TValue>()));
        return Add(
            services,
            new Source(topic, serviceKey, group),
            c => (IGroupConsumer<TKey, TValue>)c.Provider.GetRequiredKeyedService<IConsumer<TKey, TValue>>(topic));
    }

    private static IServiceCollection Add<TService>(IServiceCollection services, Source source, Func<ClusterServices, TService> make)
        where TService : class => TryRegister<TService>(services, source)
        ? services.AddKeyedSingleton(source.Topic, (provider, _) => make(new ClusterServices(provider, source.Cluster)))
            .AddSingleton(static provider => provider.GetRequiredKeyedService<TService>(OnlyTopic<TService>(provider)))
        : services;

    /// <summary>Notes the topic of a service. False if the same service is registered already.</summary>
    private static bool TryRegister<TService>(IServiceCollection services, Source source)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(source.Topic, "topic");
        Source? known = Find<TService>(services, source.Topic);
        if (known is null)
        {
            services.AddSingleton(new Registered<TService>(source));
        }
        else if (known != source)
        {
            throw new InvalidOperationException(
                $"an {NameOf(typeof(TService))} for topic {source.Topic} is registered already, with another group or cluster; "
                + "make the second one with the LogBrokerClient");
        }

        return known is null;
    }

    private static Source? Find<TService>(IServiceCollection services, string topic) =>
        services.Where(static s => !s.IsKeyedService).Select(static s => s.ImplementationInstance)
            .OfType<Registered<TService>>().Select(static r => r.Source).FirstOrDefault(s => s.Topic == topic);

    /// <summary>Throws if several are registered: the container would pick the last, and records would go to the wrong topic.</summary>
    private static string OnlyTopic<TService>(IServiceProvider provider)
    {
        string[] topics = [.. provider.GetServices<Registered<TService>>().Select(static r => r.Source.Topic)];
        return topics is [var only] ? only : throw new InvalidOperationException(
            $"an {NameOf(typeof(TService))} is registered for each of the topics {string.Join(", ", topics)}; "
            + $"choose one with [FromKeyedServices(\"{topics[0]}\")]");
    }

    private static string NameOf(Type service) =>
        $"{service.Name.Split('`')[0]}<{string.Join(", ", service.GenericTypeArguments.Select(static t => t.Name))}>";

    private sealed record Source(string Topic, string? Cluster, string? Group = null);

    private sealed record Registered<TService>(Source Source);
}
