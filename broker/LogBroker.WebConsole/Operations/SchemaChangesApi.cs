using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary><c>schema check</c>, <c>register</c> and <c>config --compatibility</c>.</summary>
internal static class SchemaChangesApi
{
    /// <summary>Above the registry's own limit, also with JSON's escapes, so that the registry names that limit.</summary>
    private const int RequestBytesMax = 4 * 1024 * 1024;

    /// <summary>Checks a schema as a registration would, or at another level. Changes nothing.</summary>
    public static async Task<object> CheckAsync(ApiCall call)
    {
        string subject = call.Required("subject");
        SchemaDefinition schema = await ReadSchemaAsync(call);
        SchemaCompatibility? level = LevelOf(call);
        SchemasAdmin schemas = call.Client.Schemas;
        IReadOnlyList<string> problems = await schemas.CheckAsync(subject, schema, version: null, level, call.Cancellation);
        SubjectSettings settings = await schemas.GetSettingsAsync(subject, call.Cancellation);
        IReadOnlyList<SubjectSummary> similar = await schemas.ListSubjectsAsync(subject, cancellationToken: call.Cancellation);
        return new
        {
            Problems = problems,
            Level = RegistryNames.Of(level ?? settings.Compatibility),
            Mode = RegistryNames.Of(settings.Mode),
            Latest = similar.FirstOrDefault(one => one.Name == subject)?.Latest.Version,
            Existing = (await schemas.FindAsync(subject, schema, cancellationToken: call.Cancellation))?.Version,
        };
    }

    public static async Task<object> RegisterAsync(ApiCall call) =>
        await call.Client.Schemas.RegisterAsync(call.Required("subject"), await ReadSchemaAsync(call), normalize: false, call.Cancellation);

    /// <summary>A subject's own level, and the one that it inherits without that.</summary>
    public static async Task<object> LevelsAsync(ApiCall call)
    {
        SubjectSettings subject = await call.Client.Schemas.GetSettingsAsync(call.Required("subject"), call.Cancellation);
        SubjectSettings registry = await call.Client.Schemas.GetSettingsAsync(subject: null, call.Cancellation);
        return new
        {
            Own = subject.OwnCompatibility is { } own ? RegistryNames.Of(own) : null,
            Inherited = RegistryNames.Of(registry.Compatibility),
        };
    }

    /// <summary>Without a level, the subject inherits the registry's.</summary>
    public static async Task<object> SetLevelAsync(ApiCall call)
    {
        await call.Client.Schemas.SetCompatibilityAsync(call.Required("subject"), LevelOf(call), call.Cancellation);
        return new { };
    }

    private static SchemaCompatibility? LevelOf(ApiCall call) => call.Text("level") is { } name
        ? RegistryNames.FindLevel(name) ?? throw Unknown("level", name, RegistryNames.Levels)
        : null;

    private static async Task<SchemaDefinition> ReadSchemaAsync(ApiCall call)
    {
        NewSchema schema = await call.Exchange.ReadAsync<NewSchema>(RequestBytesMax);
        SchemaFormat format = RegistryNames.FindFormat(schema.Type) ?? throw Unknown("type", schema.Type, RegistryNames.Formats);
        return new SchemaDefinition(format, schema.Text, schema.References);
    }

    private static ArgumentException Unknown(string what, string name, IEnumerable<string> known) =>
        new($"{what} is {ShownValue.Of(name)}; it must be one of {string.Join(", ", known)}");

    private sealed record NewSchema(string Type, string Text, SubjectReference[] References);
}
