using System.Runtime.CompilerServices;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>Finds the decoder for a schema id in this node's metadata. A decoder lives as long as its schema. Thread-safe.</summary>
public sealed class SchemaDecoders(IBroker broker)
{
    private static readonly TimeSpan CatchUpTimeMax = TimeSpan.FromSeconds(1);

    private readonly ConditionalWeakTable<StoredSchema, SchemaDecoder> _decoders = [];

    /// <summary>True while the registry holds nothing, so that no record can be decoded.</summary>
    public bool IsEmpty => Schemas.Catalog.Bytes == 0;

    private ISchemas Schemas => field ??= broker.Schemas;

    /// <summary>
    /// Fetches the schemas that this node has not applied yet, because a record can arrive before its schema. Search does not depend on
    /// the controller, so without one it continues with the schemas that it has.
    /// </summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(CatchUpTimeMax);
        try
        {
            if (broker.Controller != NodeId.None)
            {
                await Schemas.CatchUp(limit.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The controller is slow, or has just failed.
        }
    }

    /// <summary>Returns null if no schema has this id.</summary>
    public SchemaDecoder? Find(SchemaId id)
    {
        SchemaCatalog catalog = Schemas.Catalog;
        return (id.Guid is { } guid ? catalog.Find(guid) : catalog.Find(id.Number)) is not { } entry ? null
            : _decoders.TryGetValue(entry.Schema, out SchemaDecoder? known) ? known
            : Add(catalog.Resolve(entry));
    }

    private SchemaDecoder Add(ResolvedSchema schema) => _decoders.GetOrAdd(schema.Schema, new SchemaDecoder(schema, DecoderOf));

    /// <summary>A dependency that was deleted meanwhile gets a decoder that nothing else shares.</summary>
    private SchemaDecoder DecoderOf(StoredSchema dependency) =>
        Find(new SchemaId(dependency.Id)) ?? new SchemaDecoder(new ResolvedSchema(dependency, []), DecoderOf);
}
