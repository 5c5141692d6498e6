using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The result of a registration or an import.</summary>
/// <param name="Version">The version that has the schema.</param>
/// <param name="IsNew">False if the registry had it already, and nothing was written.</param>
public sealed record SchemaRegistration(SchemaVersion Version, bool IsNew);

/// <summary>A version of a subject with its schema.</summary>
public sealed record SchemaVersionDescription(SchemaVersion Version, ResolvedSchema Resolved);

/// <summary>
/// Reads and changes the broker's schema registry over gRPC, whether or not the REST API is on. Nothing is cached. Every call throws
/// <see cref="LogBrokerException"/> if it is rejected. Thread-safe.
/// </summary>
public sealed class SchemasAdmin
{
    private static readonly CallRules Query = CallRules.SlowQuery(null);

    private static readonly CallRules Change = Query with { IsChange = true, IsRead = false };

    // A retry would report that there was nothing to delete, or delete a second "latest" version.
    private static readonly CallRules Deletion = Change with { IsRepeatable = false };

    private readonly BrokerCalls _calls;

    internal SchemasAdmin(BrokerCalls calls) => _calls = calls;

    /// <summary>Returns the schema of an id, to those who may describe one of its subjects. It never changes.</summary>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.UnknownSchema"/> if there is none.</exception>
    public Task<ResolvedSchema> GetAsync(int id, CancellationToken cancellationToken = default) =>
        GetAsync(new GetSchemaRequest { Id = id }, cancellationToken);

    /// <summary>Returns the schema of a guid, to those who may describe one of its subjects. It never changes.</summary>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.UnknownSchema"/> if there is none.</exception>
    public Task<ResolvedSchema> GetByGuidAsync(Guid schemaGuid, CancellationToken cancellationToken = default) =>
        GetAsync(new GetSchemaRequest { Guid = schemaGuid.ToString() }, cancellationToken);

    /// <summary>Lists the subjects that the caller may describe, ordered by name.</summary>
    public async Task<IReadOnlyList<SubjectSummary>> ListSubjectsAsync(
        string prefix = "", bool includeDeleted = false, CancellationToken cancellationToken = default)
    {
        var subjects = new List<SubjectSummary>();
        ListSubjectsResponse page;
        do
        {
            string after = subjects is [.., var last] ? last.Name : "";
            var request = new ListSubjectsRequest { Prefix = prefix, IncludeDeleted = includeDeleted, After = after };
            page = await CallAsync(SchemaMethods.ListSubjects, request, Query, cancellationToken).ConfigureAwait(false);
            subjects.AddRange(page.Subjects.Select(static s => new SubjectSummary(
                SchemaMessages.VersionOf(s.Latest), (SchemaFormat)s.Format, s.Versions, (SchemaCompatibility)s.Compatibility)));
        }
        while (page.HasMore);
        return subjects;
    }

    /// <summary>Lists a subject's versions, oldest first.</summary>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.UnknownSubject"/> if there are none.</exception>
    public async Task<IReadOnlyList<SchemaVersion>> ListVersionsAsync(
        string subject, bool includeDeleted = false, CancellationToken cancellationToken = default)
    {
        var request = new ListSchemaVersionsRequest { Subject = subject, IncludeDeleted = includeDeleted };
        var response = await CallAsync(SchemaMethods.ListSchemaVersions, request, Query, cancellationToken).ConfigureAwait(false);
        return [.. response.Versions.Select(SchemaMessages.VersionOf)];
    }

    /// <summary>Returns a version of a subject with its schema.</summary>
    /// <exception cref="LogBrokerException">
    /// With <see cref="ErrorCode.UnknownSubject"/> or <see cref="ErrorCode.UnknownSchemaVersion"/>.
    /// </exception>
    public async Task<SchemaVersionDescription> GetVersionAsync(
        string subject, int version = SchemaVersion.Latest, bool includeDeleted = false, CancellationToken cancellationToken = default)
    {
        var request = new GetSchemaVersionRequest { Subject = subject, Version = version, IncludeDeleted = includeDeleted };
        var response = await CallAsync(SchemaMethods.GetSchemaVersion, request, Query, cancellationToken).ConfigureAwait(false);
        return new(SchemaMessages.VersionOf(response.Version), SchemaMessages.SchemaOf(response.Schema, response.Dependencies));
    }

    /// <summary>Adds a version to a subject, or returns the version that has this schema already.</summary>
    /// <param name="subject">The subject; for the values of topic T usually T-value.</param>
    /// <param name="schema">The schema.</param>
    /// <param name="normalize">Ignores the order of a JSON Schema's keys.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="LogBrokerException">
    /// With <see cref="ErrorCode.InvalidSchema"/> or <see cref="ErrorCode.IncompatibleSchema"/>.
    /// </exception>
    public async Task<SchemaRegistration> RegisterAsync(
        string subject, SchemaDefinition schema, bool normalize = false, CancellationToken cancellationToken = default)
    {
        var request = new RegisterSchemaRequest { Subject = subject, Schema = MessageOf(schema), Normalize = normalize };
        var response = await CallAsync(SchemaMethods.RegisterSchema, request, Change, cancellationToken).ConfigureAwait(false);
        return new(SchemaMessages.VersionOf(response.Version), response.Created);
    }

    /// <summary>
    /// Stores a version of another registry with its id, number and deletion, without a compatibility check. Safe to repeat. It works in
    /// every mode but <see cref="SchemaMode.ReadOnly"/>. Import the schema's references first.
    /// </summary>
    /// <param name="version">The version. The number 0 takes the next one.</param>
    /// <param name="schema">Its schema.</param>
    /// <param name="schemaGuid">The guid that the other registry gave it; null to compute it.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.SchemaConflict"/> if a number has another schema.</exception>
    public async Task<SchemaRegistration> ImportAsync(
        SchemaVersion version, SchemaDefinition schema, Guid? schemaGuid = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(version);
        var request = new ImportSchemaRequest
        {
            Version = SchemaMessages.ToMessage(version),
            Schema = MessageOf(schema),
            Guid = schemaGuid?.ToString() ?? "",
        };
        var response = await CallAsync(SchemaMethods.ImportSchema, request, Change, cancellationToken).ConfigureAwait(false);
        return new(SchemaMessages.VersionOf(response.Version), response.Created);
    }

    /// <summary>Returns the version of a subject that has this schema; null if there is none, or no such subject.</summary>
    public async Task<SchemaVersion?> FindAsync(
        string subject,
        SchemaDefinition schema,
        bool normalize = false,
        bool includeDeleted = false,
        CancellationToken cancellationToken = default)
    {
        var request =
            new FindSchemaRequest { Subject = subject, Schema = MessageOf(schema), Normalize = normalize, IncludeDeleted = includeDeleted };
        try
        {
            var response = await CallAsync(SchemaMethods.FindSchema, request, Query, cancellationToken).ConfigureAwait(false);
            return SchemaMessages.VersionOf(response.Version);
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.UnknownSubject or ErrorCode.UnknownSchema)
        {
            return null;
        }
    }

    /// <summary>Returns the reasons why a schema is incompatible; none if it is compatible. Changes nothing.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="schema">The new schema.</param>
    /// <param name="version">Checks against this version only. Null checks as <see cref="RegisterAsync"/> would.</param>
    /// <param name="level">Null for the subject's level.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<string>> CheckAsync(
        string subject,
        SchemaDefinition schema,
        int? version = null,
        SchemaCompatibility? level = null,
        CancellationToken cancellationToken = default)
    {
        var request = new CheckSchemaRequest { Subject = subject, Schema = MessageOf(schema), Compatibility = MessageOf(level) };
        if (version is { } number)
        {
            request.Version = number;
        }

        return (await CallAsync(SchemaMethods.CheckSchema, request, Query, cancellationToken).ConfigureAwait(false)).Problems;
    }

    /// <summary>Deletes one version of a subject, or all, and returns their numbers.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="version">Null for all versions.</param>
    /// <param name="permanent">Removes versions that are soft-deleted already. Their records may then no longer be decodable.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<int>> DeleteAsync(
        string subject, int? version = null, bool permanent = false, CancellationToken cancellationToken = default)
    {
        var request = new DeleteSchemasRequest { Subject = subject, Permanent = permanent };
        if (version is { } number)
        {
            request.Version = number;
        }

        return (await CallAsync(SchemaMethods.DeleteSchemas, request, Deletion, cancellationToken).ConfigureAwait(false)).Versions;
    }

    /// <summary>Returns the compatibility level and mode of a subject, or of the registry if the subject is null.</summary>
    public async Task<SubjectSettings> GetSettingsAsync(string? subject = null, CancellationToken cancellationToken = default)
    {
        var request = new GetSubjectConfigRequest { Subject = ScopeOf(subject) };
        var response = await CallAsync(SchemaMethods.GetSubjectConfig, request, Query, cancellationToken).ConfigureAwait(false);
        return new SubjectSettings(
            (SchemaCompatibility)response.Effective.Compatibility,
            (SchemaMode)response.Effective.Mode,
            response.Own.Compatibility == 0 ? null : (SchemaCompatibility)response.Own.Compatibility,
            response.Own.Mode == 0 ? null : (SchemaMode)response.Own.Mode);
    }

    /// <summary>Sets the compatibility level of a subject, or of the registry if the subject is null. A null level resets it.</summary>
    public Task SetCompatibilityAsync(string? subject, SchemaCompatibility? level, CancellationToken cancellationToken = default) =>
        CallAsync(
            SchemaMethods.UpdateSubjectConfig,
            new() { Subject = ScopeOf(subject), Compatibility = MessageOf(level) },
            Change,
            cancellationToken);

    /// <summary>Sets the mode of a subject, or of the registry if the subject is null. A null mode resets it.</summary>
    /// <param name="subject">The subject, or null.</param>
    /// <param name="mode">The mode, or null.</param>
    /// <param name="force">Allows <see cref="SchemaMode.Import"/> although there are versions.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task SetModeAsync(string? subject, SchemaMode? mode, bool force = false, CancellationToken cancellationToken = default) =>
        CallAsync(
            SchemaMethods.UpdateSubjectConfig,
            new() { Subject = ScopeOf(subject), Mode = (SubjectConfig.Types.Mode)(mode ?? 0), Force = force },
            Change,
            cancellationToken);

    // On the wire an empty subject is the whole registry. A caller whose variable was accidentally empty does not want that.
    private static string ScopeOf(string? subject) => subject is ""
        ? throw new ArgumentException("the subject is empty; give one, or null for the whole registry", nameof(subject))
        : subject ?? "";

    private static SubjectConfig.Types.Compatibility MessageOf(SchemaCompatibility? level) =>
        (SubjectConfig.Types.Compatibility)(level ?? 0);

    private static SchemaText MessageOf(SchemaDefinition schema)
    {
        ArgumentNullException.ThrowIfNull(schema);
        return SchemaMessages.ToMessage(schema);
    }

    private async Task<ResolvedSchema> GetAsync(GetSchemaRequest request, CancellationToken cancellation)
    {
        GetSchemaResponse response = await CallAsync(SchemaMethods.GetSchema, request, Query, cancellation).ConfigureAwait(false);
        return SchemaMessages.SchemaOf(response.Schema, response.Dependencies);
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, CallRules rules, CancellationToken cancellation) =>
        (await _calls.CallAsync(method, request, rules, cancellation).ConfigureAwait(false)).Response;
}
