using System.Text.Json;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Source.Registry;

/// <summary>One version in the registry that is imported.</summary>
/// <param name="Version">Its subject, number and id.</param>
/// <param name="Schema">Its schema.</param>
/// <param name="Guid">The schema's guid, if that registry has any.</param>
/// <param name="Unsupported">The name of a part that LogBroker cannot store, or null.</param>
internal sealed record SourceVersion(SchemaVersion Version, SchemaDefinition Schema, Guid? Guid, string? Unsupported)
{
    private static readonly string[] UnsupportedFields = ["ruleSet", "metadata"];

    public string Name => $"{ShownValue.Of(Version.Subject)} version {Version.Version}";

    /// <summary>Reads a version as Confluent's API returns it, which is also how the topic <c>_schemas</c> stores it.</summary>
    /// <exception cref="FormatException">A field is missing or has another type.</exception>
    public static SourceVersion Parse(JsonElement json)
    {
        string type = SourceJson.Optional(json, "schemaType") is null ? "AVRO" : SourceJson.Text(json, "schemaType");
        SubjectReference[] references = SourceJson.Optional(json, "references") is { ValueKind: JsonValueKind.Array } list
            ? [.. list.EnumerateArray().Select(r =>
                new SubjectReference(SourceJson.Text(r, "name"), SourceJson.Text(r, "subject"), SourceJson.Number(r, "version")))]
            : [];
        bool isDeleted = SourceJson.Optional(json, "deleted") is { ValueKind: JsonValueKind.True };
        SchemaFormat? format = RegistryNames.FindFormat(type);
        return new SourceVersion(
            new SchemaVersion(
                SourceJson.Text(json, "subject"), SourceJson.Number(json, "version"), SourceJson.Number(json, "id"), isDeleted),
            new SchemaDefinition(format ?? SchemaFormat.Avro, SourceJson.Text(json, "schema"), references),
            System.Guid.TryParse(SourceJson.Optional(json, "guid")?.ToString(), out Guid guid) ? guid : null,
            format is null ? $"the schemaType {ShownValue.Of(type)}"
                : Array.Find(UnsupportedFields, name => SourceJson.HasContent(SourceJson.Optional(json, name))));
    }

    /// <summary>The ways in which a record can name its schema.</summary>
    public SchemaId[] Ids() => Guid is { } guid ? [new(Version.Id), new(guid)] : [new(Version.Id)];

    public SourceVersion AsDeleted() => this with { Version = Version with { IsDeleted = true } };
}

/// <summary>The contents of the registry that is imported.</summary>
internal sealed class SourceRegistry
{
    /// <summary>The key of <see cref="Levels"/> for the level that subjects inherit.</summary>
    public const string AllSubjects = "";

    /// <summary>The versions of each subject, by number.</summary>
    public Dictionary<string, Dictionary<int, SourceVersion>> Subjects { get; } = new(StringComparer.Ordinal);

    /// <summary>The compatibility levels that are set, by subject.</summary>
    public Dictionary<string, SchemaCompatibility> Levels { get; } = new(StringComparer.Ordinal);

    /// <summary>The schemas of the subjects that the reader may not describe: the guid of each id. Only a LogBroker reports them.</summary>
    public Dictionary<int, Guid> Hidden { get; } = [];

    /// <summary>The highest id that was given or skipped; 0 if the registry does not report it.</summary>
    public int HighestId { get; set; }

    public IEnumerable<SourceVersion> Versions => Subjects.Values.SelectMany(versions => versions.Values);

    public Dictionary<int, SourceVersion> VersionsOf(string subject) =>
        Subjects.TryGetValue(subject, out Dictionary<int, SourceVersion>? versions) ? versions : Subjects[subject] = [];

    /// <summary>Sets or removes a level from a configuration as Confluent's API returns it.</summary>
    public void SetLevel(string subject, JsonElement? config)
    {
        Levels.Remove(subject);
        if (config is { } some && SourceJson.Optional(some, "compatibilityLevel")?.ToString() is { } name)
        {
            Levels[subject] = RegistryNames.FindLevel(name) ?? throw new FormatException($"the level {ShownValue.Of(name)} is unknown");
        }
    }
}
