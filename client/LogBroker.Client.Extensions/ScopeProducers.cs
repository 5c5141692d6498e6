using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace LogBroker.Client.Extensions;

/// <summary>
/// The flush scopes of one service scope, one for each shared producer. Producers are registered as transient services that look here,
/// because singletons cannot depend on a scoped service. Thread-safe.
/// </summary>
internal sealed class ScopeProducers
{
    private readonly Lock _lock = new();
    private readonly List<(Producer Shared, Producer Scope)> _known = [];

    public static void Register(IServiceCollection services)
    {
        services.TryAddSingleton(static provider => new Root(provider));
        services.TryAddScoped(static _ => new ScopeProducers());
    }

    /// <summary>Returns a service scope's view of a producer, or the producer itself for the root provider, which singletons get.</summary>
    public static Producer Of(IServiceProvider provider, Producer producer) =>
        ReferenceEquals(provider, provider.GetRequiredService<Root>().Provider)
            ? producer
            : provider.GetRequiredService<ScopeProducers>().FindOrAdd(producer);

    public Producer FindOrAdd(Producer producer)
    {
        lock (_lock)
        {
            foreach ((Producer shared, Producer scope) in _known)
            {
                if (producer == shared || producer == scope)
                {
                    return scope;
                }
            }

            _known.Add((producer, producer.CreateServiceScope()));
            return _known[^1].Scope;
        }
    }

    private sealed record Root(IServiceProvider Provider);
}
