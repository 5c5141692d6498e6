using System.Collections.Immutable;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>A schema id in the catalog. It outlives a permanent deletion, without its text, so that the id stays taken (G1).</summary>
/// <param name="Schema">The schema.</param>
/// <param name="Key">The hash that equal schemas share.</param>
/// <param name="NormalizedKey">The same hash after normalization.</param>
/// <param name="ReferenceIds">The id of each of its references.</param>
/// <param name="Bytes">Its size in the metadata log.</param>
public sealed record SchemaEntry(StoredSchema Schema, ByteString Key, ByteString NormalizedKey, IReadOnlyList<int> ReferenceIds, int Bytes)
{
    /// <summary>The versions that have this schema, including soft-deleted ones.</summary>
    public ImmutableHashSet<(string Subject, int Version)> Versions { get; init; } = [];

    /// <summary>False once all its versions were deleted permanently.</summary>
    public bool Exists => !Versions.IsEmpty;

    /// <summary>The catalog's revision after its permanent deletion; 0 while it exists.</summary>
    internal long DeletedRevision { get; init; }

    /// <summary>True if this is the same schema as <paramref name="other"/>.</summary>
    public bool Matches(SchemaBody other, bool normalize) => normalize ? NormalizedKey == other.NormalizedKey : Key == other.Key;

    internal static Guid GuidOf(SchemaBody body) => new(body.Guid.Span, bigEndian: true);

    internal static SchemaEntry Of(int id, SchemaBody body)
    {
        SubjectReference[] references = [.. body.References.Select(r => new SubjectReference(r.Name, r.Subject, r.Version))];
        var schema = new StoredSchema(id, GuidOf(body), new SchemaDefinition((SchemaFormat)body.Format, body.Text, references));
        return new SchemaEntry(schema, body.Key, body.NormalizedKey, [.. body.References.Select(r => r.Id)], body.CalculateSize());
    }

    internal SchemaBody ToBody() => new()
    {
        Format = (int)Schema.Definition.Format,
        Text = Schema.Definition.Text,
        References =
        {
            Schema.Definition.References.Zip(
                ReferenceIds,
                (r, id) => new SchemaBody.Types.Reference { Name = r.Name, Subject = r.Subject, Version = r.Version, Id = id }),
        },
        Guid = Schema.Guid.ToBytes(),
        Key = Key,
        NormalizedKey = NormalizedKey,
    };

    internal SchemaEntry DeletedAt(long revision) =>
        new(Schema with { Definition = new(Schema.Definition.Format, "") }, Key, NormalizedKey, ReferenceIds: [], Bytes: 0)
        {
            DeletedRevision = revision,
        };
}
