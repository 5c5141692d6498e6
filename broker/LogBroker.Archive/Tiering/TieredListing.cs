using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Lists the objects of an archived partition, with those of the clusters that it was restored from.</summary>
public static class TieredListing
{
    /// <param name="store">The store.</param>
    /// <param name="keys">The cluster that has the topic.</param>
    /// <param name="catalog">That cluster's metadata.</param>
    /// <param name="topic">The topic, as that cluster knows it.</param>
    /// <param name="index">The partition.</param>
    /// <param name="own">The part of that cluster's own objects to list.</param>
    public static async Task<ObjectChain> List(
        IObjectListing store, ArchiveKeys keys, ArchiveCatalog catalog, TopicInfo topic, int index, KeyRange own = default)
    {
        var partition = new PartitionId(topic.Id, index);
        ObjectChain chain = await ListOne(store, partition, keys.Partition(partition, topic.Archive.Generation), own, StableLog.Unlimited);
        if (topic.Archive.Origins.Count == 0 || topic.Archive.RestoredPartition(index) is not { } restored)
        {
            return chain;
        }

        foreach (TopicRestored.Types.Origin origin in topic.Archive.Origins.Where(origin => index < origin.Ends.Count))
        {
            var end = new Offset(origin.Ends[index]);
            string prefix = ArchiveKeys.Of(origin.ClusterId).Partition(partition, origin.Generation);
            ObjectChain earlier = await ListOne(store, partition, prefix, KeyRange.All, end);

            // Epochs must not fall from one batch to the next.
            Epoch epoch = earlier.Find(end - 1)?.Object.Name.LastEpoch is { } last && origin.Nexts[index] < restored.Next
                ? new Epoch(Math.Min(last.Value, restored.Epoch))
                : new Epoch(restored.Epoch);
            var gap = ArchiveObject.Gap(partition, end, new Offset(origin.Nexts[index]), epoch);
            chain = chain.After(earlier, gap, isReadOnly: !catalog.HasTakenOver(origin.ClusterId));
        }

        return chain.From(new Offset(restored.Start));
    }

    /// <summary>Lists a part of one prefix. The objects count up to an offset.</summary>
    internal static async Task<ObjectChain> ListOne(IObjectListing store, PartitionId partition, string prefix, KeyRange range, Offset end)
    {
        var builder = new ChainBuilder(partition, prefix, store.Paging, end);
        await store.List(prefix, range, stored =>
        {
            builder.Add(stored);
            return true;
        });
        return builder.Build();
    }
}
