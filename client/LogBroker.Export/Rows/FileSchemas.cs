using LogBroker.Protocol;
using LogBroker.Schemas;

namespace LogBroker.Export.Rows;

/// <summary>The schemas that the records of one file name, and the types of their values.</summary>
internal sealed class FileSchemas(RawParts raw)
{
    private readonly Dictionary<SchemaId, FoundSchema> _schemas = [];
    private readonly HashSet<PayloadType> _valueTypes = new(ReferenceEqualityComparer.Instance);

    // Most records have the schema of the one before them.
    private SchemaId _lastId;
    private FoundSchema? _lastFound;
    private PayloadType? _lastType;

    /// <summary>The parts that stay bytes, even if they look as if they named a schema.</summary>
    public RawParts Raw => raw;

    public IEnumerable<PayloadType> ValueTypes => _valueTypes;

    public FoundSchema this[SchemaId id] => Find(id)!;

    /// <inheritdoc cref="SchemaCache.FindAsync"/>
    public static async Task<FileSchemas> FindAsync(RecordBuffer buffer, RawParts raw, SchemaCache cache, CancellationToken ct)
    {
        var schemas = new FileSchemas(raw);
        foreach (LogRecord record in buffer.Records)
        {
            while (schemas.TryAdd(record) is { } missing)
            {
                schemas._schemas[missing] = await cache.FindAsync(missing, ct);
            }
        }

        return schemas;
    }

    /// <summary>Adds the type of a record's value, or returns the id of a schema that must be fetched first.</summary>
    private SchemaId? TryAdd(in LogRecord record)
    {
        if (!raw.HasFlag(RawParts.Key) && SchemaFrame.TryReadKey(record, out SchemaFrame key) && Find(key.Id) is null)
        {
            return key.Id;
        }

        if (raw.HasFlag(RawParts.Value) || !SchemaFrame.TryReadValue(record, out SchemaFrame value))
        {
            return null;
        }

        if (Find(value.Id) is not { } found)
        {
            return value.Id;
        }

        if (found.Schema?.Parsed.TypeOf(value) is { } type && !ReferenceEquals(type, _lastType))
        {
            _valueTypes.Add(type);
            _lastType = type;
        }

        return null;
    }

    private FoundSchema? Find(in SchemaId id)
    {
        if (_lastFound is null || id != _lastId)
        {
            _lastId = id;
            _lastFound = _schemas.GetValueOrDefault(id);
        }

        return _lastFound;
    }
}
