using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Schemas;

/// <summary>Keeps the target's registry current, and holds back records until it has their schemas. Thread-safe.</summary>
internal sealed class SchemaSync
{
    public const string RefusedHint = "fix that and restart the mirror, or copy the records without their schemas with --no-schemas";

    /// <summary>With more unknown ids than this in one response, reading the whole registry costs less than looking them up.</summary>
    private const int LookupsMax = 64;

    private readonly ISourceRegistry? _source;
    private readonly SchemaImport _import;
    private readonly SharedRounds<CopiedSchemas?> _rounds;
    private readonly CancellationToken _stop;
    private volatile CopiedSchemas? _copied;

    /// <summary>What has been read but not yet imported, because the target failed.</summary>
    private SourceRegistry? _pending;

    public SchemaSync(MirrorClusters clusters, CancellationToken stop)
    {
        _source = clusters.OpenRegistry();
        _import = new SchemaImport(clusters.Target.Schemas, clusters.Options.Notify);
        _rounds = new SharedRounds<CopiedSchemas?>(RunRoundAsync);
        _stop = stop;
    }

    /// <summary>True if every round reads the whole registry.</summary>
    public bool IsCostly => _source?.Lookup is not null;

    /// <summary>Copies all schemas that the source has now. Returns null if it has no registry that the mirror can read.</summary>
    public Task<CopiedSchemas?> CopyAsync() => _rounds.NextAsync();

    /// <summary>Returns when the target has the schemas of batches that were fetched before the call.</summary>
    /// <exception cref="MirrorException">It cannot get one of them.</exception>
    public async Task RequireAsync(ReadOnlyMemory<byte> batches)
    {
        if (_source is null || batches.IsEmpty)
        {
            return;
        }

        // Batches are decompressed only where that saves a costly round, or where some schema is missing.
        HashSet<SchemaId>? ids = null;
        CopiedSchemas? copied = _copied;
        if (_source.Lookup is not { } lookup || copied is null)
        {
            copied = await CopyAsync();
        }
        else
        {
            ids = await Task.Run(() => RecordSchemas.Of(batches));
            if (await MayExistAsync([.. ids.Where(id => !copied.Ids.Contains(id))], lookup))
            {
                copied = await CopyAsync();
            }
        }

        if (copied is null || copied.Refused.Count == 0)
        {
            return;
        }

        foreach (SchemaId id in ids ?? RecordSchemas.Of(batches))
        {
            if (copied.Refused.TryGetValue(id, out string? reason))
            {
                throw new MirrorException(
                    ExitCode.Conflict, $"the next records have schema {id}, which is not copied ({reason})", RefusedHint);
            }
        }
    }

    private async Task<bool> MayExistAsync(SchemaId[] unknown, Func<SchemaId, CancellationToken, Task<bool>> lookup) =>
        unknown.Length > LookupsMax || (await Task.WhenAll(unknown.Select(id => lookup(id, _stop)))).Contains(true);

    private async Task<CopiedSchemas?> RunRoundAsync()
    {
        if (_source is null)
        {
            return null;
        }

        _pending = await _source.ReadChangesAsync(_stop) ?? _pending;
        if (_pending is not null)
        {
            _copied = await _import.RunAsync(_pending, _stop);
            _pending = null;
        }

        return _copied;
    }
}
