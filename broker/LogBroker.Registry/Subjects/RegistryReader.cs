using static LogBroker.Registry.RegistryException;

namespace LogBroker.Registry;

/// <summary>A version, and the catalog in which it was found.</summary>
public sealed record FoundVersion(SchemaCatalog Catalog, SchemaVersion Version)
{
    /// <summary>The version's schema.</summary>
    public SchemaEntry Schema => Catalog.SchemaOf(Version);
}

/// <summary>Serves one caller's reads of the registry, for gRPC and REST alike. Refusals are <see cref="RegistryException"/>s.</summary>
/// <remarks>Rule numbers refer to docs/internals/registry.md.</remarks>
public sealed class RegistryReader(ISchemas schemas, SchemaParser parser, IRegistryCaller caller, CancellationToken cancellation)
{
    /// <summary>Returns the subjects with visible versions that the caller may describe, in order of name.</summary>
    public async Task<(SchemaCatalog Catalog, IEnumerable<SubjectInfo> Subjects)> ListSubjects(string prefix, bool includeDeleted)
    {
        SchemaCatalog catalog = await Current();
        return (catalog, catalog.Subjects.Where(
            s => s.Name.StartsWith(prefix, StringComparison.Ordinal) && s.Visible(includeDeleted).Any() && caller.MaySee(s.Name)));
    }

    /// <summary>Returns a subject's versions, oldest first.</summary>
    public async Task<SchemaVersion[]> ListVersions(string subject, bool includeDeleted)
    {
        caller.Require(AccessOperation.Describe, subject);
        return ValueOf((await Current()).Subject(subject).List(includeDeleted));
    }

    /// <summary>Returns a version by its number.</summary>
    public Task<FoundVersion> GetVersion(string subject, int version, bool includeDeleted)
    {
        caller.Require(AccessOperation.Describe, subject);
        return Find(catalog => Task.FromResult(ValueOf(catalog.Subject(subject).Find(version, includeDeleted))));
    }

    /// <summary>Returns the version of a subject that has a schema.</summary>
    public Task<FoundVersion> FindVersion(string subject, SchemaDefinition schema, bool normalize, bool includeDeleted)
    {
        caller.Require(AccessOperation.Describe, subject, schema);
        return Find(async catalog =>
        {
            ThrowIf(catalog.Subject(subject).Find(SchemaVersion.Latest, includeDeleted).Error);
            var sent = await parser.Parse(catalog, SchemaParser.WithLineFeeds(schema), allowsDeletedReferences: true, cancellation);
            return await parser.FindVersion(catalog, subject, sent, normalize, includeDeleted, cancellation) ?? throw new RegistryException(
                new BrokerError(ErrorCode.UnknownSchema, $"schema not found in {SchemaErrors.Describe(subject)}; register it first"));
        });
    }

    /// <summary>Returns the reasons why a schema is incompatible with one version or, for null, could not be registered.</summary>
    public async Task<IReadOnlyList<string>> Check(string subject, SchemaDefinition schema, int? version, SchemaCompatibility? level)
    {
        caller.Require(AccessOperation.Describe, subject, schema);
        SchemaCatalog catalog = await Current();
        SubjectInfo current = catalog.Subject(subject);
        SchemaVersion[] earlier = [.. current.Visible(includeDeleted: false)];
        earlier = (version, earlier) switch
        {
            (null, _) or (SchemaVersion.Latest, []) => earlier,
            ( > 0, []) => throw new RegistryException(SchemaErrors.UnknownVersion(current, version.Value)),
            _ => [ValueOf(current.Find(version.Value, includeDeleted: false))],
        };
        var sent = await parser.Parse(catalog, SchemaParser.WithLineFeeds(schema), allowsDeletedReferences: false, cancellation);
        bool isStored = await parser.FindVersion(catalog, subject, sent, normalize: false, includeDeleted: false, cancellation) is not null;
        if (isStored && version is null && level is null)
        {
            return [];
        }

        if (!isStored && await parser.FindFault(sent.Parsed, cancellation) is { } fault)
        {
            return [fault];
        }

        return await parser.Check(catalog, sent.Parsed, level ?? catalog.SettingsOf(subject).Compatibility, earlier, cancellation);
    }

    /// <summary>Returns a subject's settings or, for null, the registry's.</summary>
    public async Task<SubjectSettings> GetSettings(string? subject)
    {
        if (subject is not null)
        {
            caller.Require(AccessOperation.Describe, subject);
        }

        return (await Current()).SettingsOf(subject ?? "");
    }

    /// <summary>
    /// Returns the schema of an id, or of a guid if the id is null, if the caller may describe one of its subjects (G15). A record can
    /// arrive before its schema or its subject's version, so a refusal counts only after catching up (G4).
    /// </summary>
    public async Task<(SchemaCatalog Catalog, SchemaEntry Schema)> GetSchema(int? id, Guid schemaGuid)
    {
        SchemaCatalog catalog = schemas.Catalog;
        if (Candidates().FirstOrDefault(MaySee) is { } known)
        {
            return (catalog, known);
        }

        catalog = await Current();
        return (catalog, Candidates().FirstOrDefault(MaySee) ?? throw new RegistryException(Candidates().FirstOrDefault() is { } hidden
            ? caller.DenySchema(hidden.Schema.Id)
            : SchemaErrors.UnknownSchema(id is null ? $"{schemaGuid}" : $"{id}")));

        // Imports can give one guid several ids.
        IEnumerable<SchemaEntry> Candidates() =>
            id is null ? catalog.FindAll(schemaGuid) : catalog.Find(id.Value) is { } entry ? [entry] : [];

        bool MaySee(SchemaEntry schema) => schema.Versions.Any(version => caller.MaySee(version.Subject));
    }

    /// <summary>Returns the versions that have an id, without those that the caller may not describe.</summary>
    internal async Task<IEnumerable<SchemaVersion>> ListVersionsOf(int id, bool includeDeleted)
    {
        SchemaCatalog catalog = await Current();
        return Visible(catalog, catalog.Find(id) ?? throw new RegistryException(SchemaErrors.UnknownSchema($"{id}")), includeDeleted);
    }

    /// <summary>Returns the ids of the schemas that refer to a version and have a version that the caller may describe.</summary>
    internal IEnumerable<int> ReferrersOf(FoundVersion found) => found.Catalog.ReferrersOf(found.Version)
        .Where(schema => Visible(found.Catalog, schema, includeDeleted: false).Any()).Select(schema => schema.Schema.Id);

    private IEnumerable<SchemaVersion> Visible(SchemaCatalog catalog, SchemaEntry schema, bool includeDeleted) =>
        catalog.VersionsOf(schema).Where(version => (includeDeleted || !version.IsDeleted) && caller.MaySee(version.Subject));

    private async Task<SchemaCatalog> Current()
    {
        ThrowIf(await schemas.CatchUp(cancellation));
        return schemas.Catalog;
    }

    /// <summary>Without a controller a node returns what it has, but never "not found" (G4).</summary>
    private async Task<FoundVersion> Find(Func<SchemaCatalog, Task<SchemaVersion>> find)
    {
        BrokerError? behind = await schemas.CatchUp(cancellation);
        SchemaCatalog catalog = schemas.Catalog;
        try
        {
            return new FoundVersion(catalog, await find(catalog));
        }
        catch (RegistryException) when (behind is not null)
        {
            throw new RegistryException(behind);
        }
    }
}
