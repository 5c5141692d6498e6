using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Server.Kafka;

/// <summary>ListOffsets: earliest, latest and by-timestamp offsets. For committed readers the log ends at the last stable offset.</summary>
internal sealed class ListOffsetsHandler(IBroker broker)
    : KafkaHandler<ListOffsetsRequest, ListOffsetsResponse>(
        KafkaApi.ListOffsets, ListOffsetsRequest.VersionMin, ListOffsetsRequest.VersionMax)
{
    private const long Latest = -1;
    private const long Earliest = -2;
    private const long LargestTimestamp = -3;
    private const long EarliestLocal = -4;
    private const long LatestTiered = -5;
    private const long EarliestNotTiered = -6;

    private const short FirstVersionWithOffsetNotAvailable = 5;

    protected override async ValueTask<ListOffsetsResponse?> RespondAsync(ListOffsetsRequest request, KafkaCall call)
    {
        var topics = new ListOffsetsResponse.ListOffsetsTopicResponse[request.Topics.Length];
        for (int i = 0; i < topics.Length; i++)
        {
            ListOffsetsRequest.ListOffsetsTopic topic = request.Topics[i];
            var partitions = new ListOffsetsResponse.ListOffsetsPartitionResponse[topic.Partitions.Length];
            for (int j = 0; j < partitions.Length; j++)
            {
                partitions[j] = await FindAsync(topic.Name, topic.Partitions[j], request.IsolationLevel == 0, call);
            }

            topics[i] = new ListOffsetsResponse.ListOffsetsTopicResponse { Name = topic.Name, Partitions = partitions };
        }

        return new ListOffsetsResponse { Topics = topics };
    }

    private async ValueTask<ListOffsetsResponse.ListOffsetsPartitionResponse> FindAsync(
        string topic, ListOffsetsRequest.ListOffsetsPartition requested, bool readsUncommitted, KafkaCall call)
    {
        var response = new ListOffsetsResponse.ListOffsetsPartitionResponse { PartitionIndex = requested.PartitionIndex };
        if (Permissions.CheckTopic(call.Caller, topic) is not null)
        {
            response.ErrorCode = (short)KafkaError.TopicAuthorizationFailed;
            return response;
        }

        if (QueryOf(requested.Timestamp, call.Version) is not { } query)
        {
            response.ErrorCode = (short)KafkaError.UnsupportedVersion;
            return response;
        }

        var partition = new TopicPartition(topic, requested.PartitionIndex);
        Result<FoundOffset> found = await broker.FindOffset(
            partition,
            query with { LeaderEpoch = KafkaEpochs.Expected(requested.CurrentLeaderEpoch), ReadsUncommitted = readsUncommitted },
            call.Aborted);
        if (!found.IsOk)
        {
            response.ErrorCode = (short)CodeOf(found.Error, partition, call.Version);
            return response;
        }

        FoundOffset position = found.Value;
        if (call.Version == 0)
        {
            // Version 0 asks where to begin reading, so a time after all records yields the end.
            response.OldStyleOffsets = requested.MaxNumOffsets > 0 ? [position.Offset.Value] : [];
            return response;
        }

        // If no record matches a timestamp, return no offset: one without a timestamp would fail Java clients.
        bool isByTime = query.Kind is LogQueryKind.Timestamp or LogQueryKind.LargestTimestamp;
        if (position.Offset != Offset.None && (!isByTime || position.TimestampMs >= 0))
        {
            response.Offset = position.Offset.Value - (requested.Timestamp == LatestTiered ? 1 : 0);
            response.Timestamp = position.TimestampMs;
            response.LeaderEpoch = (requested.Timestamp == Latest ? position.LeaderEpoch : position.RecordEpoch).Value;
        }

        return response;
    }

    /// <summary>The query for a timestamp; null for a special value that this version does not support.</summary>
    private static LogQuery? QueryOf(long timestamp, short version) => timestamp switch
    {
        >= 0 => new LogQuery(LogQueryKind.Timestamp, timestamp),
        Latest => new LogQuery(LogQueryKind.BeforeEnd, 0),
        Earliest => new LogQuery(LogQueryKind.AfterStart, 0),
        LargestTimestamp when version >= 7 => new LogQuery(LogQueryKind.LargestTimestamp, 0),
        EarliestLocal when version >= 8 => new LogQuery(LogQueryKind.LocalStart, 0),
        LatestTiered when version >= 9 => new LogQuery(LogQueryKind.ArchivedEnd, 0),
        EarliestNotTiered when version >= 11 => new LogQuery(LogQueryKind.ArchivedEnd, 0),
        _ => null,
    };

    /// <summary>A new leader that does not know its log end yet makes the client retry; other nodes redirect the client.</summary>
    private KafkaError CodeOf(BrokerError error, TopicPartition partition, short version)
    {
        KafkaError code = KafkaErrors.Of(error);
        bool isNewLeader = code == KafkaError.NotLeaderOrFollower && broker.Find(partition).Leader == broker.NodeId;
        if (!isNewLeader)
        {
            return code;
        }

        return version >= FirstVersionWithOffsetNotAvailable ? KafkaError.OffsetNotAvailable : KafkaError.LeaderNotAvailable;
    }
}
