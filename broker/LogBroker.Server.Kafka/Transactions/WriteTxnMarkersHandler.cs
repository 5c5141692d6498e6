using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>
/// WriteTxnMarkers: an operator's abort. It aborts the transaction in all its partitions, which keeps it atomic. A commit is refused (rule
/// T26 in docs/internals/transactions.md).
/// </summary>
internal sealed class WriteTxnMarkersHandler(IBroker broker) : KafkaHandler<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
    KafkaApi.WriteTxnMarkers, WriteTxnMarkersRequest.VersionMin, WriteTxnMarkersRequest.VersionMax)
{
    protected override async ValueTask<WriteTxnMarkersResponse?> RespondAsync(WriteTxnMarkersRequest request, KafkaCall call)
    {
        BrokerError? denied = Permissions.CheckCluster(call.Caller);
        var results = new List<WriteTxnMarkersResponse.WritableTxnMarkerResult>();
        foreach (WriteTxnMarkersRequest.WritableTxnMarker marker in request.Markers)
        {
            var topics = new List<WriteTxnMarkersResponse.WritableTxnMarkerTopicResult>();
            foreach (WriteTxnMarkersRequest.WritableTxnMarkerTopic topic in marker.Topics)
            {
                var partitions = new List<WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult>();
                foreach (int index in topic.PartitionIndexes)
                {
                    BrokerError? error = denied ?? await AbortAsync(marker, new TopicPartition(topic.Name, index), call);
                    partitions.Add(new() { PartitionIndex = index, ErrorCode = KafkaErrors.CodeOf(error) });
                }

                topics.Add(new() { Name = topic.Name, Partitions = [.. partitions] });
            }

            results.Add(new() { ProducerId = marker.ProducerId, Topics = [.. topics] });
        }

        return new WriteTxnMarkersResponse { Markers = [.. results] };
    }

    private async ValueTask<BrokerError?> AbortAsync(
        WriteTxnMarkersRequest.WritableTxnMarker marker, TopicPartition partition, KafkaCall call)
    {
        if (marker.TransactionResult)
        {
            return new BrokerError(ErrorCode.InvalidArgument, "only a transaction's producer can commit it");
        }

        var producer = new ProducerIdentity(new ProducerId(marker.ProducerId), marker.ProducerEpoch);
        BrokerError? error = await broker.Transactions.Abort(partition, producer, call.Aborted);
        call.Caller.AuditChange($"abort the transaction of producer id {producer.Id} that is open in {partition}", error);
        return error;
    }
}
