using System.Text.Json;

namespace LogBroker.Registry;

/// <summary>The routes below /config and /mode, for a subject or the whole registry.</summary>
internal static class SettingsRoutes
{
    public static async Task<object> GetLevel(RestCall call) =>
        LevelOf(call, await call.Reader.GetSettings(call.Scope), call.Flag("defaultToGlobal") ? null : 40408);

    public static async Task<object> SetLevel(RestCall call)
    {
        string name = await ReadSetting(call, "compatibility");
        SchemaCompatibility level = RegistryNames.FindLevel(name) ?? throw Unknown(42203, "compatibility", name, RegistryNames.Levels);
        await call.Writer.Configure(call.Scope, level, mode: null, force: false);
        return new { compatibility = RegistryNames.Of(level) };
    }

    public static async Task<object> ResetLevel(RestCall call)
    {
        object before = LevelOf(call, await call.Reader.GetSettings(call.Scope), 40401);
        await call.Writer.Configure(call.Scope, level: 0, mode: null, force: false);
        return before;
    }

    public static async Task<object> GetMode(RestCall call) =>
        ModeOf(call, await call.Reader.GetSettings(call.Scope), call.Flag("defaultToGlobal") ? null : 40409);

    public static async Task<object> SetMode(RestCall call)
    {
        string name = await ReadSetting(call, "mode");
        SchemaMode mode = RegistryNames.FindMode(name) ?? throw Unknown(42204, "mode", name, RegistryNames.Modes);
        await call.Writer.Configure(call.Scope, level: null, mode, call.Flag("force"));
        return new { mode = RegistryNames.Of(mode) };
    }

    public static async Task<object> ResetMode(RestCall call)
    {
        object before = ModeOf(call, await call.Reader.GetSettings(call.Scope), 40401);
        await call.Writer.Configure(call.Scope, level: null, mode: 0, force: false);
        return before;
    }

    private static object LevelOf(RestCall call, SubjectSettings settings, int? codeIfInherited) =>
        (call.Scope, settings.OwnCompatibility, codeIfInherited) is (not null, null, { } code)
            ? throw Inherited(code, call.Subject, "compatibility level")
            : new { compatibilityLevel = RegistryNames.Of(settings.Compatibility) };

    private static object ModeOf(RestCall call, SubjectSettings settings, int? codeIfInherited) =>
        (call.Scope, settings.OwnMode, codeIfInherited) is (not null, null, { } code)
            ? throw Inherited(code, call.Subject, "mode")
            : new { mode = RegistryNames.Of(settings.Mode) };

    /// <summary>Refuses the settings that this registry lacks, such as aliases and rules, rather than ignore them.</summary>
    private static async Task<string> ReadSetting(RestCall call, string field)
    {
        Dictionary<string, JsonElement> body = await call.ReadBody<Dictionary<string, JsonElement>>();
        if (body.FirstOrDefault(other => other.Key != field && !SchemaRequest.IsEmpty(other.Value)).Key is { } unsupported)
        {
            throw RegistryException.Invalid(42203, $"this registry does not support {ShownValue.Of(unsupported)}; send only {field}");
        }

        return body.TryGetValue(field, out JsonElement value) ? value.GetRawText().Trim('"') : "";
    }

    private static RegistryException Inherited(int code, string subject, string what) =>
        RegistryException.Invalid(code, $"{SchemaErrors.Describe(subject)} has no {what} of its own");

    private static RegistryException Unknown(int code, string field, string value, IReadOnlyList<string> names) =>
        RegistryException.Invalid(code, $"{field} {ShownValue.Of(value)} is unknown; give one of {string.Join(", ", names)}");
}
