namespace LogBroker.Registry;

/// <summary>The routes below /subjects and /compatibility.</summary>
internal static class SubjectRoutes
{
    public static async Task<object> List(RestCall call)
    {
        bool deletedOnly = call.Flag("deletedOnly");
        var (_, subjects) = await call.Reader.ListSubjects(call.SubjectPrefix, call.IncludesDeleted || deletedOnly);
        return call.Page(subjects.Where(subject => !deletedOnly || !subject.Visible(false).Any())).Select(subject => subject.Name);
    }

    public static async Task<object> Versions(RestCall call)
    {
        bool deletedOnly = call.Flag("deletedOnly");
        SchemaVersion[] versions = await call.Reader.ListVersions(call.Subject, call.IncludesDeleted || deletedOnly);
        return call.Page(versions.Where(version => !deletedOnly || version.IsDeleted)).Select(version => version.Version);
    }

    public static async Task<object> Version(RestCall call) => await Describe(call, await Get(call));

    public static async Task<object> Text(RestCall call) => new BareText((await Describe(call, await Get(call))).Schema);

    public static async Task<object> ReferencedBy(RestCall call) =>
        call.Page(call.Reader.ReferrersOf(await call.Reader.GetVersion(call.Subject, call.Version, call.Version > 0)));

    public static async Task<object> Find(RestCall call)
    {
        SchemaDefinition schema = (await call.ReadBody<SchemaRequest>()).ToDefinition();
        return await Describe(call, await call.Reader.FindVersion(call.Subject, schema, call.Flag("normalize"), call.IncludesDeleted));
    }

    public static async Task<object> Register(RestCall call)
    {
        SchemaRequest request = await call.ReadBody<SchemaRequest>();
        SchemaVersion version = request.Id > 0
            ? await Import(call, request, request.Id.Value)
            : (await call.Writer.Register(call.Subject, request.ToDefinition(), call.Flag("normalize"))).Version;
        var (catalog, stored) = await call.Reader.GetSchema(version.Id, default);
        return SchemaResponse.Of(stored.Schema, version, await call.TextOf(catalog, stored));
    }

    public static async Task<object> DeleteSubject(RestCall call) =>
        await call.Writer.Delete(call.Subject, version: null, call.Flag("permanent"));

    public static async Task<object> DeleteVersion(RestCall call) =>
        (await call.Writer.Delete(call.Subject, call.Version, call.Flag("permanent")))[0];

    public static async Task<object> Check(RestCall call)
    {
        SchemaDefinition schema = (await call.ReadBody<SchemaRequest>()).ToDefinition();
        var problems = await call.Reader.Check(call.Subject, schema, call.Values.Length > 1 ? call.Version : null, level: null);
        return new { is_compatible = problems.Count == 0, messages = call.Flag("verbose") ? problems : null };
    }

    /// <summary>A request may choose its id only in the mode IMPORT.</summary>
    private static async Task<SchemaVersion> Import(RestCall call, SchemaRequest request, int id)
    {
        SchemaMode mode = (await call.Reader.GetSettings(call.Subject)).Mode;
        RegistryException.ThrowIf(mode == SchemaMode.Import ? null : SchemaErrors.WrongMode(call.Subject, mode, SchemaMode.Import));
        var version = new SchemaVersion(call.Subject, Math.Max(request.Version ?? 0, 0), id);
        return (await call.Writer.Import(version, request.ToDefinition(), request.Guid)).Version;
    }

    private static Task<FoundVersion> Get(RestCall call) => call.Reader.GetVersion(call.Subject, call.Version, call.IncludesDeleted);

    private static async Task<SchemaResponse> Describe(RestCall call, FoundVersion found) =>
        SchemaResponse.Of(found.Schema.Schema, found.Version, await call.TextOf(found.Catalog, found.Schema));
}
