using LogBroker.Archive;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The archive of a <see cref="StubBroker"/>, which has no store.</summary>
internal sealed class StubArchive : IArchive
{
    public GetArchiveStatusResponse Status() => new();

    public Task<Result<VerifyArchiveResponse>> Verify(TopicPartition partition, bool readsRecords, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<Result<ListUnknownObjectsResponse>> ListUnknownObjects(CancellationToken cancellation) => throw new NotSupportedException();

    public Task<Result<SetAsideHistoryResponse>> SetAsideHistory(SetAsideHistoryRequest request, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<Result<RestoreClusterResponse>> Restore(RestoreClusterRequest request, CancellationToken cancellation) =>
        throw new NotSupportedException();
}
