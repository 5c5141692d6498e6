using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>AddPartitionsToTxn: adds all partitions, or none. Versions from 4 on are only used between Kafka brokers.</summary>
internal sealed class AddPartitionsToTxnHandler(IBroker broker) : KafkaHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(
    KafkaApi.AddPartitionsToTxn, AddPartitionsToTxnRequest.VersionMin, AddPartitionsToTxnRequest.VersionMax)
{
    protected override async ValueTask<AddPartitionsToTxnResponse?> RespondAsync(AddPartitionsToTxnRequest request, KafkaCall call)
    {
        BrokerError? error = Permissions.CheckTransactionalId(call.Caller, request.TransactionalId) ?? broker.NotReady;
        TopicCatalog topics = broker.Topics;
        if (error is null && request.Topics.Any(t => t.Partitions.Any(p => Check(topics, t.Name, p, call) != KafkaError.None)))
        {
            return Respond(request, (topic, partition) =>
            {
                KafkaError own = Check(topics, topic, partition, call);
                return (short)(own == KafkaError.None ? KafkaError.OperationNotAttempted : own);
            });
        }

        error ??= await broker.Transactions.Add(
            TransactionCodes.CallerOf(request.TransactionalId, request.ProducerId, request.ProducerEpoch, call.Client.ConnectionNumber),
            [.. request.Topics.SelectMany(t => t.Partitions.Select(p => new PartitionId(topics.Find(t.Name)!.Id, p)))],
            call.Aborted);
        short code = TransactionCodes.Of(error, call.Version >= TransactionCodes.FirstVersionWithFenced);
        return Respond(request, (_, _) => code);
    }

    private static AddPartitionsToTxnResponse Respond(AddPartitionsToTxnRequest request, Func<string, int, short> codeOf) => new()
    {
        Results = Array.ConvertAll(request.Topics, topic => new AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult
        {
            Name = topic.Name,
            ResultsByPartition = Array.ConvertAll(topic.Partitions, p => new AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult
            {
                PartitionIndex = p,
                PartitionErrorCode = codeOf(topic.Name, p),
            }),
        }),
    };

    private KafkaError Check(TopicCatalog topics, string topic, int partition, KafkaCall call)
    {
        if (TopicName.IsInternal(topic) || Permissions.CheckTopic(call.Caller, topic) is not null)
        {
            return KafkaError.TopicAuthorizationFailed;
        }

        if ((uint)partition < (uint)(topics.Find(topic)?.PartitionCount ?? 0))
        {
            return KafkaError.None;
        }

        return KafkaError.UnknownTopicOrPartition;
    }
}
