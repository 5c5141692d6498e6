namespace LogBroker.Registry;

/// <summary>The routes below /schemas.</summary>
internal static class SchemaRoutes
{
    public static async Task<object> List(RestCall call)
    {
        bool includeDeleted = call.IncludesDeleted;
        int count = call.Flag("latestOnly") ? 1 : int.MaxValue;
        var (catalog, subjects) = await call.Reader.ListSubjects(call.SubjectPrefix, includeDeleted);
        return call.Page(subjects.SelectMany(subject => subject.Visible(includeDeleted).TakeLast(count)))
            .Select(version => SchemaResponse.Of(catalog.SchemaOf(version).Schema, version));
    }

    public static Task<object> Types(RestCall _) => Task.FromResult<object>(RegistryNames.Formats);

    public static async Task<object> ById(RestCall call) => await Describe(call, call.Id, default);

    public static async Task<object> ByGuid(RestCall call) => Guid.TryParse(call.Values[0], out Guid guid)
        ? await Describe(call, id: null, guid)
        : throw new RegistryException(SchemaErrors.UnknownSchema(ShownValue.Of(call.Values[0])));

    public static async Task<object> Text(RestCall call) => new BareText((await Describe(call, call.Id, default)).Schema);

    public static async Task<object> Versions(RestCall call) =>
        call.Page(await call.Reader.ListVersionsOf(call.Id, call.IncludesDeleted)).Select(v => new { v.Subject, v.Version });

    public static async Task<object> Subjects(RestCall call) =>
        call.Page((await call.Reader.ListVersionsOf(call.Id, call.IncludesDeleted)).Select(v => v.Subject).Distinct());

    private static async Task<SchemaResponse> Describe(RestCall call, int? id, Guid guid)
    {
        var (catalog, schema) = await call.Reader.GetSchema(id, guid);
        return SchemaResponse.Of(schema.Schema, version: null, await call.TextOf(catalog, schema));
    }
}
