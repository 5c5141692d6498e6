using Microsoft.Extensions.DependencyInjection;

namespace LogBroker.Client.Extensions;

/// <summary>A registered producer of one topic. It keeps the serializers, which all service scopes share. Thread-safe.</summary>
internal sealed class TopicProducer<TKey, TValue>
{
    private readonly IServiceProvider _root;
    private readonly ISerde<TKey> _keys;
    private readonly ISerde<TValue> _values;
    private readonly Producer<TKey, TValue> _shared;

    public TopicProducer(ClusterServices root, string topic)
    {
        Producer producer = root.Producer;
        _root = root.Provider;
        _keys = root.SerdeOf<TKey>();
        _values = root.SerdeOf<TValue>();
        _shared = producer.For<TKey, TValue>(topic, _keys, _values);
    }

    /// <summary>The view for a service scope, or for the root provider.</summary>
    public IProducer<TKey, TValue> In(IServiceProvider provider) => provider == _root
        ? _shared
        : provider.GetRequiredService<ScopeProducers>().FindOrAdd(_shared.Untyped).For<TKey, TValue>(_shared.Topic, _keys, _values);
}
