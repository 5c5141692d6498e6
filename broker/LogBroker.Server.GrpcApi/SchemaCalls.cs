using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Registry;
using LogBroker.Server.Security;
using static LogBroker.Protocol.SchemaMessages;

namespace LogBroker.Server.GrpcApi;

/// <summary>Translates between the messages of logbroker.v1.Schemas and the registry, which checks the permissions. Thread-safe.</summary>
internal sealed class SchemaCalls(ISchemas schemas)
{
    private const int SubjectsPerPage = 1_000;

    private readonly SchemaParser _parser = new();

    /// <summary>Returns the response to any request of the service.</summary>
    public async Task<Result<object>> Serve(object request, Caller caller, CancellationToken cancellation)
    {
        var reader = new RegistryReader(schemas, _parser, new RegistryCaller(caller), cancellation);
        var writer = new RegistryWriter(schemas, _parser, new RegistryCaller(caller), cancellation);
        try
        {
            object response = request switch
            {
                GetSchemaRequest r => await GetSchema(reader, r),
                ListSubjectsRequest r => await ListSubjects(reader, r),
                ListSchemaVersionsRequest r => new ListSchemaVersionsResponse
                {
                    Versions = { (await reader.ListVersions(r.Subject, r.IncludeDeleted)).Select(ToMessage) },
                },
                GetSchemaVersionRequest r =>
                    ResponseOf(await reader.GetVersion(r.Subject, r.HasVersion ? r.Version : SchemaVersion.Latest, r.IncludeDeleted)),
                RegisterSchemaRequest r => ResponseOf(await writer.Register(r.Subject, DefinitionOf(r.Schema), r.Normalize)),
                ImportSchemaRequest r =>
                    ResponseOf(await writer.Import(VersionOf(r.Version ?? new()), DefinitionOf(r.Schema), NullIfEmpty(r.Guid))),
                FindSchemaRequest r => new FindSchemaResponse
                {
                    Version = ToMessage(
                        (await reader.FindVersion(r.Subject, DefinitionOf(r.Schema), r.Normalize, r.IncludeDeleted)).Version),
                },
                CheckSchemaRequest r => await Check(reader, r),
                DeleteSchemasRequest r => new DeleteSchemasResponse
                {
                    Versions = { await writer.Delete(r.Subject, r.HasVersion ? r.Version : null, r.Permanent) },
                },
                GetSubjectConfigRequest r => ResponseOf(await reader.GetSettings(NullIfEmpty(r.Subject))),
                _ => await Configure(writer, (UpdateSubjectConfigRequest)request),
            };
            return response;
        }
        catch (RegistryException e)
        {
            return e.Error;
        }
    }

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    private static int InRange(string field, int value, int max) =>
        RequestErrors.OutOfRange(field, value, 0, max) is { } error ? throw new RegistryException(error) : value;

    private static SchemaCompatibility LevelOf(SubjectConfig.Types.Compatibility level) =>
        (SchemaCompatibility)InRange("compatibility", (int)level, RegistryNames.Levels.Count);

    private static RegisterSchemaResponse ResponseOf((SchemaVersion Version, bool IsNew) stored) =>
        new() { Version = ToMessage(stored.Version), Created = stored.IsNew };

    private static GetSchemaVersionResponse ResponseOf(FoundVersion found) => new()
    {
        Version = ToMessage(found.Version),
        Schema = ToMessage(found.Schema.Schema),
        Dependencies = { found.Catalog.Resolve(found.Schema).Dependencies.Select(ToMessage) },
    };

    private static GetSubjectConfigResponse ResponseOf(SubjectSettings settings) => new()
    {
        Effective = ConfigOf(settings.Compatibility, settings.Mode),
        Own = ConfigOf(settings.OwnCompatibility ?? 0, settings.OwnMode ?? 0),
    };

    private static SubjectConfig ConfigOf(SchemaCompatibility level, SchemaMode mode) =>
        new() { Compatibility = (SubjectConfig.Types.Compatibility)level, Mode = (SubjectConfig.Types.Mode)mode };

    private static async Task<ListSubjectsResponse> ListSubjects(RegistryReader reader, ListSubjectsRequest request)
    {
        var (catalog, subjects) = await reader.ListSubjects(request.Prefix, request.IncludeDeleted);
        SubjectInfo[] page = [.. subjects.SkipWhile(s => string.CompareOrdinal(s.Name, request.After) <= 0).Take(SubjectsPerPage + 1)];
        return new ListSubjectsResponse
        {
            HasMore = page.Length > SubjectsPerPage,
            Subjects =
            {
                from subject in page.Take(SubjectsPerPage)
                let latest = subject.Visible(includeDeleted: false).LastOrDefault() ?? subject.Versions[^1]
                select new ListSubjectsResponse.Types.Subject
                {
                    Latest = ToMessage(latest),
                    Format = (SchemaText.Types.Format)catalog.SchemaOf(latest).Schema.Definition.Format,
                    Versions = subject.Visible(includeDeleted: false).Count(),
                    Compatibility = (SubjectConfig.Types.Compatibility)catalog.SettingsOf(subject.Name).Compatibility,
                },
            },
        };
    }

    private static async Task<CheckSchemaResponse> Check(RegistryReader reader, CheckSchemaRequest request)
    {
        SchemaCompatibility? level = request.Compatibility == 0 ? null : LevelOf(request.Compatibility);
        int? version = request.HasVersion ? request.Version : null;
        return new CheckSchemaResponse { Problems = { await reader.Check(request.Subject, DefinitionOf(request.Schema), version, level) } };
    }

    private static async Task<UpdateSubjectConfigResponse> Configure(RegistryWriter writer, UpdateSubjectConfigRequest request)
    {
        await writer.Configure(
            NullIfEmpty(request.Subject),
            request.HasCompatibility ? LevelOf(request.Compatibility) : null,
            request.HasMode ? (SchemaMode)InRange("mode", (int)request.Mode, RegistryNames.Modes.Count) : null,
            request.Force);
        return new UpdateSubjectConfigResponse();
    }

    private static async Task<GetSchemaResponse> GetSchema(RegistryReader reader, GetSchemaRequest request)
    {
        var (catalog, schema) = request.HasId
            ? await reader.GetSchema(request.Id, default)
            : await reader.GetSchema(id: null, RegistryWriter.ParseGuid(request.Guid));
        return new() { Schema = ToMessage(schema.Schema), Dependencies = { catalog.Resolve(schema).Dependencies.Select(ToMessage) } };
    }
}
