using System.Collections.Concurrent;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Schemas;
using LogBroker.Server.Search;
using LogBroker.Storage;

namespace LogBroker.Server.Registry;

/// <summary>
/// Checks the keys or the values of one topic against one state of the registry (G22 to G24 in docs/internals/registry.md). It remembers
/// the schemas that it has met, so the check of an id allocates nothing. Thread-safe.
/// </summary>
internal sealed class SubjectCheck(TopicInfo topic, bool isKey, SchemaCatalog catalog, SchemaDecoders decoders)
{
    private readonly bool _requiresId = isKey || topic.Config.RequiresValueSchema;
    private readonly bool _checksContent = topic.Config.ValidatesContent;
    private readonly SubjectNameStrategy _strategy = isKey ? topic.Config.KeySubjectStrategy : topic.Config.ValueSubjectStrategy;
    private readonly ConcurrentDictionary<SchemaId, KnownSchema> _known = [];

    /// <summary>Neighbouring records nearly always have the same schema.</summary>
    private KnownSchema? _last;
    private bool? _checksJson;

    /// <summary>True if content may be checked against a JSON Schema.</summary>
    public bool ChecksJson => _checksJson ??= _checksContent && Subjects.SelectMany(subject => subject.Visible(includeDeleted: false))
        .Any(version => catalog.SchemaOf(version).Schema.Definition.Format == SchemaFormat.Json);

    private IEnumerable<SubjectInfo> Subjects => _strategy == SubjectNameStrategy.TopicName
        ? [catalog.Subject(TopicSubject)]
        : catalog.Subjects.Where(subject => subject.Name.StartsWith(SubjectOf(recordName: ""), StringComparison.Ordinal));

    private string Part => isKey ? "key" : "value";

    private string TopicSubject => field ??= $"{topic.Name}-{Part}";

    /// <summary>The subject, as far as a message can name it without a schema.</summary>
    private string AnySubject => _strategy switch
    {
        SubjectNameStrategy.TopicName => $"subject {TopicSubject}",
        SubjectNameStrategy.RecordName => "the subject of its record name",
        _ => $"subject {topic.Name}-RECORD_NAME",
    };

    private string WithoutId => field ??=
        $"the {Part} has no schema id, but topic {topic.Name} needs one of {AnySubject}; write it with a serializer of the schema registry"
        + PlainJsonHint;

    private string PlainJsonHint => (_requiresId, LatestJson) switch
    {
        _ when isKey || _strategy != SubjectNameStrategy.TopicName => "",
        (false, _) => ", or register a JSON Schema there for plain JSON",
        (true, not null) => ", or allow plain JSON with schema.content.validation in place of confluent.value.schema.validation",
        _ => "",
    };

    /// <summary>The version that plain JSON is checked against first; null unless the subject's latest version is a JSON Schema.</summary>
    private SchemaVersion? LatestJson => field ??=
        catalog.Subject(TopicSubject).Visible(includeDeleted: false).LastOrDefault() is { } latest
        && catalog.SchemaOf(latest).Schema.Definition.Format == SchemaFormat.Json
            ? latest
            : null;

    /// <summary>The undeleted JSON Schemas before <see cref="LatestJson"/>, newest first. Running producers may still use them.</summary>
    private SchemaDecoder[] EarlierJson => field ??=
    [
        .. catalog.Subject(TopicSubject).Visible(includeDeleted: false).Reverse().Skip(1)
            .Where(version => catalog.SchemaOf(version).Schema.Definition.Format == SchemaFormat.Json)
            .Select(version => decoders.Find(new SchemaId(version.Id))).OfType<SchemaDecoder>(),
    ];

    /// <summary>Returns why a key or value is refused, or null.</summary>
    /// <param name="bytes">The key or value.</param>
    /// <param name="header">The value of its schema header; empty if the record has none.</param>
    public string? FindFault(OptionalBytes bytes, ReadOnlySpan<byte> header)
    {
        if (bytes.IsNull)
        {
            return null;
        }

        if (!SchemaFrame.TryRead(bytes.Span, header, out SchemaFrame frame))
        {
            return FindFaultWithoutId(bytes.Span);
        }

        if (Find(frame.Id) is not { } schema)
        {
            return $"the {Part} has schema id {frame.Id}, which this registry does not have; register its schema here, under {AnySubject}";
        }

        if (_strategy == SubjectNameStrategy.TopicName)
        {
            return schema.IsInTopicSubject ? FindContentFault(schema, frame, null) : NotRegistered(schema, TopicSubject);
        }

        return FindFaultByRecordName(schema, frame);
    }

    private string? FindFaultWithoutId(ReadOnlySpan<byte> bytes)
    {
        if (_requiresId || _strategy != SubjectNameStrategy.TopicName || LatestJson is not { } latest)
        {
            return WithoutId;
        }

        if (Find(new SchemaId(latest.Id))?.Decoder?.Parse() is not { } parsed)
        {
            return NotParsed(new SchemaId(latest.Id));
        }

        return parsed.CheckWithoutId(bytes, ParseEarlierJson()) is { } mismatch
            ? DoesNotFit($"version {latest.Version} of subject {TopicSubject}", mismatch)
            : null;
    }

    private IEnumerable<ParsedSchema> ParseEarlierJson()
    {
        foreach (SchemaDecoder decoder in EarlierJson)
        {
            if (decoder.Parse() is { } parsed)
            {
                yield return parsed;
            }
        }
    }

    private string? FindFaultByRecordName(KnownSchema schema, in SchemaFrame frame)
    {
        if (schema.Decoder?.Parse() is not { } parsed)
        {
            return NotParsed(schema.Id);
        }

        if (parsed.RecordNameOf(frame) is not { } name)
        {
            return $"the {Part} has no record name in schema {schema.Id}, but confluent.{Part}.subject.name.strategy needs one; "
                + "give a JSON Schema a title, or begin Protobuf with the indexes of a message";
        }

        return schema.RecordNames.Contains(name) ? FindContentFault(schema, frame, name) : NotRegistered(schema, SubjectOf(name));
    }

    private string? FindContentFault(KnownSchema schema, in SchemaFrame frame, string? recordName)
    {
        if (!_checksContent)
        {
            return null;
        }

        if (schema.Decoder?.Parse() is not { } parsed)
        {
            return NotParsed(schema.Id);
        }

        return parsed.Check(frame) is { } mismatch ? DoesNotFit($"schema {schema.Id} of subject {SubjectOf(recordName)}", mismatch) : null;
    }

    private string SubjectOf(string? recordName) => _strategy switch
    {
        SubjectNameStrategy.TopicName => TopicSubject,
        SubjectNameStrategy.RecordName => recordName!,
        _ => $"{topic.Name}-{recordName}",
    };

    /// <summary>Unknown ids are not remembered, because a producer can send any number of them.</summary>
    private KnownSchema? Find(SchemaId id)
    {
        KnownSchema? known = _last;
        if (known is null || known.Id != id)
        {
            known = _known.GetValueOrDefault(id) ?? Load(id);
            _last = known;
        }

        return known;
    }

    private KnownSchema? Load(SchemaId id)
    {
        if ((id.Guid is { } guid ? catalog.Find(guid) : catalog.Find(id.Number)) is not { } entry)
        {
            return null;
        }

        SchemaVersion[] versions = [.. catalog.VersionsOf(entry)];
        string[] subjects = [.. versions.Where(version => !version.IsDeleted).Select(version => version.Subject)];
        string prefix = SubjectOf(recordName: "");
        HashSet<string> names = [.. subjects.Where(s => s.StartsWith(prefix, StringComparison.Ordinal)).Select(s => s[prefix.Length..])];
        return _known.GetOrAdd(id, new KnownSchema(id, decoders.Find(id), versions, subjects.Contains(TopicSubject), names));
    }

    private string NotRegistered(KnownSchema schema, string subject)
    {
        // A record name is the producer's text, and may be as long as its schema.
        string shown = _strategy == SubjectNameStrategy.TopicName ? subject : ShownValue.Of(subject);
        return schema.Versions.LastOrDefault(version => version.Subject == subject) is { } deleted
            ? $"the {Part} has schema id {schema.Id}, but version {deleted.Version} of subject {shown} was deleted; "
                + "use another version, or register the schema again"
            : $"the {Part} has schema id {schema.Id}, which is not registered under subject {shown}; "
                + "register it there, or use a version of that subject";
    }

    private string DoesNotFit(string schema, string mismatch) => SchemaMismatch.Describe(Part, schema, mismatch);

    private string NotParsed(SchemaId id) =>
        $"the {Part} needs schema {id}, which this broker cannot parse; register a new version under {AnySubject}";

    /// <summary>A schema, and where it is registered.</summary>
    /// <param name="Id">The id, as records have it.</param>
    /// <param name="Decoder">Null if the schema was deleted after the state of the registry that is checked against.</param>
    /// <param name="Versions">Its versions in all subjects, including soft-deleted ones.</param>
    /// <param name="IsInTopicSubject">True if TOPIC-key or TOPIC-value has it.</param>
    /// <param name="RecordNames">The record names whose subjects have it, for the other two strategies.</param>
    private sealed record KnownSchema(
        SchemaId Id, SchemaDecoder? Decoder, SchemaVersion[] Versions, bool IsInTopicSubject, HashSet<string> RecordNames);
}
