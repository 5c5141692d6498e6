using LogBroker.Cluster;

namespace LogBroker.Server.Search;

/// <summary>The state that a node's searches and filters share. Creating it starts indexing and queues' filters. Thread-safe.</summary>
public sealed class NodeSearch
{
    public NodeSearch(IBroker broker, TimeProvider time)
    {
        Broker = broker;
        Time = time;
        Schemas = new SchemaDecoders(broker);
        broker.SearchIndexes.Start(new RecordWords(Schemas));
        Filters = new RecordFilters(broker, Schemas);
        broker.Queues.UseFilters(Filters.Open);
    }

    public IBroker Broker { get; }

    public TimeProvider Time { get; }

    public SchemaDecoders Schemas { get; }

    public RecordFilters Filters { get; }

    public SearchLimiter Limiter { get; } = new();
}
