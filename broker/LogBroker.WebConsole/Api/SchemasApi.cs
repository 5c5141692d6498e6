using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The subjects of the schema registry, and their versions.</summary>
internal static class SchemasApi
{
    public static async Task<object> ListAsync(ApiCall call) =>
        (await call.Client.Schemas.ListSubjectsAsync(cancellationToken: call.Cancellation)).Select(subject => new
        {
            subject.Name,
            Type = RegistryNames.Of(subject.Format),
            subject.Versions,
            subject.Latest.Id,
            Compatibility = RegistryNames.Of(subject.Compatibility),
        });

    /// <summary>A subject with one version, by default the latest, and the version to compare it with, if one is requested.</summary>
    public static async Task<object> DescribeAsync(ApiCall call)
    {
        string subject = call.Required("subject");
        IReadOnlyList<SchemaVersion> versions =
            await call.Client.Schemas.ListVersionsAsync(subject, includeDeleted: true, call.Cancellation);
        SubjectSettings settings = await call.Client.Schemas.GetSettingsAsync(subject, call.Cancellation);
        long shown = call.Number("version", int.MaxValue) ?? versions.LastOrDefault(version => !version.IsDeleted, versions[^1]).Version;
        return new
        {
            Versions = versions,
            Compatibility = RegistryNames.Of(settings.Compatibility),
            Mode = RegistryNames.Of(settings.Mode),
            Shown = await VersionAsync(call, subject, shown),
            Compared = call.Number("compare", int.MaxValue) is { } other ? await VersionAsync(call, subject, other) : null,
        };
    }

    private static async Task<object> VersionAsync(ApiCall call, string subject, long number)
    {
        (SchemaVersion version, (StoredSchema schema, _)) =
            await call.Client.Schemas.GetVersionAsync(subject, (int)number, includeDeleted: true, call.Cancellation);
        return new
        {
            version.Version,
            version.Id,
            version.IsDeleted,
            Type = RegistryNames.Of(schema.Definition.Format),
            Text = SchemaLayout.Indented(schema.Definition),
            schema.Definition.References,
        };
    }
}
