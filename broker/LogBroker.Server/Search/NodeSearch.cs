using LogBroker.Cluster;

namespace LogBroker.Server.Search;

/// <summary>The state that all searches of a node share. Creating it starts the node's indexing. Thread-safe.</summary>
internal sealed class NodeSearch
{
    public NodeSearch(IBroker broker, TimeProvider time)
    {
        Broker = broker;
        Time = time;
        Schemas = new SchemaDecoders(broker);
        broker.SearchIndexes.Start(new RecordWords(Schemas));
    }

    public IBroker Broker { get; }

    public TimeProvider Time { get; }

    public SchemaDecoders Schemas { get; }

    public SearchLimiter Limiter { get; } = new();
}
