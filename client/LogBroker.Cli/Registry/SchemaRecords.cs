using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Subjects, versions and schemas as the <c>schema</c> commands print them.</summary>
internal static class SchemaRecords
{
    public static OutputRecord Of(SubjectSummary subject) => new()
    {
        { "subject", subject.Name },
        { "type", RegistryNames.Of(subject.Format) },
        { "versions", subject.Versions },
        { "latest", subject.Latest.Version },
        { "id", subject.Latest.Id },
        { "compatibility", RegistryNames.Of(subject.Compatibility) },
    };

    public static OutputRecord Of(SchemaVersion version) => new()
    {
        { "subject", version.Subject }, { "version", version.Version }, { "id", version.Id }, { "deleted", version.IsDeleted },
    };

    public static OutputRecord Of(StoredSchema schema, SchemaVersion? version)
    {
        OutputRecord record = version is null ? new OutputRecord { { "id", schema.Id } } : Of(version);
        record.Add("guid", schema.Guid.ToString());
        record.Add("type", RegistryNames.Of(schema.Definition.Format));
        record.Add("schema", schema.Definition.Text);
        record.Add("references", schema.Definition.References
            .Select(r => new OutputRecord { { "name", r.Name }, { "subject", r.Subject }, { "version", r.Version } }).ToArray());
        return record;
    }

    public static OutputRecord Of(SubjectSettings settings)
    {
        string level = RegistryNames.Of(settings.Compatibility);
        string mode = RegistryNames.Of(settings.Mode);
        return new OutputRecord
        {
            { "compatibility", level, settings.OwnCompatibility is null ? level + " (default)" : null },
            { "mode", mode, settings.OwnMode is null ? mode + " (default)" : null },
        };
    }
}
