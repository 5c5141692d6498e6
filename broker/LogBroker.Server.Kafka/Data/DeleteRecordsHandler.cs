using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>DeleteRecords: deletes the records before an offset. Kafka Streams uses it to purge its internal topics.</summary>
internal sealed class DeleteRecordsHandler(IBroker broker)
    : KafkaHandler<DeleteRecordsRequest, DeleteRecordsResponse>(KafkaApi.DeleteRecords, 0, DeleteRecordsRequest.VersionMax)
{
    protected override async ValueTask<DeleteRecordsResponse?> RespondAsync(DeleteRecordsRequest request, KafkaCall call)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Aborted);
        timeout.CancelAfter(
            request.TimeoutMs > 0 ? Math.Min(request.TimeoutMs, Limits.ProduceTimeoutMsMax) : Limits.ProduceTimeoutMsDefault);

        // Run in parallel, because each waits for an fsync of its log.
        Task<DeleteRecordsResponse.DeleteRecordsPartitionResult[]>[] topics = Array.ConvertAll(request.Topics, t => Task.WhenAll(
            Array.ConvertAll(t.Partitions, p => DeleteAsync(new TopicPartition(t.Name, p.PartitionIndex), p.Offset, call, timeout.Token))));
        var results = new DeleteRecordsResponse.DeleteRecordsTopicResult[topics.Length];
        for (int i = 0; i < results.Length; i++)
        {
            results[i] = new DeleteRecordsResponse.DeleteRecordsTopicResult { Name = request.Topics[i].Name, Partitions = await topics[i] };
        }

        return new DeleteRecordsResponse { Topics = results };
    }

    private async Task<DeleteRecordsResponse.DeleteRecordsPartitionResult> DeleteAsync(
        TopicPartition partition, long before, KafkaCall call, CancellationToken cancellation)
    {
        KafkaError error;
        try
        {
            Result<Offset> start = Permissions.CheckTopic(call.Caller, partition.Topic) is { } denied
                ? denied
                : await new AuditedChanges(broker, call.Caller, cancellation).DeleteRecords(partition, new(before), validateOnly: false);
            if (start.IsOk)
            {
                return new() { PartitionIndex = partition.Partition, LowWatermark = start.Value.Value };
            }

            // Only the topic can be an invalid argument: records of a compacted topic cannot be deleted this way.
            error = start.Error.Code == ErrorCode.InvalidArgument ? KafkaError.PolicyViolation : KafkaErrors.Of(start.Error);
        }
        catch (OperationCanceledException)
        {
            error = KafkaError.RequestTimedOut;
        }

        return new() { PartitionIndex = partition.Partition, LowWatermark = -1, ErrorCode = (short)error };
    }
}
