using LogBroker.Client;
using LogBroker.Mirror.Schemas;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Warns once for each schema of the copied records that the target's cluster lacks or knows as another. An id that the source's registry
/// does not know is ignored: it is from another registry, or only looks like an id. Thread-safe.
/// </summary>
internal sealed class CopiedSchemaCheck(CommandContext context, SchemasAdmin source, SchemasAdmin target)
{
    /// <summary>Binary keys can look like any number of ids. After this many, only values are checked, up to as many again.</summary>
    private const int UnknownIdsMax = 1_000;

    private const string Hint = "copy the schemas with 'logbroker schema import' or 'logbroker mirror run'";

    private readonly HashSet<SchemaId> _seen = [];
    private int _unknownIds;

    /// <summary>Completes at once, unless the record has a schema that no earlier one had.</summary>
    public async ValueTask CheckAsync(ConsumedRecord record, CancellationToken ct)
    {
        if (FindNew(record.Key, record.Headers, SchemaFrame.KeyHeader, isSkipped: _unknownIds >= UnknownIdsMax) is { } key)
        {
            await CompareAsync(key, ct);
        }

        if (FindNew(record.Value, record.Headers, SchemaFrame.ValueHeader, isSkipped: _unknownIds >= 2 * UnknownIdsMax) is { } value)
        {
            await CompareAsync(value, ct);
        }
    }

    private SchemaId? FindNew(ReadOnlyMemory<byte>? bytes, IReadOnlyList<RecordHeader> headers, string headerName, bool isSkipped)
    {
        if (bytes is not { } some || isSkipped)
        {
            return null;
        }

        ReadOnlyMemory<byte>? header = null;
        for (int i = 0; i < headers.Count; i++)
        {
            if (headers[i].Key == headerName)
            {
                header = headers[i].Value;
            }
        }

        if (!SchemaFrame.TryRead(some.Span, header.GetValueOrDefault().Span, out SchemaFrame frame))
        {
            return null;
        }

        lock (_seen)
        {
            return _seen.Add(frame.Id) ? frame.Id : null;
        }
    }

    private async Task CompareAsync(SchemaId id, CancellationToken ct)
    {
        try
        {
            if (await source.TryGetAsync(id, ct) is not { } original)
            {
                Interlocked.Increment(ref _unknownIds);
            }
            else if (await target.TryGetAsync(id, ct) is not { } stored)
            {
                context.Info($"warning: records have schema {id}, which the target lacks; {Hint}");
            }
            else if (!SchemaLookup.IsSame(stored, original.Definition, original.Guid))
            {
                context.Info($"warning: records have schema {id}, which the target knows as another schema and decodes wrongly");
            }
        }
        catch (LogBrokerException e)
        {
            Interlocked.Add(ref _unknownIds, UnknownIdsMax);
            context.Info($"warning: records seem to have schema {id}, which could not be looked up: {e.Message}");
        }
    }
}
