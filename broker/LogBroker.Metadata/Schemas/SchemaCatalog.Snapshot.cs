using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using Stored = LogBroker.Protocol.Peer.V1.StoredMetadata.Types;

namespace LogBroker.Metadata;

/// <content>The catalog without its history: as part of a snapshot of the metadata, and as the changes that a restore makes.</content>
public sealed partial record SchemaCatalog
{
    /// <summary>An even number, few enough for one record.</summary>
    private const int RetiredBoundsPerChange = 10_000;

    internal static SchemaCatalog FromSnapshot(Stored.Registry stored)
    {
        SchemaCatalog catalog = Empty;
        foreach (Stored.Schema schema in stored.Schemas)
        {
            SchemaEntry entry = SchemaEntry.Of(schema.Id, schema.Body) with
            {
                Bytes = schema.Bytes,
                DeletedRevision = schema.DeletedRevision,
            };
            catalog = entry.DeletedRevision > 0 ? catalog with { ById = catalog.ById.Add(schema.Id, entry) } : catalog.Add(entry);
        }

        foreach (Stored.Subject subject in stored.Subjects)
        {
            catalog = catalog.Put(WithSettings(new SubjectInfo(subject.Name), subject.Settings) with { Revision = subject.Revision });
            foreach (RegistryChange.Types.VersionStored version in subject.Versions)
            {
                catalog = catalog.Store(catalog.Subject(subject.Name) with { Revision = subject.Revision }, version);
            }
        }

        return catalog with
        {
            Revision = stored.Revision,
            HighestId = stored.HighestId,
            SkippedInEpoch = new Epoch(stored.SkippedInEpoch),
            LoggedBytes = stored.LoggedBytes,
            ForgottenBytes = stored.ForgottenBytes,
            ByGuid = stored.Guids.ToImmutableDictionary(owners => owners.Guid.ToId(), owners => owners.Ids.ToImmutableList()),
            Retired = RetiredIds.None.With(stored.Retired),
        };
    }

    internal Stored.Registry ToSnapshot()
    {
        IEnumerable<SchemaEntry> existing = ByNormalizedKey.Values.OrderBy(ids => ids[0]).SelectMany(ids => ids).Select(id => ById[id]);
        return new Stored.Registry
        {
            Revision = Revision,
            HighestId = HighestId,
            SkippedInEpoch = SkippedInEpoch.Value,
            LoggedBytes = LoggedBytes,
            ForgottenBytes = ForgottenBytes,
            Schemas =
            {
                existing.Concat(DeletedSchemas()).Select(entry => new Stored.Schema
                {
                    Id = entry.Schema.Id,
                    Body = entry.ToBody(),
                    Bytes = entry.Bytes,
                    DeletedRevision = entry.DeletedRevision,
                }),
            },
            Subjects =
            {
                ByName.Values.Select(subject => new Stored.Subject
                {
                    Name = subject.Name,
                    Revision = subject.Revision,
                    Settings = OwnSettingsOf(subject),
                    Versions = { subject.Versions.Select(version => RecordOf(version, schema: null)) },
                }),
            },
            Guids =
            {
                ByGuid.OrderBy(owners => owners.Key)
                    .Select(owners => new Stored.GuidOwners { Guid = owners.Key.ToBytes(), Ids = { owners.Value } }),
            },
            Retired = Retired.ToWire(),
        };
    }

    /// <summary>Changes that give an empty registry these subjects, and the ids that are taken. A schema follows its references.</summary>
    public List<RegistryChange> ToChanges()
    {
        RegistryChange.Types.IdsRetired taken = Retired.With(DeletedSchemas().Select(entry => entry.Schema.Id)).ToWire();
        List<RegistryChange> changes =
        [
            .. taken.Bounds.Chunk(RetiredBoundsPerChange).Select(some => new RegistryChange { Retired = new() { Bounds = { some } } }),
            .. ByName.Values.Where(subject => subject.Compatibility is not null || subject.Mode is not null)
                .Select(subject => new RegistryChange { Subject = subject.Name, Settings = OwnSettingsOf(subject) }),
        ];
        HashSet<int> seen = [];
        Visit(ById.Keys.Order());
        return changes;

        // Registration bounds the number of dependencies, and so the depth.
        void Visit(IEnumerable<int> ids)
        {
            foreach (SchemaEntry entry in ids.Where(seen.Add).Select(id => ById[id]))
            {
                Visit(entry.ReferenceIds);
                foreach ((int index, SchemaVersion version) in VersionsOf(entry).Index())
                {
                    changes.Add(new() { Subject = version.Subject, Stored = RecordOf(version, index == 0 ? entry.ToBody() : null) });
                }
            }
        }
    }

    /// <summary>Keeps only the ids of the schemas that were deleted permanently before an offset.</summary>
    internal SchemaCatalog ForgetDeleted(long before)
    {
        HashSet<int> ids = [.. DeletedSchemas().Where(entry => entry.DeletedRevision <= before).Select(entry => entry.Schema.Id)];
        return this with
        {
            ForgottenBytes = LoggedBytes,
            Retired = Retired.With(ids),
            ById = ById.RemoveRange(ids),
            ByGuid = ByGuid.Where(owners => !owners.Value.TrueForAll(ids.Contains))
                .ToImmutableDictionary(owners => owners.Key, owners => owners.Value.RemoveAll(ids.Contains)),
        };
    }

    private static RegistryChange.Types.VersionStored RecordOf(SchemaVersion version, SchemaBody? schema) =>
        new() { Version = version.Version, Id = version.Id, Deleted = version.IsDeleted, Schema = schema };

    private static RegistryChange.Types.Settings OwnSettingsOf(SubjectInfo subject) =>
        new() { Compatibility = (int)(subject.Compatibility ?? 0), Mode = (int)(subject.Mode ?? 0) };

    private IEnumerable<SchemaEntry> DeletedSchemas() => ById.Values.Where(entry => !entry.Exists).OrderBy(entry => entry.Schema.Id);
}
