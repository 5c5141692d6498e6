using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Sends copies of batches to replicas that are damaged, from this node's open or quarantined replica (R64 in
/// docs/internals/replication.md). It reads on the thread of the scans, and changes nothing. Thread-safe.
/// </summary>
public sealed class CopyServer(ReplicaEnvironment env, IBrokerThreads threads, ClusterView cluster, ReplicaLogs logs, LogScans scans)
{
    public void OnRequest(NodeId from, CopiesRequest request) => threads.Start(async () =>
    {
        CopiesResponse response = await scans.Read(() => TryRead(request)) ?? new CopiesResponse();
        response.RequestId = request.RequestId;
        env.Peers.Send(from, new CopiesResponseMessage(response));
    });

    private CopiesResponse? TryRead(CopiesRequest request)
    {
        var id = new PartitionId(new TopicId(request.TopicId.ToIdOrEmpty()), request.Index);
        HostedTopics topics = cluster.HostedOrQuarantined;
        if (!env.Peers.MayParticipate || topics.Find(id) is not ((HostedPartition.Open or HostedPartition.Quarantined) and var hosted))
        {
            return null;
        }

        // Compaction does not wait for a replica that has moved away, so that one may have records which are deleted for good (T22).
        var partition = new PartitionInfo(topics.Catalog.Find(id.Topic)!, id.Index);
        if (!(partition.IsMetadata || partition.Includes(env.Self.Id)) || logs.IsRecoveryDue(partition))
        {
            return null;
        }

        try
        {
            return request.Verifies
                ? Verify(SourceOf(partition, hosted.Replica), request)
                : Read(partition, hosted.Replica, request);
        }
        catch (DiskException)
        {
            return null; // the replica may just have been deleted
        }
    }

    private ICopySource SourceOf(PartitionInfo partition, PartitionReplica? open) =>
        open?.Log.AsCopySource() ?? logs.Of(partition).AsCopySource();

    private static CopiesResponse? Verify(ICopySource source, CopiesRequest request) =>
        source.Verify(new Offset(request.Offset), request.FromSegmentStart) is { } verified
            ? new CopiesResponse { HasReplica = true, VerifiedUntil = verified.Until.Value, EndsSegment = verified.EndsSegment }
            : null;

    private CopiesResponse Read(PartitionInfo partition, PartitionReplica? open, CopiesRequest request)
    {
        var wanted = new LogPosition(new Epoch(request.Epoch), new Offset(request.Offset));

        // The vote first: a replica that gets it meanwhile also gets the entries that it lacked.
        bool hasVote = open?.HasFullVote ?? logs.HasFullVote(partition);
        Offset highWatermark = open?.Log.Bounds.HighWatermark ?? Offset.Zero;
        ICopySource source = SourceOf(partition, open);
        BatchCopies copies = source.Read(wanted);
        ReplicaView? view = open?.View;
        var marker = new byte[copies.FirstBatchMarker?.Length ?? 0];
        copies.FirstBatchMarker?.WriteTo(marker);
        var response = new CopiesResponse
        {
            HasReplica = true,
            Batches = UnsafeByteOperations.UnsafeWrap(copies.Batches),
            LacksBatch = copies.LacksBatch,
            HasVote = hasVote,
            HighWatermark = highWatermark.Value,
            Epoch = (view is { Serves: true } ? view.Epoch : logs.StoredEpochOf(partition.Id) ?? Epoch.None).Value,
            IsLeader = view is { Serves: true },
            StartEpoch = copies.Start.Epoch.Value,
            Start = copies.Start.Offset.Value,
            FirstBatchMarker = UnsafeByteOperations.UnsafeWrap(marker),
            SupersededUpto = copies.SupersededUpto.Value,
            NextBatch = request.FindsNext && !copies.LacksBatch ? source.FindNextBatch(wanted.Offset)?.Value ?? 0 : 0,
        };
        if (copies.Start.Offset > wanted.Offset && env.Logs.State.Get(StateKey.Of(partition.Id, StateKind.ProducerSnapshot)) is { } stored)
        {
            response.ProducerSnapshot = ByteString.CopyFrom(ProducerSnapshot.Shorten(stored, ProducerSnapshotTransfer.SentBytesMax));
        }

        return response;
    }
}
