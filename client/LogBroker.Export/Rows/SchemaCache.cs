using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Inspection;
using LogBroker.Protocol;

namespace LogBroker.Export.Rows;

/// <summary>A schema that a record names, or the reason why there is none.</summary>
internal sealed record FoundSchema(LoadedSchema? Schema, string? Failure);

/// <summary>The schemas of a run. A file is final, so an id that the registry lacked is looked up anew for each. Thread-safe.</summary>
internal sealed class SchemaCache(LogBrokerClient client)
{
    private const long TextCharsMax = 8 * 1024 * 1024;

    private readonly ConcurrentDictionary<SchemaId, FoundSchema> _found = [];
    private long _textChars;

    /// <exception cref="LogBrokerException">The client may not read the schema, or the broker cannot say whether it exists.</exception>
    public async Task<FoundSchema> FindAsync(SchemaId id, CancellationToken ct)
    {
        if (_found.TryGetValue(id, out FoundSchema? known))
        {
            return known;
        }

        try
        {
            var schema = new LoadedSchema(await LoadedSchema.FetchAsync(client, id, ct));
            if (Interlocked.Add(ref _textChars, schema.TextChars) > TextCharsMax)
            {
                _found.Clear();
                Interlocked.Exchange(ref _textChars, 0);
            }

            return _found.GetOrAdd(id, new FoundSchema(schema, null));
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownSchema)
        {
            return new FoundSchema(null, $"the registry has no schema {id}");
        }
        catch (FormatException e)
        {
            return new FoundSchema(null, $"schema {id} cannot be parsed: {e.Message}");
        }
    }
}
