using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Looks up what the archive's store has of a stopped node's partitions, for the plan of a recovery. Only lists.</summary>
internal sealed class StorePreview(IObjectStore store, ClusterId cluster, CancellationToken cancellation) : IObjectListing
{
    private readonly ArchiveKeys _keys = new(cluster);

    public ObjectPaging Paging => ObjectPaging.Default;

    public Task List(string prefix, KeyRange range, Func<StoredObject, bool> take) => store.List(prefix, range, take, cancellation);

    /// <summary>Returns the end of each partition that the store has records of.</summary>
    public async Task<Result<Dictionary<TopicPartition, LogPosition>>> FindEnds(MetadataState metadata)
    {
        Dictionary<TopicPartition, LogPosition> ends = [];
        try
        {
            if ((await store.List(_keys.StoreIds, cancellation)).Count == 0)
            {
                return new BrokerError(
                    ErrorCode.InvalidArgument,
                    $"--archive: {store.Url} has nothing below {_keys.StoreIds}, so it is not this cluster's archive; give the nodes' "
                    + "Archive:Url, and mount it");
            }

            await StoredLog.FindEach(
                metadata.Partitions,
                partition => StoredLog.Find(this, _keys, metadata.Archive, partition, hasBackups: true),
                (partition, stored) =>
                {
                    ends[partition.Name] = stored.End;
                    return Task.CompletedTask;
                });
        }
        catch (ObjectStoreException e)
        {
            return new BrokerError(ErrorCode.OffsetNotAvailable, e.Message);
        }

        return ends;
    }
}
