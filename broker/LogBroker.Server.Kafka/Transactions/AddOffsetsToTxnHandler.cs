using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>AddOffsetsToTxn: adds the partition that holds a group's offsets.</summary>
internal sealed class AddOffsetsToTxnHandler(IBroker broker) : KafkaHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(
    KafkaApi.AddOffsetsToTxn, AddOffsetsToTxnRequest.VersionMin, AddOffsetsToTxnRequest.VersionMax)
{
    protected override async ValueTask<AddOffsetsToTxnResponse?> RespondAsync(AddOffsetsToTxnRequest request, KafkaCall call)
    {
        BrokerError? error = Permissions.CheckTransactionalId(call.Caller, request.TransactionalId)
            ?? Permissions.CheckGroup(call.Caller, request.GroupId)
            ?? await broker.Transactions.AddGroup(
                TransactionCodes.CallerOf(request.TransactionalId, request.ProducerId, request.ProducerEpoch, call.Client.ConnectionNumber),
                request.GroupId,
                call.Aborted);
        short code = TransactionCodes.Of(error, call.Version >= TransactionCodes.FirstVersionWithFenced);
        return new AddOffsetsToTxnResponse { ErrorCode = code };
    }
}
