using LogBroker.Protocol;
using LogBroker.Views;

namespace LogBroker.Server.Search;

/// <summary>Finds the words of records for the index. It walks and decodes them with the same code as a search (I1). Thread-safe.</summary>
internal sealed class RecordWords(SchemaDecoders schemas) : IRecordWords
{
    private const int DecodedBytesMax = 256 * 1024 * 1024;

    private static readonly RecordRange Everything = new(Offset.Zero, new Offset(long.MaxValue), long.MinValue, long.MaxValue);

    public int Version => WordHashes.Version;

    public Guid FingerprintOf(SchemaId id) => schemas.Find(id)?.Fingerprint ?? Guid.Empty;

    public void Add(ReadOnlySpan<byte> batches, IndexBuilder builder)
    {
        Action<uint> add = builder.Add;
        var collector = new AnyPartMatcher(
            static _ => true,
            bytes =>
            {
                WordHashes.AddAll(bytes, add);
                return false;
            });
        using var decoding = new DecodingMatcher(collector, schemas, SchemaParts.Key | SchemaParts.Value) { OnLookup = builder.DependOn };
        while (!batches.IsEmpty)
        {
            using var filter = new BatchFilter(decoding, Everything, static () => true);
            if (filter.Look(batches) is not null || filter.Bytes == 0 || decoding.DecodedBytes > DecodedBytesMax)
            {
                builder.MarkIncomplete();
                break;
            }

            batches = batches[filter.Bytes..];
        }

        builder.MarkUndecoded(decoding.EverUndecoded);
        if (decoding.HasDecoded)
        {
            builder.MarkDecoded();
        }
    }
}
