using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using static LogBroker.Metadata.SchemaErrors;

namespace LogBroker.Metadata;

/// <summary>Decides what a command changes in the catalog, or why it is refused. It needs no parser. Pure.</summary>
/// <remarks>Rule numbers refer to docs/internals/registry.md.</remarks>
internal static class SchemaRules
{
    public static Result<SchemaPlan> Plan(SchemaCatalog catalog, RegistryCommand command)
    {
        SubjectInfo subject = catalog.Subject(command.Subject);
        Result<SchemaPlan> plan = command switch
        {
            { Register: { } register } => Register(catalog, subject, register),
            { Import: { } import } => Import(catalog, subject, import),
            { Delete: { } delete } => SchemaDeletion.Plan(catalog, subject, delete),
            { Configure: { } configure } => Configure(catalog, subject, configure),
            _ => new BrokerError(ErrorCode.UnsupportedVersion, "the controller does not know this change of the registry; upgrade it"),
        };
        return plan is { IsOk: true, Value.Change: { } change } && CheckSize(catalog, change) is { } full ? full : plan;
    }

    private static Result<SchemaPlan> Register(SchemaCatalog catalog, SubjectInfo subject, RegistryCommand.Types.Register command)
    {
        if (catalog.FindVersion(subject.Name, command.Schema, command.Normalize, includeDeleted: false) is { } existing)
        {
            return Unchanged(existing);
        }

        (SchemaCompatibility level, SchemaMode mode, _, _) = catalog.SettingsOf(subject.Name);
        if (mode != SchemaMode.ReadWrite)
        {
            return WrongMode(subject.Name, mode, SchemaMode.ReadWrite);
        }

        if (level != SchemaCompatibility.None && (subject.Revision, (int)level) != (command.CheckedRevision, command.CheckedCompatibility))
        {
            return Outdated(subject.Name);
        }

        int id = catalog.FindEqual(command.Schema, command.Normalize)?.Schema.Id ?? catalog.NextId();
        return Store(catalog, subject, new() { Id = id, Schema = command.Schema }, allowsDeletedReferences: false);
    }

    private static Result<SchemaPlan> Import(SchemaCatalog catalog, SubjectInfo subject, RegistryCommand.Types.Import command)
    {
        if (catalog.OwnerOf(command.Id) is { } owner && owner.Key != command.Schema.Key)
        {
            return Conflict($"id {command.Id} {(owner.Exists ? "has" : "had")} another schema");
        }

        if (catalog.OwnerOf(command.Id) is null && catalog.Retired.Contains(command.Id))
        {
            return Conflict($"id {command.Id} had a schema that was deleted permanently, and cannot be given again");
        }

        Guid guid = SchemaEntry.GuidOf(command.Schema);
        if (command.KeepsGuid && catalog.OwnerOf(guid) is { } other && other.Key != command.Schema.Key)
        {
            return Conflict($"guid {guid} belongs to another schema, with id {other.Schema.Id}");
        }

        SchemaVersion? existing = command.Version == 0
            ? subject.Visible(command.Deleted).LastOrDefault(v => v.Id == command.Id)
            : subject.At(command.Version);
        if (existing is not null && existing.Id != command.Id)
        {
            return Conflict($"{Describe(existing)} has id {existing.Id}, not {command.Id}");
        }

        if (existing?.IsDeleted == command.Deleted)
        {
            return Unchanged(existing);
        }

        if (catalog.SettingsOf(subject.Name).Mode == SchemaMode.ReadOnly)
        {
            return WrongMode(subject.Name, SchemaMode.ReadOnly, SchemaMode.Import);
        }

        if (existing is not null && command.Deleted
            && SchemaDeletion.CheckReferrers(catalog, [existing], isPermanent: false) is { } referenced)
        {
            return referenced;
        }

        int version = existing?.Version ?? command.Version;
        return Store(
            catalog,
            subject,
            new() { Version = version, Id = command.Id, Deleted = command.Deleted, Schema = command.Schema },
            allowsDeletedReferences: true);
    }

    /// <summary>Completes a record: numbers a version of 0, and leaves the schema out if its id has it already.</summary>
    private static Result<SchemaPlan> Store(
        SchemaCatalog catalog, SubjectInfo subject, RegistryChange.Types.VersionStored stored, bool allowsDeletedReferences)
    {
        // The sender has resolved the references, but they may have been deleted since (G11).
        if (stored.Schema.References.FirstOrDefault(r => catalog.Subject(r.Subject).At(r.Version) is not { } target
            || target.Id != r.Id || (target.IsDeleted && !allowsDeletedReferences)) is { } gone)
        {
            return Outdated(gone.Subject);
        }

        int newest = subject.Versions is [.., var last] ? last.Version : 0;
        if (subject.At(stored.Version) is null
            && (subject.Versions.Length >= RegistryLimits.VersionsMax || (stored.Version == 0 && newest == int.MaxValue)))
        {
            return TooLarge($"{Describe(subject.Name)} can have {RegistryLimits.VersionsMax} versions, numbered up to {int.MaxValue}, and "
                + $"has {subject.Versions.Length} up to {newest}; delete some permanently");
        }

        if (stored.Version == 0)
        {
            stored.Version = newest + 1;
        }

        if (catalog.Find(stored.Id) is not null)
        {
            stored.Schema = null;
        }
        else if (catalog.OwnerOf(SchemaEntry.GuidOf(stored.Schema)) is { } owner && owner.Key != stored.Schema.Key)
        {
            // One text can be two schemas, for example in two formats (G6).
            stored.Schema = new SchemaBody(stored.Schema) { Guid = ByteString.CopyFrom(stored.Schema.Key.Span[..16]) };
        }

        return new SchemaPlan(
            new() { Subject = subject.Name, Stored = stored }, new() { Versions = { stored.Version }, Id = stored.Id, Changed = true });
    }

    private static Result<SchemaPlan> Configure(SchemaCatalog catalog, SubjectInfo subject, RegistryCommand.Types.Configure command)
    {
        int oldLevel = (int)(subject.Compatibility ?? 0);
        int oldMode = (int)(subject.Mode ?? 0);
        int level = command.HasCompatibility ? command.Compatibility : oldLevel;
        int mode = command.HasMode ? command.Mode : oldMode;
        if (level == oldLevel && mode == oldMode)
        {
            return new SchemaPlan(null, new());
        }

        if (mode == oldMode && catalog.SettingsOf(subject.Name).Mode == SchemaMode.ReadOnly)
        {
            return WrongMode(subject.Name, SchemaMode.ReadOnly, SchemaMode.ReadWrite);
        }

        IEnumerable<SubjectInfo> affected = subject.Name.Length == 0 ? catalog.Subjects : [subject];
        if (mode != oldMode && mode == (int)SchemaMode.Import && !command.Force && affected.Any(s => s.Visible(false).Any()))
        {
            return new BrokerError(
                ErrorCode.WrongSchemaMode, $"{Describe(subject.Name)} has versions; use force to set the mode IMPORT nevertheless");
        }

        return new SchemaPlan(
            new() { Subject = subject.Name, Settings = new() { Compatibility = level, Mode = mode } }, new() { Changed = true });
    }

    /// <summary>Only growth is refused, so that a full registry can be emptied.</summary>
    private static BrokerError? CheckSize(SchemaCatalog catalog, RegistryChange change)
    {
        SchemaCatalog next = catalog.With(change, offset: 0);
        if (next.Bytes <= catalog.Bytes)
        {
            return null;
        }

        if (next.Bytes > RegistryLimits.BytesMax)
        {
            return TooLarge(
                $"the registry would hold {next.Bytes} bytes, at most {RegistryLimits.BytesMax}; delete unused subjects permanently");
        }

        long loggedBytes = next.LoggedBytes - next.ForgottenBytes;
        if (loggedBytes > RegistryLimits.LoggedBytesMax)
        {
            return TooLarge(
                $"the registry would have written {loggedBytes} bytes of metadata, at most {RegistryLimits.LoggedBytesMax} without a "
                    + "snapshot of the metadata; lower Storage:MetadataSnapshotBytes");
        }

        return null;
    }

    private static SchemaPlan Unchanged(SchemaVersion version) => new(null, new() { Versions = { version.Version }, Id = version.Id });

    private static BrokerError Outdated(string subject) =>
        new(CheckOutdated, $"{Describe(subject)} was changed at the same time; try again");

    private static BrokerError Conflict(string what) => new(ErrorCode.SchemaConflict, $"{what}; nothing was imported");
}
