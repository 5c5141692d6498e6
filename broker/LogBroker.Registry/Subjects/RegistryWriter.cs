using Google.Protobuf;
using LogBroker.Protocol.Peer.V1;
using static LogBroker.Registry.RegistryException;

namespace LogBroker.Registry;

/// <summary>
/// Makes and audits one caller's changes of the registry, for gRPC and REST alike. It parses and checks on this node, and the controller
/// commits. Refusals are <see cref="RegistryException"/>s.
/// </summary>
/// <remarks>Rule numbers refer to docs/internals/registry.md.</remarks>
public sealed class RegistryWriter(ISchemas schemas, SchemaParser parser, IRegistryCaller caller, CancellationToken cancellation)
{
    /// <summary>Each repeated check means that another registration in the subject has succeeded.</summary>
    private const int ChecksMax = 100;

    /// <summary>Adds a version to a subject, or returns the one that has this schema.</summary>
    public Task<(SchemaVersion Version, bool IsNew)> Register(string subject, SchemaDefinition schema, bool normalize)
    {
        caller.Require(AccessOperation.Write, subject, schema);
        SchemaDefinition sent = SchemaParser.WithLineFeeds(schema);
        return UntilChecked(async catalog =>
        {
            var (parsed, body) = await parser.Parse(catalog, sent, allowsDeletedReferences: false, cancellation);
            if (await parser.FindVersion(catalog, subject, (parsed, body), normalize, includeDeleted: false, cancellation) is { } existing)
            {
                return (null, existing);
            }

            (SchemaCompatibility level, SchemaMode mode, _, _) = catalog.SettingsOf(subject);
            ThrowIf(mode == SchemaMode.ReadWrite ? null : SchemaErrors.WrongMode(subject, mode, SchemaMode.ReadWrite));
            if (await parser.FindFault(parsed, cancellation) is { } fault)
            {
                throw new RegistryException(new BrokerError(ErrorCode.InvalidSchema, fault));
            }

            SubjectInfo current = catalog.Subject(subject);
            if (await parser.Check(catalog, parsed, level, [.. current.Visible(false)], cancellation) is { Count: > 0 } problems)
            {
                throw new RegistryException(new BrokerError(
                    ErrorCode.IncompatibleSchema,
                    $"the schema is incompatible with {SchemaErrors.Describe(subject)}, whose level is {RegistryNames.Of(level)}: "
                        + string.Join(" | ", problems)));
            }

            var register = new RegistryCommand.Types.Register
            {
                Schema = body,
                Normalize = normalize,
                CheckedRevision = current.Revision,
                CheckedCompatibility = (int)level,
            };
            return (new RegistryCommand { Subject = subject, Register = register }, null);
        });
    }

    /// <summary>Stores a version with its numbers. It needs a permission on the cluster, because all subjects share the ids.</summary>
    public Task<(SchemaVersion Version, bool IsNew)> Import(SchemaVersion version, SchemaDefinition schema, string? schemaGuid)
    {
        caller.RequireOnCluster(AccessOperation.Alter);
        caller.Require(AccessOperation.Write, version.Subject, schema);
        ThrowIf(version.Version < 0 ? SchemaErrors.InvalidVersion($"{version.Version}") : null);
        if (version.Id < 0)
        {
            throw Invalid(42201, $"id {version.Id} is out of range: 0 to {int.MaxValue}");
        }

        Guid? guid = schemaGuid is null ? null : ParseGuid(schemaGuid);
        return UntilChecked(async catalog =>
        {
            var (_, body) = await parser.Parse(catalog, schema, allowsDeletedReferences: true, cancellation);
            if (guid is not null)
            {
                body.Guid = ByteString.CopyFrom(guid.Value.ToByteArray(bigEndian: true));
            }

            var import = new RegistryCommand.Types.Import
            {
                Schema = body,
                Id = version.Id,
                Version = version.Version,
                Deleted = version.IsDeleted,
                KeepsGuid = guid is not null,
            };
            return (new RegistryCommand { Subject = version.Subject, Import = import }, null);
        });
    }

    /// <summary>Deletes one version or, for null, all. Returns their numbers.</summary>
    public async Task<IReadOnlyList<int>> Delete(string subject, int? version, bool isPermanent)
    {
        caller.Require(AccessOperation.Delete, subject);
        var command = new RegistryCommand { Subject = subject, Delete = new() { Permanent = isPermanent } };
        if (version is { } number)
        {
            command.Delete.Version = number;
        }

        return ValueOf(await Commit(command)).Versions;
    }

    /// <summary>Changes a subject's settings or, for null, the registry's. A null setting stays as it is, and 0 resets it.</summary>
    public async Task Configure(string? subject, SchemaCompatibility? level, SchemaMode? mode, bool force)
    {
        if (subject is null)
        {
            caller.RequireOnCluster(AccessOperation.AlterConfigs);
        }
        else
        {
            caller.Require(AccessOperation.AlterConfigs, subject);
        }

        var command = new RegistryCommand { Subject = subject ?? "", Configure = new() { Force = force } };
        if (level is not null)
        {
            command.Configure.Compatibility = (int)level;
        }

        if (mode is not null)
        {
            command.Configure.Mode = (int)mode;
        }

        ThrowIf((await Commit(command)).Error);
    }

    /// <summary>Parses the guid of a request.</summary>
    public static Guid ParseGuid(string text) => Guid.TryParse(text, out Guid guid)
        ? guid
        : throw Invalid(42201, $"guid {ShownValue.Of(text)} is not valid: give 32 hexadecimal digits in groups of 8-4-4-4-12");

    private static string Describe(RegistryCommand command, RegistryOutcome? outcome)
    {
        string subject = command.Subject.Length == 0 ? "the schema registry" : $"subject {command.Subject}";
        string what = outcome is null ? subject : $"{subject}, version {string.Join(", ", outcome.Versions)}";
        return command switch
        {
            { Register: not null } => $"registered {what}{(outcome is null ? "" : $", with id {outcome.Id}")}",
            { Import: { } import } => $"imported {what}, with id {import.Id}{(import.Deleted ? ", as soft-deleted" : "")}",
            { Delete.Permanent: true } => $"permanently deleted {what}",
            { Delete: not null } => $"soft-deleted {what}",
            _ => $"configured {subject}: " + string.Join(", ", Settings(command.Configure)),
        };

        static IEnumerable<string> Settings(RegistryCommand.Types.Configure set)
        {
            if (set.HasCompatibility)
            {
                yield return set.Compatibility == 0
                    ? "unset compatibility"
                    : $"compatibility={RegistryNames.Of((SchemaCompatibility)set.Compatibility)}";
            }

            if (set.HasMode)
            {
                yield return set.Mode == 0 ? "unset mode" : $"mode={RegistryNames.Of((SchemaMode)set.Mode)}";
            }
        }
    }

    /// <summary>
    /// Prepares a command from the current catalog, and again if the controller finds that the catalog has changed since. A version
    /// that exists already is returned also while there is no controller, so that producers can start (G4).
    /// </summary>
    private async Task<(SchemaVersion Version, bool IsNew)> UntilChecked(
        Func<SchemaCatalog, Task<(RegistryCommand? Command, SchemaVersion? Existing)>> prepare)
    {
        for (int check = 1; ; check++)
        {
            BrokerError? behind = await schemas.CatchUp(cancellation);
            (RegistryCommand? Command, SchemaVersion? Existing) prepared;
            try
            {
                prepared = await prepare(schemas.Catalog);
            }
            catch (RegistryException) when (behind is not null)
            {
                throw new RegistryException(behind);
            }

            if (prepared.Command is not { } command)
            {
                return (prepared.Existing!, false);
            }

            Result<RegistryOutcome> result = await Commit(command);
            if (result.Error?.Code != SchemaErrors.CheckOutdated)
            {
                RegistryOutcome outcome = ValueOf(result);
                return (new(command.Subject, outcome.Versions[0], outcome.Id, command.Import?.Deleted ?? false), outcome.Changed);
            }

            ThrowIf(check < ChecksMax ? null : result.Error with { Code = ErrorCode.Busy });
        }
    }

    /// <summary>Does not end with the caller's connection, so that every change is audited.</summary>
    private async Task<Result<RegistryOutcome>> Commit(RegistryCommand command)
    {
        Result<RegistryOutcome> result = await schemas.Change(command, CancellationToken.None);
        if (!result.IsOk || result.Value.Changed)
        {
            caller.AuditChange(Describe(command, result.IsOk ? result.Value : null), result.Error);
        }

        return result;
    }
}
