using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Server.Kafka;

/// <summary>TxnOffsetCommit: stores a group's offsets, which take effect once the transaction commits.</summary>
internal sealed class TxnOffsetCommitHandler(IBroker broker) : KafkaHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(
    KafkaApi.TxnOffsetCommit, TxnOffsetCommitRequest.VersionMin, TxnOffsetCommitRequest.VersionMax)
{
    private const short FirstVersionWithAbortable = 4;
    private const short FirstVersionAddingPartitions = 5;

    protected override async ValueTask<TxnOffsetCommitResponse?> RespondAsync(TxnOffsetCommitRequest request, KafkaCall call)
    {
        BrokerError? denied = Permissions.CheckTransactionalId(call.Caller, request.TransactionalId)
            ?? Permissions.CheckGroup(call.Caller, request.GroupId);
        KafkaError[] topicErrors = [.. request.Topics.Select(t => KafkaErrors.Of(denied ?? Permissions.CheckTopic(call.Caller, t.Name)))];
        OffsetToStore[] offsets =
        [
            .. request.Topics.Where((_, i) => topicErrors[i] == KafkaError.None).SelectMany(t => t.Partitions.Select(p => new OffsetToStore(
                new TopicPartition(t.Name, p.PartitionIndex), p.CommittedOffset, p.CommittedLeaderEpoch, p.CommittedMetadata ?? ""))),
        ];
        var sender = new TransactionalSender(request.TransactionalId, AddsPartitions: call.Version >= FirstVersionAddingPartitions);
        var commit = new ClassicCommit(
            request.GroupId, new ClassicIdentity(request.MemberId, request.GroupInstanceId), request.GenerationId, offsets)
        {
            Transaction = new TransactionalWrite(new ProducerId(request.ProducerId), request.ProducerEpoch, sender),
        };
        (KafkaError error, KafkaError[] codes) = offsets.Length == 0
            ? (KafkaError.None, []) : await broker.CommitUnlessShareGroupAsync(commit, call.Aborted);
        error = error switch
        {
            KafkaError.GroupIdNotFound => KafkaError.IllegalGeneration,
            KafkaError.InvalidTxnState when call.Version >= FirstVersionWithAbortable => KafkaError.TransactionAbortable,
            _ => error,
        };

        int next = 0;
        return new TxnOffsetCommitResponse
        {
            Topics = [.. request.Topics.Select((topic, i) => new TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic
            {
                Name = topic.Name,
                Partitions = Array.ConvertAll(topic.Partitions, p => new TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition
                {
                    PartitionIndex = p.PartitionIndex,
                    ErrorCode = (short)(topicErrors[i] != KafkaError.None ? topicErrors[i]
                        : error != KafkaError.None ? error : codes[next++]),
                }),
            })],
        };
    }
}
