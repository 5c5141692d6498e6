using LogBroker.Client;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;
using LogBroker.Schemas;

namespace LogBroker.Cli;

/// <summary>
/// Orders the versions of another registry so that each follows its references, and finds what would stop their import before anything
/// is written.
/// </summary>
internal sealed class SchemaImportPlan
{
    private const int ChainMax = 100;

    private readonly SourceRegistry _source;
    private readonly Dictionary<(string Subject, int Version), ParsedSchema> _parsed = [];
    private readonly Dictionary<int, SourceVersion> _firstById = [];

    /// <exception cref="CliException">A schema is invalid or unsupported, or an id has two schemas.</exception>
    public SchemaImportPlan(SourceRegistry source)
    {
        _source = source;
        foreach (SourceVersion version in source.Subjects.Values.SelectMany(s => s.Values).OrderBy(v => (v.Version.Id, v.Version.Version)))
        {
            Add(version, depth: 0);
        }
    }

    /// <summary>All versions, in the order of import.</summary>
    public List<SourceVersion> Versions { get; } = [];

    /// <summary>Returns the versions that the registry lacks, and then those to soft-delete, each before its references.</summary>
    /// <exception cref="CliException">The registry has another schema under one of the ids or versions.</exception>
    public async Task<SourceVersion[]> FindMissingAsync(SchemasAdmin registry, CancellationToken ct)
    {
        var existing = new Dictionary<(string Subject, int Version), SchemaVersion>();
        foreach (SubjectSummary subject in await registry.ListSubjectsAsync(includeDeleted: true, cancellationToken: ct))
        {
            foreach (SchemaVersion version in _source.Subjects.ContainsKey(subject.Name)
                ? await registry.ListVersionsAsync(subject.Name, includeDeleted: true, ct)
                : [])
            {
                existing[(version.Subject, version.Version)] = version;
            }
        }

        var missing = new List<SourceVersion>();
        var deleted = new Stack<SourceVersion>();
        foreach (SourceVersion version in Versions)
        {
            SchemaVersion? here = existing.GetValueOrDefault(KeyOf(version));
            if (here is not null && here.Id != version.Version.Id)
            {
                throw Conflict($"{version.Name} has the id {version.Version.Id} in the source, and {here.Id} here");
            }

            if (_firstById[version.Version.Id] == version && await FindAsync(registry, version.Version.Id, ct) is { } stored
                && !IsSame(version, stored))
            {
                throw Conflict($"the id {version.Version.Id} of {version.Name} has another schema here");
            }

            if (here is null)
            {
                missing.Add(version);
            }
            else if (version.Version.IsDeleted && !here.IsDeleted)
            {
                deleted.Push(version);
            }
        }

        return [.. missing, .. deleted];
    }

    private static (string Subject, int Version) KeyOf(SourceVersion version) => (version.Version.Subject, version.Version.Version);

    private static async Task<SchemaDefinition?> FindAsync(SchemasAdmin registry, int id, CancellationToken ct)
    {
        try
        {
            return (await registry.GetAsync(id, ct)).Schema.Definition;
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownSchema)
        {
            return null;
        }
    }

    private static CliException Conflict(string what) => new(
        ExitCode.Conflict, what + "; nothing was imported", "import before any client registers schemas here, or use --exclude SUBJECT");

    private static CliException Unusable(SourceVersion version, string why) => CliException.Usage(
        $"{version.Name} {why}; nothing was imported", $"leave it out with --exclude {ShellCommandLine.Quoted(version.Version.Subject)}");

    private ParsedSchema Add(SourceVersion version, int depth)
    {
        if (_parsed.TryGetValue(KeyOf(version), out ParsedSchema? known))
        {
            return known;
        }

        if ((version.Version.Subject.StartsWith(":.", StringComparison.Ordinal) ? "a context" : version.Unsupported) is { } part)
        {
            throw Unusable(version, $"has {part}, which LogBroker does not support");
        }

        ParsedSchema parsed = _parsed[KeyOf(version)] = Parse(version, depth);
        _firstById.TryAdd(version.Version.Id, version);
        SourceVersion first = _firstById[version.Version.Id];
        if (!IsSame(first, version.Schema))
        {
            throw Unusable(version, $"has the same id as {first.Name}, {first.Version.Id}, but another schema");
        }

        Versions.Add(version);
        return parsed;
    }

    private ParsedSchema Parse(SourceVersion version, int depth)
    {
        ParsedSchema Resolve(SubjectReference reference) => Add(
            _source.Subjects.GetValueOrDefault(reference.Subject)?.GetValueOrDefault(reference.Version) ?? throw Unusable(
                version, $"refers to {ShownValue.Of(reference.Subject)} version {reference.Version}, which is missing or excluded"),
            depth + 1);

        try
        {
            return depth <= ChainMax
                ? ParsedSchema.Parse(version.Schema, Resolve)
                : throw Unusable(version, $"is in a cycle of references, or in a chain of more than {ChainMax}");
        }
        catch (InvalidSchemaException e)
        {
            throw Unusable(version, $"is not valid: {e.Message}");
        }
    }

    private bool IsSame(SourceVersion version, SchemaDefinition other)
    {
        ParsedSchema parsed = _parsed[KeyOf(version)];
        return other.Format == version.Schema.Format && other.References.ToHashSet().SetEquals(version.Schema.References)
            && (other.Text == parsed.Text || other.Text == version.Schema.Text
                || ParsedSchema.Parse(parsed.Type, other.Text, parsed.References).EqualityKey(false) == parsed.EqualityKey(false));
    }
}
