using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>Builds one Fetch response from the broker's result. Dispose of it when the response has been sent.</summary>
internal sealed class FetchResponses(KafkaCluster cluster, FetchSession session, FetchRequest request, short version, Caller caller)
    : IDisposable
{
    private const short FirstVersionWithOffsetNotAvailable = 11;
    private const short FirstVersionWithLeader = 16;
    private const sbyte ReadCommitted = 1;

    private readonly LeaderHints _leaders = new(cluster);
    private List<LogSlice>? _copies;

    /// <summary>The preferred read replica of each partition, or -1; null if no partition has one.</summary>
    public int[]? ReadReplicas { get; init; }

    /// <summary>Builds the response. An incremental fetch gets only the partitions that changed; a full fetch gets all.</summary>
    public FetchResponse Of(FetchedSlices response)
    {
        bool isFull = request.SessionEpoch <= 0;
        var topics = new List<FetchResponse.FetchableTopicResponse>();
        var partitions = new List<FetchResponse.PartitionData>();
        int last = -1;
        ReadOnlySpan<FetchedItem> items = response.Items;
        for (int i = 0; i < items.Length; i++)
        {
            KafkaError error = ErrorOf(session.Items[i], items[i]);
            bool isChanged = session.MarkSent(i, items[i], error != KafkaError.None);
            if (!isChanged && !isFull && PreferredReplicaOf(i) < 0)
            {
                continue;
            }

            if (last >= 0 && !session.IsSameTopic(last, i))
            {
                topics.Add(TopicOf(last, partitions));
                partitions.Clear();
            }

            partitions.Add(PartitionOf(i, items[i], error));
            last = i;
        }

        if (last >= 0)
        {
            topics.Add(TopicOf(last, partitions));
        }

        return new FetchResponse { Responses = [.. topics], NodeEndpoints = EndPoints() };
    }

    public void Dispose() => _copies?.ForEach(static copy => copy.Dispose());

    private FetchResponse.FetchableTopicResponse TopicOf(int index, List<FetchResponse.PartitionData> partitions) => new()
    {
        Topic = session.Items[index].Partition.Topic,
        TopicId = session.TopicIdOf(index),
        Partitions = [.. partitions],
    };

    private FetchResponse.PartitionData PartitionOf(int index, in FetchedItem found, KafkaError error)
    {
        FetchItem requested = session.Items[index];
        if (error != KafkaError.None)
        {
            return Refused(requested.Partition, error);
        }

        var data = new FetchResponse.PartitionData
        {
            PartitionIndex = requested.Partition.Partition,
            HighWatermark = found.HighWatermark.Value,
            LastStableOffset = found.StableEnd.Value,
            LogStartOffset = found.LogStart.Value,
            AbortedTransactions = request.IsolationLevel == ReadCommitted ? [] : null,
            Records = RecordsOf(found.Slice),
        };
        data.PreferredReadReplica = PreferredReplicaOf(index);
        if (data.PreferredReadReplica >= 0)
        {
            data.Records = KafkaRecords.Empty;
        }

        int lastEpoch = session.LastFetchedEpochOf(index);
        if (lastEpoch >= 0 && DivergenceOf(requested, lastEpoch) is { } diverging)
        {
            data.DivergingEpoch = diverging;
            data.Records = KafkaRecords.Empty;
        }

        return data;
    }

    private KafkaRecords RecordsOf(LogSlice slice)
    {
        if (slice.Length == 0)
        {
            return KafkaRecords.Empty;
        }

        if (!slice.HasRecords)
        {
            return EmptyBatchPlaceholder.Of(slice);
        }

        if (slice.HasEmptyRun)
        {
            slice = new MergedEmptyBatches(slice);
            (_copies ??= []).Add(slice);
        }

        return new KafkaRecords(slice, slice.Length);
    }

    private int PreferredReplicaOf(int index) => ReadReplicas?[index] ?? -1;

    private KafkaError ErrorOf(in FetchItem requested, in FetchedItem found)
    {
        // Checked again after the wait, because the permission may have been revoked meanwhile.
        if (requested.Partition.Topic is { Length: > 0 } topic && !KafkaPermissions.Of(KafkaApi.Fetch).AllowsTopic(caller, topic))
        {
            return KafkaError.TopicAuthorizationFailed;
        }

        // A leader serves every epoch of its leadership, but Kafka clients must not get records of a later epoch than they requested:
        // librdkafka would conclude that the log was truncated, and read them again.
        if (found.Error is null && requested.LeaderEpoch != Epoch.None && requested.LeaderEpoch < found.LeaderEpoch)
        {
            return KafkaError.FencedLeaderEpoch;
        }

        if (found.Error is null)
        {
            // A lagging replica or a new leader does not know the log end yet. The client retries, here or on another replica.
            bool isBehind = requested.Offset > found.HighWatermark && version >= FirstVersionWithOffsetNotAvailable;
            return isBehind ? KafkaError.OffsetNotAvailable : KafkaError.None;
        }

        bool isUnknownId = requested.Partition.Topic.Length == 0 && found.Error.Code == ErrorCode.UnknownTopicOrPartition;
        return isUnknownId ? KafkaError.UnknownTopicId : KafkaErrors.Of(found.Error);
    }

    private FetchResponse.PartitionData Refused(TopicPartition partition, KafkaError error)
    {
        var data = new FetchResponse.PartitionData
        {
            PartitionIndex = partition.Partition,
            ErrorCode = (short)error,
            HighWatermark = -1,
            Records = KafkaRecords.Empty,
        };
        if (version >= FirstVersionWithLeader && error is KafkaError.NotLeaderOrFollower or KafkaError.FencedLeaderEpoch)
        {
            (int leader, int epoch) = _leaders.Of(partition);
            data.CurrentLeader = new FetchResponse.LeaderIdAndEpoch { LeaderId = leader, LeaderEpoch = epoch };
        }

        return data;
    }

    /// <summary>Where a replica's log diverges from this one, or null. Consumers do not request this.</summary>
    private FetchResponse.EpochEndOffset? DivergenceOf(in FetchItem requested, int lastEpoch)
    {
        Result<EpochEnd> end = cluster.Broker.FindEpochEnd(requested.Partition, new Epoch(lastEpoch), requested.LeaderEpoch);
        bool isDiverging = end.IsOk && end.Value.End != Offset.None
            && (end.Value.Epoch.Value < lastEpoch || end.Value.End < requested.Offset);
        return isDiverging
            ? new FetchResponse.EpochEndOffset { Epoch = end.Value.Epoch.Value, EndOffset = end.Value.End.Value }
            : null;
    }

    private FetchResponse.NodeEndpoint[] EndPoints() => _leaders.Nodes.Count == 0 ? [] :
        [.. _leaders.Nodes.Select(n => new FetchResponse.NodeEndpoint { NodeId = n.Id, Host = n.Host, Port = n.Port, Rack = n.Rack })];
}
