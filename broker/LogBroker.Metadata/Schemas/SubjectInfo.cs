using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>A subject's versions and its own settings. The subject with the empty name holds the registry's settings. Immutable.</summary>
public sealed record SubjectInfo(string Name)
{
    /// <summary>All versions, including soft-deleted ones, oldest first.</summary>
    public ImmutableArray<SchemaVersion> Versions { get; init; } = [];

    /// <summary>The level that was set for it, or null.</summary>
    public SchemaCompatibility? Compatibility { get; init; }

    /// <summary>The mode that was set for it, or null.</summary>
    public SchemaMode? Mode { get; init; }

    /// <summary>The metadata offset after its last change; 0 for a subject that the catalog does not hold.</summary>
    public long Revision { get; init; }

    /// <summary>The versions that a request sees, oldest first.</summary>
    public IEnumerable<SchemaVersion> Visible(bool includeDeleted) => includeDeleted ? Versions : Versions.Where(v => !v.IsDeleted);

    /// <summary>Returns the visible versions, or an error if there are none.</summary>
    public Result<SchemaVersion[]> List(bool includeDeleted) =>
        Visible(includeDeleted).ToArray() is { Length: > 0 } versions ? versions : SchemaErrors.UnknownSubject(this);

    /// <summary>Returns a version by its number, or the newest visible one for <see cref="SchemaVersion.Latest"/>.</summary>
    public Result<SchemaVersion> Find(int version, bool includeDeleted)
    {
        if (version is < 1 and not SchemaVersion.Latest)
        {
            return SchemaErrors.InvalidVersion($"{version}");
        }

        if (Visible(includeDeleted).LastOrDefault(v => version == SchemaVersion.Latest || v.Version == version) is { } found)
        {
            return found;
        }

        return Visible(includeDeleted).Any() ? SchemaErrors.UnknownVersion(this, version) : SchemaErrors.UnknownSubject(this);
    }

    internal SchemaVersion? At(int version)
    {
        int index = IndexOf(version);
        return index >= 0 ? Versions[index] : null;
    }

    internal SubjectInfo With(SchemaVersion version)
    {
        int at = IndexOf(version.Version);
        return this with { Versions = at >= 0 ? Versions.SetItem(at, version) : Versions.Insert(~at, version) };
    }

    private int IndexOf(int version) => Versions.AsSpan().BinarySearch(new Number(version));

    private readonly struct Number(int version) : IComparable<SchemaVersion>
    {
        public int CompareTo(SchemaVersion? other) => version.CompareTo(other!.Version);
    }
}
