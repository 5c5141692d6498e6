using System.Collections.Immutable;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>All subjects and schemas as of one metadata record. It holds texts and hashes, and never parses a schema. Immutable.</summary>
/// <remarks>Rule numbers refer to docs/internals/registry.md.</remarks>
public sealed partial record SchemaCatalog
{
    /// <summary>What a subject or a version counts towards <see cref="Bytes"/>, beside the subject's name.</summary>
    private const int OverheadBytes = 128;

    /// <summary>The catalog of a cluster that has never used the registry.</summary>
    public static SchemaCatalog Empty { get; } = new();

    /// <summary>The number of schemas that exist.</summary>
    public int Count { get; private init; }

    /// <summary>The size of the schemas, versions and settings that exist.</summary>
    public long Bytes { get; private init; }

    /// <summary>The size of all changes that were ever made.</summary>
    public long LoggedBytes { get; private init; }

    /// <summary>The subjects that have versions or settings, in order of name.</summary>
    public IEnumerable<SubjectInfo> Subjects => ByName.Values.Where(subject => subject.Name.Length > 0);

    /// <summary>The metadata offset after the last change; 0 before the first.</summary>
    public long Revision { get; private init; }

    /// <summary>The highest id that was given or skipped.</summary>
    public int HighestGivenId => int.CreateSaturating(HighestId);

    /// <summary>The part of <see cref="LoggedBytes"/> that a snapshot has replaced.</summary>
    internal long ForgottenBytes { get; private init; }

    /// <summary>The ids of which nothing else is known any more. One that <see cref="OwnerOf(int)"/> finds may be among them.</summary>
    internal RetiredIds Retired { get; private init; } = RetiredIds.None;

    /// <summary>The leader epoch of the last <see cref="SchemaIdSkip"/>, or none.</summary>
    internal Epoch SkippedInEpoch { get; private init; }

    private long HighestId { get; init; }

    private ImmutableSortedDictionary<string, SubjectInfo> ByName { get; init; } =
        ImmutableSortedDictionary.Create<string, SubjectInfo>(StringComparer.Ordinal);

    private ImmutableDictionary<int, SchemaEntry> ById { get; init; } = [];

    private ImmutableDictionary<Guid, ImmutableList<int>> ByGuid { get; init; } = [];

    private ImmutableDictionary<ByteString, ImmutableList<int>> ByNormalizedKey { get; init; } = [];

    private ImmutableDictionary<(string Subject, int Version), ImmutableSortedSet<int>> ByReference { get; init; } = [];

    /// <summary>Returns a subject; one without versions and settings if the catalog does not hold it.</summary>
    public SubjectInfo Subject(string name) => ByName.GetValueOrDefault(name) ?? new SubjectInfo(name);

    /// <summary>After any later change: the registry's settings, then the subjects that have changed, oldest change first.</summary>
    public IEnumerable<SubjectInfo> ChangedAfter(long revision) => revision >= Revision
        ? []
        : Subjects.Where(subject => subject.Revision > revision).OrderBy(subject => subject.Revision).Prepend(Subject(""));

    /// <summary>The settings of a subject, or of the registry for the empty name.</summary>
    public SubjectSettings SettingsOf(string subject)
    {
        SubjectInfo own = Subject(subject);
        SubjectInfo all = Subject("");
        return new SubjectSettings(
            own.Compatibility ?? all.Compatibility ?? SchemaCompatibility.Backward,
            own.Mode ?? all.Mode ?? SchemaMode.ReadWrite,
            own.Compatibility,
            own.Mode);
    }

    /// <summary>The schema of an id, or null.</summary>
    public SchemaEntry? Find(int id) => ById.GetValueOrDefault(id) is { Exists: true } entry ? entry : null;

    /// <summary>The schema of a guid, or null.</summary>
    public SchemaEntry? Find(Guid schemaGuid) => FindAll(schemaGuid).FirstOrDefault();

    /// <summary>The schemas of a guid.</summary>
    public IEnumerable<SchemaEntry> FindAll(Guid schemaGuid) => ByGuid.GetValueOrDefault(schemaGuid, []).Select(Find).OfType<SchemaEntry>();

    /// <summary>The schema of a version in this catalog.</summary>
    public SchemaEntry SchemaOf(SchemaVersion version) => ById[version.Id];

    /// <summary>The newest version of a subject that has this schema, or null. An exact match comes before a normalized one.</summary>
    public SchemaVersion? FindVersion(string subject, SchemaBody schema, bool normalize, bool includeDeleted) =>
        Subject(subject).Visible(includeDeleted).Where(v => SchemaOf(v).Matches(schema, normalize))
            .MaxBy(v => (!v.IsDeleted, SchemaOf(v).Key == schema.Key, v.Version));

    /// <summary>The versions that have a schema, including soft-deleted ones, in order of subject and number.</summary>
    public IEnumerable<SchemaVersion> VersionsOf(SchemaEntry schema) => schema.Versions
        .OrderBy(v => v.Subject, StringComparer.Ordinal).ThenBy(v => v.Version).Select(v => ByName[v.Subject].At(v.Version)!);

    /// <summary>The schemas that refer to a version directly, in order of id.</summary>
    public IEnumerable<SchemaEntry> ReferrersOf(SchemaVersion version) =>
        ByReference.GetValueOrDefault((version.Subject, version.Version), []).Select(id => ById[id]);

    /// <summary>Returns a schema of this catalog with all that it refers to.</summary>
    public ResolvedSchema Resolve(SchemaEntry schema) =>
        new(schema.Schema, DependenciesOf(schema.Schema.Definition.References.Zip(schema.ReferenceIds)));

    /// <summary>Returns the schemas that references lead to, each after those that it refers to.</summary>
    public IReadOnlyList<ReferencedSchema> DependenciesOf(IEnumerable<(SubjectReference Reference, int Id)> references)
    {
        List<ReferencedSchema> ordered = [];
        HashSet<SubjectReference> seen = [];
        Visit(references);
        return ordered;

        // Registration bounds the number of dependencies, and so the depth.
        void Visit(IEnumerable<(SubjectReference Reference, int Id)> direct)
        {
            foreach ((SubjectReference reference, int id) in direct.Where(d => seen.Add(d.Reference)))
            {
                SchemaEntry entry = ById[id];
                Visit(entry.Schema.Definition.References.Zip(entry.ReferenceIds));
                ordered.Add(new ReferencedSchema(reference, entry.Schema));
            }
        }
    }

    /// <summary>The existing schema that equals this one, or null (G2).</summary>
    internal SchemaEntry? FindEqual(SchemaBody schema, bool normalize) => ByNormalizedKey.GetValueOrDefault(schema.NormalizedKey, [])
        .Select(id => ById[id]).Where(entry => entry.Matches(schema, normalize)).MaxBy(entry => entry.Key == schema.Key);

    /// <summary>The schema that has or once had an id, or null.</summary>
    internal SchemaEntry? OwnerOf(int id) => ById.GetValueOrDefault(id);

    /// <summary>A schema that has or once had a guid, or null.</summary>
    internal SchemaEntry? OwnerOf(Guid schemaGuid) => ByGuid.TryGetValue(schemaGuid, out var ids) ? ById[ids[0]] : null;

    /// <summary>An id that was never given: the one after the highest, unless an import has taken the last number.</summary>
    public int NextId() => HighestId < int.MaxValue
        ? (int)HighestId + 1
        : Enumerable.Range(1, int.MaxValue).First(id => !ById.ContainsKey(id) && !Retired.Contains(id));

    /// <summary>Skips ids that a lost end of the metadata log may have given (G1). Its epochs may have been another cluster's.</summary>
    internal SchemaCatalog AfterRecovery(int highestKnown = 0) =>
        this with { HighestId = Math.Max(HighestId, highestKnown) + RegistryLimits.RecoveryIdGap, SkippedInEpoch = Epoch.None };

    /// <summary>What a change adds to <see cref="LoggedBytes"/>.</summary>
    public static long LoggedBytesOf(RegistryChange change) => change.CalculateSize() + OverheadBytes;

    /// <summary>Applies a change that <see cref="SchemaRules"/> has planned from this catalog.</summary>
    internal SchemaCatalog With(RegistryChange change, long offset)
    {
        SubjectInfo subject = Subject(change.Subject) with { Revision = offset + 1 };
        SchemaCatalog next = this with { LoggedBytes = LoggedBytes + LoggedBytesOf(change), Revision = offset + 1 };
        return change switch
        {
            { Stored: { } stored } => next.Store(subject, stored),
            { Deleted: { } deleted } => next.Delete(subject, [.. deleted.Versions], deleted.Permanent),
            { Retired: { } retired } => next.Retire(retired),
            _ => next.Put(WithSettings(subject, change.Settings)),
        };
    }

    private static SubjectInfo WithSettings(SubjectInfo subject, RegistryChange.Types.Settings settings) => subject with
    {
        Compatibility = settings.Compatibility == 0 ? null : (SchemaCompatibility)settings.Compatibility,
        Mode = settings.Mode == 0 ? null : (SchemaMode)settings.Mode,
    };

    /// <summary>Sets the ids that a key of an index has left. A key without ids is removed.</summary>
    private static ImmutableDictionary<TKey, TIds> WithRest<TKey, TIds>(ImmutableDictionary<TKey, TIds> index, TKey key, TIds rest)
        where TKey : notnull
        where TIds : IReadOnlyCollection<int> => rest.Count == 0 ? index.Remove(key) : index.SetItem(key, rest);

    private static bool IsEmpty(SubjectInfo subject) => subject is { Versions: [], Compatibility: null, Mode: null };

    private static long BytesOf(SubjectInfo subject) =>
        IsEmpty(subject) ? 0 : (subject.Versions.Length + 1L) * (OverheadBytes + subject.Name.Length);

    private SchemaCatalog Put(SubjectInfo subject) => this with
    {
        ByName = IsEmpty(subject) ? ByName.Remove(subject.Name) : ByName.SetItem(subject.Name, subject),
        Bytes = Bytes + BytesOf(subject) - BytesOf(Subject(subject.Name)),
    };

    private SchemaCatalog Retire(RegistryChange.Types.IdsRetired retired)
    {
        SchemaCatalog next = this with { Retired = Retired.With(retired) };
        return retired is { SkippedInEpoch: > 0, Bounds: [.., var last] }
            ? next with { HighestId = Math.Max(HighestId, last), SkippedInEpoch = new Epoch(retired.SkippedInEpoch) }
            : next;
    }

    private SchemaCatalog Store(SubjectInfo subject, RegistryChange.Types.VersionStored stored)
    {
        SchemaCatalog next = stored.Schema is { } body ? Add(SchemaEntry.Of(stored.Id, body)) : this;
        SchemaEntry entry = next.ById[stored.Id];
        entry = entry with { Versions = entry.Versions.Add((subject.Name, stored.Version)) };
        return (next with { ById = next.ById.SetItem(stored.Id, entry) })
            .Put(subject.With(new SchemaVersion(subject.Name, stored.Version, stored.Id, stored.Deleted)));
    }

    private SchemaCatalog Delete(SubjectInfo subject, HashSet<int> numbers, bool isPermanent)
    {
        if (!isPermanent)
        {
            return Put(subject with
            {
                Versions = [.. subject.Versions.Select(v => numbers.Contains(v.Version) ? v with { IsDeleted = true } : v)],
            });
        }

        SubjectInfo rest = subject with { Versions = subject.Versions.RemoveAll(v => numbers.Contains(v.Version)) };
        return subject.Versions.Where(v => numbers.Contains(v.Version)).Aggregate(this, (catalog, version) => catalog.Release(version))
            .Put(rest.Versions.IsEmpty ? new SubjectInfo(subject.Name) : rest);
    }

    private SchemaCatalog Add(SchemaEntry entry)
    {
        (int id, Guid guid, SchemaDefinition definition) = entry.Schema;
        return this with
        {
            HighestId = Math.Max(HighestId, id),
            Count = Count + 1,
            Bytes = Bytes + entry.Bytes,
            ById = ById.SetItem(id, entry),
            ByGuid = ByGuid.SetItem(guid, ByGuid.GetValueOrDefault(guid, []).RemoveAll(other => !ById[other].Exists).Add(id)),
            ByNormalizedKey =
                ByNormalizedKey.SetItem(entry.NormalizedKey, ByNormalizedKey.GetValueOrDefault(entry.NormalizedKey, []).Add(id)),
            ByReference = definition.References.Select(r => (r.Subject, r.Version))
                .Aggregate(ByReference, (index, to) => index.SetItem(to, index.GetValueOrDefault(to, []).Add(id))),
        };
    }

    /// <summary>Drops a schema's text together with its last version.</summary>
    private SchemaCatalog Release(SchemaVersion version)
    {
        int id = version.Id;
        SchemaEntry entry = ById[id] with { Versions = ById[id].Versions.Remove((version.Subject, version.Version)) };
        return entry.Exists ? this with { ById = ById.SetItem(id, entry) } : this with
        {
            Count = Count - 1,
            Bytes = Bytes - entry.Bytes,
            ById = ById.SetItem(id, entry.DeletedAt(Revision)),
            ByNormalizedKey = WithRest(ByNormalizedKey, entry.NormalizedKey, ByNormalizedKey[entry.NormalizedKey].Remove(id)),
            ByReference = entry.Schema.Definition.References.Select(r => (r.Subject, r.Version)).Distinct()
                .Aggregate(ByReference, (index, to) => WithRest(index, to, index[to].Remove(id))),
        };
    }
}
