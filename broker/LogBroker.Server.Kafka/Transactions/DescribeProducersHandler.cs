using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>DescribeProducers: a partition's producers, and where their open transactions begin.</summary>
internal sealed class DescribeProducersHandler(IBroker broker) : KafkaHandler<DescribeProducersRequest, DescribeProducersResponse>(
    KafkaApi.DescribeProducers, DescribeProducersRequest.VersionMin, DescribeProducersRequest.VersionMax)
{
    protected override async ValueTask<DescribeProducersResponse?> RespondAsync(DescribeProducersRequest request, KafkaCall call)
    {
        var topics = new List<DescribeProducersResponse.TopicResponse>();
        foreach (DescribeProducersRequest.TopicRequest topic in request.Topics)
        {
            BrokerError? denied = Permissions.CheckTopic(call.Caller, topic.Name);
            var partitions = new List<DescribeProducersResponse.PartitionResponse>();
            foreach (int index in topic.PartitionIndexes)
            {
                Result<ProducerDescription[]> producers = denied is not null
                    ? denied
                    : await broker.Transactions.DescribeProducers(new TopicPartition(topic.Name, index), call.Aborted);
                partitions.Add(new()
                {
                    PartitionIndex = index,
                    ErrorCode = KafkaErrors.CodeOf(producers.Error),
                    ErrorMessage = producers.Error?.Message,
                    ActiveProducers = producers.IsOk ? Array.ConvertAll(producers.Value, StateOf) : [],
                });
            }

            topics.Add(new() { Name = topic.Name, Partitions = [.. partitions] });
        }

        return new DescribeProducersResponse { Topics = [.. topics] };
    }

    /// <summary>The coordinator epoch is always -1. A committed decision never changes, so markers need no fencing.</summary>
    private static DescribeProducersResponse.ProducerState StateOf(ProducerDescription producer) => new()
    {
        ProducerId = producer.Producer.Id.Value,
        ProducerEpoch = producer.Producer.Epoch,
        LastSequence = producer.LastSequence,
        LastTimestamp = producer.LastAppendMs,
        CoordinatorEpoch = -1,
        CurrentTxnStartOffset = producer.OpenFrom.Value,
    };
}
