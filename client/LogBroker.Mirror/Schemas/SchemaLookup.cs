using LogBroker.Client;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Schemas;

/// <summary>What a registry has under the id of another registry's schema.</summary>
internal enum SchemaMatch
{
    Missing,
    Same,
    Different,
}

/// <summary>Looks up schemas in a LogBroker's registry, and compares them with those of another.</summary>
internal static class SchemaLookup
{
    /// <summary>Returns null if the registry lacks the schema.</summary>
    public static async Task<StoredSchema?> TryGetAsync(this SchemasAdmin registry, SchemaId id, CancellationToken ct)
    {
        try
        {
            ResolvedSchema found = await (id.Guid is { } guid ? registry.GetByGuidAsync(guid, ct) : registry.GetAsync(id.Number, ct));
            return found.Schema;
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownSchema)
        {
            return null;
        }
    }

    /// <summary>Returns null also if the user may describe none of the schema's subjects. An import of a taken id is refused.</summary>
    public static async Task<StoredSchema?> TryGetVisibleAsync(this SchemasAdmin registry, SchemaId id, CancellationToken ct)
    {
        try
        {
            return await registry.TryGetAsync(id, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
        {
            return null;
        }
    }

    /// <summary>Returns a subject's versions, including soft-deleted ones; none if the subject does not exist.</summary>
    public static async Task<IReadOnlyList<SchemaVersion>> AllVersionsAsync(
        this SchemasAdmin registry, string subject, CancellationToken ct)
    {
        try
        {
            return await registry.ListVersionsAsync(subject, includeDeleted: true, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownSubject)
        {
            return [];
        }
    }

    public static async Task<SchemaMatch> CompareAsync(this SchemasAdmin registry, SourceVersion version, CancellationToken ct)
    {
        if (await registry.TryGetVisibleAsync(new SchemaId(version.Version.Id), ct) is not { } stored)
        {
            return SchemaMatch.Missing;
        }

        if (IsSame(stored, version.Schema, version.Guid))
        {
            return SchemaMatch.Same;
        }

        try
        {
            // The registry may store another spelling of the text.
            SchemaVersion? equal = await registry.FindAsync(version.Version.Subject, version.Schema, false, includeDeleted: true, ct);
            return equal?.Id == stored.Id ? SchemaMatch.Same : SchemaMatch.Different;
        }
        catch (LogBrokerException e) when (!e.IsRetriable)
        {
            return SchemaMatch.Different;
        }
    }

    public static bool IsSame(StoredSchema stored, SchemaDefinition other, Guid? otherGuid)
    {
        SchemaDefinition own = stored.Definition;
        bool isSpelledAlike = own.Text == other.Text && own.References.SequenceEqual(other.References);
        return own.Format == other.Format && (isSpelledAlike || stored.Guid == otherGuid);
    }
}
