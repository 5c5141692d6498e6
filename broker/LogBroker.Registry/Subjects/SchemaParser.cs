using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Schemas;

namespace LogBroker.Registry;

/// <summary>
/// Parses the schemas of requests and of the catalog. It limits how many threads do that at once, and caches stored schemas by their id,
/// which never changes its schema. Thread-safe.
/// </summary>
public sealed class SchemaParser
{
    private const int CachedCharsMax = 2 * RegistryLimits.DependencyCharsMax;
    private const int CachedSchemasMax = 10_000;
    private const int CachedKeysMax = 100_000;

    private readonly SemaphoreSlim _threads = new(Math.Max(2, Environment.ProcessorCount / 2));
    private readonly Dictionary<int, ParsedSchema> _cache = [];
    private readonly ConcurrentDictionary<int, string> _lookupKeys = [];
    private long _cachedChars;

    /// <summary>
    /// Gives a <c>.proto</c> file line feeds in place of bare carriage returns, which would not end a comment. Stored and imported texts
    /// stay as they are, because they must keep their meaning.
    /// </summary>
    internal static SchemaDefinition WithLineFeeds(SchemaDefinition schema) => schema.Format == SchemaFormat.Protobuf
        ? schema with { Text = schema.Text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n') }
        : schema;

    /// <summary>Parses a request's schema, and returns it with the form in which it would be stored.</summary>
    internal Task<(ParsedSchema Parsed, SchemaBody Body)> Parse(
        SchemaCatalog catalog, SchemaDefinition schema, bool allowsDeletedReferences, CancellationToken cancellation)
    {
        if (!Enum.IsDefined(schema.Format))
        {
            throw Invalid($"format {(int)schema.Format} is unknown; give one of {string.Join(", ", RegistryNames.Formats)}");
        }

        CheckSize(schema.Text, SchemaLimits.TextBytesMax);
        (SubjectReference Reference, int Id)[] references = Resolve(catalog, schema.References, allowsDeletedReferences);
        return Run(cancellation, () =>
        {
            SchemaDefinition resolved = schema with { References = [.. references.Select(r => r.Reference)] };
            ParsedSchema parsed = Parse(resolved, references, ParseDependencies(catalog, catalog.DependenciesOf(references)));
            CheckSize(parsed.Text, RegistryLimits.TextBytesMax);
            return (parsed, BodyOf(schema.Format, parsed, references));
        });
    }

    /// <summary>
    /// Returns the version of a subject that has this schema, or null. The stored keys come first; if none matches, the subject's versions
    /// are parsed, to find one of which the schema is another form (G20).
    /// </summary>
    internal async Task<SchemaVersion?> FindVersion(
        SchemaCatalog catalog, string subject, (ParsedSchema Parsed, SchemaBody Body) schema, bool normalize, bool includeDeleted,
        CancellationToken cancellation)
    {
        SchemaVersion? equal = catalog.FindVersion(subject, schema.Body, normalize, includeDeleted);
        if (equal is not null || schema.Parsed.Type == SchemaFormat.Json)
        {
            return equal;
        }

        SchemaVersion[] candidates =
        [
            .. catalog.Subject(subject).Visible(includeDeleted).Where(version => MayBeFormOf(schema.Body, catalog.SchemaOf(version)))
                .OrderBy(version => version.IsDeleted).ThenByDescending(version => version.Version),
        ];
        return candidates.Length == 0 ? null : await Run(cancellation, () =>
        {
            string key = schema.Parsed.LookupKey();
            return Array.Find(candidates, version => LookupKeyOf(catalog, catalog.SchemaOf(version), cancellation) == key);
        });
    }

    /// <summary>Returns a reason to refuse a schema as a new version of any subject, or null (G21).</summary>
    internal Task<string?> FindFault(ParsedSchema schema, CancellationToken cancellation) => Run(cancellation, schema.FindFault);

    /// <summary>Returns the reasons why a level refuses a schema after these versions, which are ordered oldest first.</summary>
    internal Task<IReadOnlyList<string>> Check(
        SchemaCatalog catalog, ParsedSchema schema, SchemaCompatibility level, SchemaVersion[] versions, CancellationToken cancellation)
    {
        return Run(cancellation, () => level.Check(schema, Enumerable.Reverse(versions).DistinctBy(version => version.Id).Select(Parsed)));

        (int Version, ParsedSchema Schema) Parsed(SchemaVersion version)
        {
            cancellation.ThrowIfCancellationRequested();
            return (version.Version, ParseStored(catalog, catalog.SchemaOf(version)));
        }
    }

    /// <summary>Returns a Protobuf schema as a <c>FileDescriptorProto</c> in base64, and any other as its text.</summary>
    internal async Task<string> Serialize(SchemaCatalog catalog, SchemaEntry schema, CancellationToken cancellation) =>
        schema.Schema.Definition.Format == SchemaFormat.Protobuf
            ? await Run(cancellation, () => ParseStored(catalog, schema).Serialized)
            : schema.Schema.Definition.Text;

    private static RegistryException Invalid(string message) => new(new BrokerError(ErrorCode.InvalidSchema, message));

    /// <summary>The references must be the same, unless an Avro schema has none: it may have their types written out.</summary>
    private static bool MayBeFormOf(SchemaBody schema, SchemaEntry stored)
    {
        (SchemaFormat format, _, IReadOnlyList<SubjectReference> references) = stored.Schema.Definition;
        HashSet<SubjectReference> given = [.. schema.References.Select(r => new SubjectReference(r.Name, r.Subject, r.Version))];
        return (int)format == schema.Format && (given.SetEquals(references) || (format == SchemaFormat.Avro && given.Count == 0));
    }

    private static void CheckSize(string text, int bytesMax)
    {
        int bytes = Encoding.UTF8.GetByteCount(text);
        if (bytes > bytesMax)
        {
            throw new RegistryException(SchemaErrors.TooLarge(
                $"the schema has {bytes} bytes, at most {RegistryLimits.TextBytesMax} are stored; split it with references"));
        }
    }

    private static (SubjectReference Reference, int Id)[] Resolve(
        SchemaCatalog catalog, IReadOnlyList<SubjectReference> references, bool includeDeleted)
    {
        List<(SubjectReference Reference, int Id)> resolved = [];
        foreach (SubjectReference reference in references)
        {
            Result<SchemaVersion> target = catalog.Subject(reference.Subject).Find(reference.Version, includeDeleted);
            string? problem = SchemaErrors.CheckName("name", reference.Name)?.Message
                ?? (resolved.Exists(other => other.Reference.Name == reference.Name) ? "the name is given twice" : null)
                ?? (target.IsOk ? null : $"{target.Error.Message}; register it first");
            resolved.Add(problem is null
                ? (reference with { Version = target.Value.Version }, target.Value.Id)
                : throw Invalid($"reference {ShownValue.Of(reference.Name)}: {problem}"));
        }

        IReadOnlyList<ReferencedSchema> all = catalog.DependenciesOf(resolved);
        long chars = all.Sum(dependency => (long)dependency.Schema.Definition.Text.Length);
        return all.Count <= RegistryLimits.DependenciesMax && chars <= RegistryLimits.DependencyCharsMax
            ? [.. resolved]
            : throw new RegistryException(SchemaErrors.TooLarge(
                $"the references lead to {all.Count} schemas of {chars} characters, at most {RegistryLimits.DependenciesMax} of "
                    + $"{RegistryLimits.DependencyCharsMax} are allowed"));
    }

    private static SchemaBody BodyOf(SchemaFormat format, ParsedSchema parsed, (SubjectReference Reference, int Id)[] references)
    {
        // The references are part of the schema, but their order is not (G2). Names have no control characters.
        string tail = string.Concat(references.OrderBy(r => r.Reference.Name, StringComparer.Ordinal)
            .Select(r => $"\n{r.Reference.Name}\n{r.Reference.Subject}\n{r.Reference.Version}\n{r.Id}"));
        ByteString KeyOf(bool normalize) =>
            ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(parsed.EqualityKey(normalize) + tail)));
        Guid guid = SchemaGuid.Of(parsed.Text, references.Select(r => (r.Reference.Name, r.Reference.Subject, r.Reference.Version)));
        return new SchemaBody
        {
            Format = (int)format,
            Text = parsed.Text,
            Guid = ByteString.CopyFrom(guid.ToByteArray(bigEndian: true)),
            Key = KeyOf(normalize: false),
            NormalizedKey = KeyOf(normalize: true),
            References =
            {
                references.Select(r => new SchemaBody.Types.Reference
                {
                    Name = r.Reference.Name, Subject = r.Reference.Subject, Version = r.Reference.Version, Id = r.Id,
                }),
            },
        };
    }

    private async Task<T> Run<T>(CancellationToken cancellation, Func<T> work)
    {
        await _threads.WaitAsync(cancellation);
        try
        {
            return work();
        }
        catch (InvalidSchemaException e)
        {
            throw Invalid(e.Message);
        }
        finally
        {
            _threads.Release();
        }
    }

    private string LookupKeyOf(SchemaCatalog catalog, SchemaEntry entry, CancellationToken cancellation)
    {
        if (_lookupKeys.TryGetValue(entry.Schema.Id, out string? known))
        {
            return known;
        }

        cancellation.ThrowIfCancellationRequested();
        if (_lookupKeys.Count >= CachedKeysMax)
        {
            _lookupKeys.Clear();
        }

        return _lookupKeys[entry.Schema.Id] = ParseStored(catalog, entry).LookupKey();
    }

    private ParsedSchema ParseStored(SchemaCatalog catalog, SchemaEntry entry) =>
        Cached(entry, () => ParseDependencies(catalog, catalog.Resolve(entry).Dependencies));

    /// <summary>Each dependency comes after those that it refers to, so one pass without recursion parses all.</summary>
    private Dictionary<int, ParsedSchema> ParseDependencies(SchemaCatalog catalog, IReadOnlyList<ReferencedSchema> dependencies)
    {
        Dictionary<int, ParsedSchema> parsed = [];
        foreach (int id in dependencies.Select(dependency => dependency.Schema.Id).Distinct())
        {
            parsed[id] = Cached(catalog.Find(id)!, () => parsed);
        }

        return parsed;
    }

    private ParsedSchema Cached(SchemaEntry entry, Func<Dictionary<int, ParsedSchema>> dependencies)
    {
        (int id, _, SchemaDefinition schema) = entry.Schema;
        lock (_cache)
        {
            if (_cache.TryGetValue(id, out ParsedSchema? known))
            {
                return known;
            }
        }

        ParsedSchema parsed = Parse(schema, schema.References.Zip(entry.ReferenceIds), dependencies());
        lock (_cache)
        {
            _cachedChars += schema.Text.Length;
            if (_cachedChars > CachedCharsMax || _cache.Count >= CachedSchemasMax)
            {
                _cache.Clear();
                _cachedChars = schema.Text.Length;
            }

            return _cache[id] = parsed;
        }
    }

    private static ParsedSchema Parse(
        SchemaDefinition schema, IEnumerable<(SubjectReference Reference, int Id)> references, Dictionary<int, ParsedSchema> byId)
    {
        Dictionary<SubjectReference, int> ids = references.ToDictionary();
        return ParsedSchema.Parse(schema, reference => byId[ids[reference]]);
    }
}
