using System.Collections.Immutable;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>What the metadata log says about the cluster's store. Immutable. Rules: docs/internals/archive.md.</summary>
public sealed record ArchiveCatalog
{
    public static ArchiveCatalog Empty { get; } = new();

    /// <summary>The id of the store that has the archive (A8); null until a record depends on it.</summary>
    public Guid? StoreId { get; init; }

    /// <summary>Null unless the cluster was restored from another. Never changed.</summary>
    public RestoreProgress? Restore { get; init; }

    /// <summary>The offsets of a restored topic that is still to be created, or null.</summary>
    public TopicRestored? Pending { get; init; }

    /// <summary>The objects that are still to be deleted (A15), oldest first.</summary>
    public ImmutableList<ArchiveRemoval> Removals { get; init; } = [];

    /// <summary>Gives a topic the archive that its configuration calls for, as of the metadata record at an offset.</summary>
    internal static TopicInfo Configured(TopicInfo topic, long offset)
    {
        TopicArchive archive = topic.Archive;
        if (topic.Config.IsArchived != (archive.Generation != TopicArchive.NoGeneration))
        {
            long generation = topic.Config.IsArchived ? offset : TopicArchive.NoGeneration;
            return topic with { Archive = archive with { Generation = generation, Partitions = [], Origins = [], MayHaveObjects = true } };
        }

        return MarkedIfCompacted(topic);
    }

    /// <summary>A compacted topic may have backups. It may be compacted by the defaults alone.</summary>
    internal static TopicInfo MarkedIfCompacted(TopicInfo topic) => topic.Config.IsCompacted && !topic.Archive.MayHaveObjects
        ? topic with { Archive = topic.Archive with { MayHaveObjects = true } }
        : topic;

    /// <summary>True if this cluster may delete another's objects (A19).</summary>
    public bool HasTakenOver(ByteString cluster) => Restore?.TakenOver.Contains(cluster) == true;

    /// <summary>Adds the objects that a topic no longer has after a change, or after its deletion.</summary>
    internal ArchiveCatalog After(TopicInfo before, TopicInfo? after, long offset, long timeMs)
    {
        TopicArchive archive = before.Archive;
        var removal = new ArchiveRemoval(before.Id, Generation: null, archive, timeMs, offset);
        if (after is null)
        {
            return archive.MayHaveObjects ? this with { Removals = Removals.Add(removal) } : this;
        }

        if (archive.Generation != TopicArchive.NoGeneration && archive.Generation != after.Archive.Generation)
        {
            return this with { Removals = Removals.Add(removal with { Generation = archive.Generation }) };
        }

        if (before.Config.IsCompacted && !after.Config.IsCompacted)
        {
            // An earlier removal would delete the newer backups before their time.
            var others = Removals.RemoveAll(earlier => earlier.IsOfBackupsOf(before.Id));
            return this with { Removals = others.Add(removal with { Generation = ArchiveRemoval.Backups }) };
        }

        return this;
    }

    /// <summary>Forgets the removal that the record at an offset made, if there is one.</summary>
    internal ArchiveCatalog WithoutRemoval(long offset)
    {
        int index = Removals.FindIndex(removal => removal.Offset == offset);
        return index < 0 ? this : this with { Removals = Removals.RemoveAt(index) };
    }

    /// <summary>Applies a record, and passes the topics that it changes to <paramref name="put"/>.</summary>
    internal ArchiveCatalog With(ArchiveChange change, Func<TopicId, TopicInfo?> find, Action<TopicInfo> put)
    {
        switch (change)
        {
            case { Archived: { } archived } when archived.StoreId.ToIdOrEmpty() == (StoreId ?? archived.StoreId.ToIdOrEmpty()):
                foreach (PartitionsArchived.Types.Topic named in archived.Topics)
                {
                    if (find(new TopicId(named.TopicId.ToIdOrEmpty())) is { Archive: var archive } topic
                        && archive.Generation == named.Generation)
                    {
                        put(topic with { Archive = archive with { Partitions = archive.Partitions.Union(named.Partitions) } });
                    }
                }

                return this with { StoreId = archived.StoreId.ToIdOrEmpty() };
            case { Restore: { } restore }:
                return this with { StoreId = StoreId ?? restore.StoreId.ToIdOrEmpty(), Restore = restore };
            case { Topic: { } restored } when find(new TopicId(restored.TopicId.ToIdOrEmpty())) is { } topic:
                ImmutableHashSet<int> partitions = restored.Origins.Count > 0 ? [.. Enumerable.Range(0, restored.Partitions.Count)] : [];
                TopicArchive inherited = topic.Archive with { Restored = restored, Origins = restored.Origins, Partitions = partitions };
                put(topic.WithGaps(GapsOf(restored)) with { Archive = inherited });
                return this with { Pending = null };
            case { Topic: { } restored }:
                return this with { Pending = restored };
            default:
                return this;
        }
    }

    /// <summary>The gaps of a restored topic: those of its source, and its own (A20).</summary>
    private static IEnumerable<(int Partition, OffsetGap Gap)> GapsOf(TopicRestored restored)
    {
        foreach ((int index, TopicRestored.Types.Partition partition) in restored.Partitions.Index())
        {
            // Version 0.2.0 has stored the earlier gaps only as the origins of an archived topic.
            IEnumerable<OffsetGap> earlier = partition.EarlierGaps.Count > 0
                ? partition.EarlierGaps.Chunk(2).Select(bounds => new OffsetGap(bounds[0], bounds[^1]))
                : restored.Origins.Where(origin => index < origin.Ends.Count).Select(o => new OffsetGap(o.Ends[index], o.Nexts[index]));
            foreach (OffsetGap gap in earlier.Append(new OffsetGap(partition.End, partition.Next)))
            {
                yield return (index, gap);
            }
        }
    }
}

/// <summary>Objects that a committed record has given up.</summary>
/// <param name="Topic">Their topic.</param>
/// <param name="Generation">
/// The generation that was switched off, or <see cref="Backups"/> if the topic is no longer compacted; null if the topic was deleted.
/// </param>
/// <param name="Archive">The topic's archive before that record.</param>
/// <param name="TimeMs">The record's time.</param>
/// <param name="Offset">The record's offset, which identifies the removal.</param>
public sealed record ArchiveRemoval(TopicId Topic, long? Generation, TopicArchive Archive, long TimeMs, long Offset)
{
    /// <summary>Stands for the topic's backups, which belong to no generation.</summary>
    public const long Backups = TopicArchive.NoGeneration;

    public bool IsOfBackupsOf(TopicId topic) => Topic == topic && Generation == Backups;
}
