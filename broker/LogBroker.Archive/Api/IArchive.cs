using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Archive;

/// <summary>
/// The calls of the service Archive, which protos/logbroker/v1/archive.proto describes. Thread-safe; expected failures come back as errors.
/// </summary>
public interface IArchive
{
    /// <summary>Describes this node's store and the partitions that it leads, without waiting for the store.</summary>
    GetArchiveStatusResponse Status();

    /// <summary>Checks the objects of a partition that this node leads.</summary>
    Task<Result<VerifyArchiveResponse>> Verify(TopicPartition partition, bool readsRecords, CancellationToken cancellation);

    /// <summary>Lists the objects below the cluster's prefix that belong to none of its partitions.</summary>
    Task<Result<ListUnknownObjectsResponse>> ListUnknownObjects(CancellationToken cancellation);

    /// <summary>Moves the objects that the log of a partition contradicts to another prefix. Only for its leader.</summary>
    Task<Result<SetAsideHistoryResponse>> SetAsideHistory(SetAsideHistoryRequest request, CancellationToken cancellation);

    /// <summary>Fills an empty cluster from another cluster's archive. Only for the controller. Returns the whole report.</summary>
    Task<Result<RestoreClusterResponse>> Restore(RestoreClusterRequest request, CancellationToken cancellation);
}
