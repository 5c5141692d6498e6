using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Writes and checks the start markers of an archived partition. A marker names a batch at or after its offset, so that it deletes nothing
/// from a log that has given these offsets to other records (A14 in docs/internals/archive.md). Calls throw the store's failures.
/// </summary>
internal sealed class StartMarkers(ArchiveNode node, PartitionReplica replica)
{
    /// <summary>Stores a start, and returns the chain with it.</summary>
    public async Task<ObjectChain> Store(ObjectChain chain, string prefix, Offset start)
    {
        BatchId? batch = await node.Work(() => BatchFor(chain, start));
        string key = ArchiveKeys.Start(prefix, start);
        await node.Store.Put(key, batch?.ToBytes() ?? []);
        return chain.WithStart(start, key);
    }

    /// <summary>Returns the keys of the markers that would delete local records, and name no batch of this log.</summary>
    public async Task<HashSet<string>> FindForeign(ObjectChain chain)
    {
        HashSet<string> foreign = [];
        foreach ((Offset start, string key) in chain.Markers)
        {
            if (start > replica.Log.Bounds.LogStart && !await IsOwn(start, key))
            {
                foreign.Add(key);
            }
        }

        return foreign;
    }

    /// <summary>
    /// Takes foreign markers back to the local start, and returns the chain without them. The objects before it may be gone, and a marker
    /// says so before the last one that did is deleted.
    /// </summary>
    public async Task<ObjectChain> Replace(ObjectChain chain, string prefix, HashSet<string> foreign)
    {
        chain = chain.Without(foreign);
        Offset localStart = replica.Log.Bounds.LogStart;
        if (localStart > chain.Start)
        {
            chain = await Store(chain, prefix, localStart);
        }

        foreach (string key in foreign.Except(chain.Markers.Select(marker => marker.Key)))
        {
            await node.Store.Delete(key);
            ArchiveLog.StartIgnored(node.Self.Log, key, replica.Name.ToString(), chain.Start.Value);
        }

        return chain;
    }

    private BatchId? BatchFor(ObjectChain chain, Offset start)
    {
        LogBounds bounds = replica.Log.Bounds;
        Offset offset = Offset.Max(start - 1, bounds.LogStart);
        if (offset < bounds.HighWatermark)
        {
            return BatchId.At(replica.Log, offset);
        }

        return chain.LastOwn is { } last && last.Name.Next >= start ? BatchId.Of(last.Name) : null;
    }

    private async Task<bool> IsOwn(Offset start, string key)
    {
        var content = new byte[BatchId.BytesMax];
        int length = await node.Store.Read(key, 0, content);
        return BatchId.Parse(content.AsSpan(0, length)) is { } named
            && named.Next >= start
            && named.Next <= replica.Log.Bounds.HighWatermark
            && named == await node.Work(() => BatchId.At(replica.Log, named.Next - 1));
    }
}
