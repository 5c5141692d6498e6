using LogBroker.Client;
using LogBroker.Mirror.Schemas;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Stops the copy before a record whose schema id the target's cluster knows as another schema, and warns once for each that it lacks. An
/// id that the source's registry does not know is ignored: it is from another registry, or only looks like an id. Thread-safe.
/// </summary>
internal sealed class CopiedSchemaCheck(CommandContext context, SchemasAdmin source, SchemasAdmin target)
{
    /// <summary>Binary keys can look like any number of ids. After this many, only values are checked, up to as many again.</summary>
    private const int UnknownIdsMax = 1_000;

    private const string Hint = "copy the schemas with 'logbroker schema import' or 'logbroker mirror run'";

    private readonly Dictionary<SchemaId, Task> _comparisons = [];
    private int _unknownIds;

    /// <summary>Completes at once, unless a schema of the record is not compared yet.</summary>
    /// <exception cref="CliException">The target would decode the record wrongly.</exception>
    public async ValueTask CheckAsync(ConsumedRecord record, CancellationToken ct)
    {
        await CheckAsync(IdOf(record.Key, record.Headers, SchemaFrame.KeyHeader), UnknownIdsMax, ct);
        await CheckAsync(IdOf(record.Value, record.Headers, SchemaFrame.ValueHeader), 2 * UnknownIdsMax, ct);
    }

    /// <summary>The readers of other partitions wait for a comparison in flight too.</summary>
    private Task CheckAsync(SchemaId? found, int unknownIdsMax, CancellationToken ct)
    {
        if (found is not { } id)
        {
            return Task.CompletedTask;
        }

        lock (_comparisons)
        {
            if (!_comparisons.TryGetValue(id, out Task? comparison) && _unknownIds < unknownIdsMax)
            {
                comparison = CompareAsync(id, ct);
                _comparisons.Add(id, comparison);
            }

            return comparison ?? Task.CompletedTask;
        }
    }

    private static SchemaId? IdOf(ReadOnlyMemory<byte>? bytes, IReadOnlyList<RecordHeader> headers, string headerName)
    {
        if (bytes is not { } some)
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

        return SchemaFrame.TryRead(some.Span, header.GetValueOrDefault().Span, out SchemaFrame frame) ? frame.Id : null;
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
                throw new CliException(
                    ExitCode.Conflict,
                    $"the next records have schema {id}, which the target knows as another schema and would decode wrongly",
                    "pipe consume --decode -o jsonl into produce -i jsonl --schema SUBJECT, or copy the bytes with --no-schemas");
            }
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
        {
            throw new CliException(
                ErrorText.ExitOf(e),
                $"the next records seem to have schema {id}, which cannot be compared with the target's: {e.Message}",
                "grant the permission, or copy the bytes with --no-schemas");
        }
    }
}
