using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using static LogBroker.Metadata.SchemaErrors;

namespace LogBroker.Metadata;

/// <summary>Plans the soft or permanent deletion of a subject's versions (G5 and G11 in docs/internals/registry.md). Pure.</summary>
internal static class SchemaDeletion
{
    public static Result<SchemaPlan> Plan(SchemaCatalog catalog, SubjectInfo subject, RegistryCommand.Types.Delete command)
    {
        Result<SchemaVersion[]> chosen =
            command.HasVersion ? One(subject, command.Version, command.Permanent) : All(subject, command.Permanent);
        if (!chosen.IsOk)
        {
            return chosen.Error;
        }

        if (catalog.SettingsOf(subject.Name).Mode == SchemaMode.ReadOnly)
        {
            return WrongMode(subject.Name, SchemaMode.ReadOnly, SchemaMode.ReadWrite);
        }

        if (CheckReferrers(catalog, chosen.Value, command.Permanent) is { } referenced)
        {
            return referenced;
        }

        int[] numbers = [.. chosen.Value.Select(version => version.Version)];
        return new SchemaPlan(
            new RegistryChange { Subject = subject.Name, Deleted = new() { Versions = { numbers }, Permanent = command.Permanent } },
            new RegistryOutcome { Versions = { numbers }, Changed = true });
    }

    /// <summary>A soft-deleted schema is still served by its id, so its references may be hidden, but not removed.</summary>
    public static BrokerError? CheckReferrers(SchemaCatalog catalog, SchemaVersion[] deleted, bool isPermanent)
    {
        HashSet<SchemaVersion> leaving = [.. deleted];
        foreach (SchemaVersion version in deleted)
        {
            if (catalog.ReferrersOf(version).SelectMany(catalog.VersionsOf)
                .FirstOrDefault(user => !leaving.Contains(user) && (isPermanent || !user.IsDeleted)) is { } referrer)
            {
                return new BrokerError(
                    ErrorCode.SchemaReferenced,
                    $"{Describe(referrer)} refers to {Describe(version)}; delete it {(isPermanent ? "permanently " : "")}first");
            }
        }

        return null;
    }

    private static Result<SchemaVersion[]> All(SubjectInfo subject, bool isPermanent) =>
        (subject.Versions.IsEmpty, subject.Visible(includeDeleted: false).Any(), isPermanent) switch
        {
            (false, true, true) => WithRestCode(
                40405, ErrorCode.SchemaNotSoftDeleted, $"{Describe(subject.Name)} must be soft-deleted before it is deleted permanently"),
            (false, false, false) => WithRestCode(
                40404, ErrorCode.UnknownSubject, $"{Describe(subject.Name)} is soft-deleted already; delete it permanently"),
            _ => subject.List(includeDeleted: isPermanent),
        };

    private static Result<SchemaVersion[]> One(SubjectInfo subject, int number, bool isPermanent)
    {
        Result<SchemaVersion> found = subject.Find(number, includeDeleted: isPermanent || number != SchemaVersion.Latest);
        return !found.IsOk ? found.Error : (found.Value.IsDeleted, isPermanent) switch
        {
            (false, true) => WithRestCode(
                40407, ErrorCode.SchemaNotSoftDeleted, $"{Describe(found.Value)} must be soft-deleted before it is deleted permanently"),
            (true, false) => WithRestCode(
                40406, ErrorCode.UnknownSchemaVersion, $"{Describe(found.Value)} is soft-deleted already; delete it permanently"),
            _ => (Result<SchemaVersion[]>)new[] { found.Value },
        };
    }
}
