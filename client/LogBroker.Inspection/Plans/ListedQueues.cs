using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Lists the queues at most once, for the plans of any number of topics. Thread-safe.</summary>
internal sealed class ListedQueues
{
    private readonly Lock _lock = new();
    private Task<Lookup<QueueDefinition[]>>? _listed;

    public Task<Lookup<QueueDefinition[]>> GetAsync(PlanLookups lookups)
    {
        lock (_lock)
        {
            return _listed ??= lookups.QueuesAsync();
        }
    }
}
