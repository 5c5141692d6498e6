using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>An object with records of a partition, a page of such objects, or the offsets that a restore has skipped. Immutable.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Key">Its key; that of a page's last object; empty for skipped offsets.</param>
/// <param name="Name">The last part of its key. A page has the name that one object with all its records would have.</param>
/// <param name="Bytes">Its size.</param>
public sealed record ArchiveObject(PartitionId Partition, string Key, ObjectName Name, long Bytes)
{
    /// <summary>The offset up to which it counts. A cluster that was restored from may have gone on after that (A19).</summary>
    public Offset Until { get; init; } = Name.Next;

    /// <summary>True if another cluster has stored it.</summary>
    public bool IsInherited { get; init; }

    /// <summary>True if this cluster must not delete it.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The number of objects that it stands for.</summary>
    public int Objects { get; init; } = 1;

    public bool IsGap => Key.Length == 0;

    /// <summary>True for a run of objects without a hole, which must be listed before one can be read or deleted (A23).</summary>
    public bool IsPage => Objects > 1;

    public ReadOnlySpan<char> Prefix => Key.AsSpan(0, Key.LastIndexOf('/') + 1);

    /// <summary>Offsets without records (A20).</summary>
    internal static ArchiveObject Gap(PartitionId partition, Offset from, Offset until, Epoch epoch) =>
        new(partition, "", new ObjectName(from, until, epoch, 0, 0, 0, 0), 0) { IsInherited = true, IsReadOnly = true, Objects = 0 };
}

/// <summary>The offsets that are read from one object. Those before them are deleted, or read from another.</summary>
public readonly record struct ArchiveRange(Offset From, ArchiveObject Object)
{
    public Offset Until => Object.Until;

    /// <summary>Its share of the object's size, so that overlaps count once (A14).</summary>
    public long Bytes => (long)(Object.Bytes * ((double)(Until - From) / (Object.Name.Next - Object.Name.First)));
}
