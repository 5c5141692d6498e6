using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>EndTxn: commits or aborts. From version 5 on the producer continues with a new epoch.</summary>
internal sealed class EndTxnHandler(IBroker broker) : KafkaHandler<EndTxnRequest, EndTxnResponse>(
    KafkaApi.EndTxn, EndTxnRequest.VersionMin, EndTxnRequest.VersionMax)
{
    private const short FirstVersionWithEpoch = 5;

    protected override async ValueTask<EndTxnResponse?> RespondAsync(EndTxnRequest request, KafkaCall call)
    {
        bool bumpsEpoch = call.Version >= FirstVersionWithEpoch;
        Result<ProducerIdentity> next = Permissions.CheckTransactionalId(call.Caller, request.TransactionalId) is { } denied
            ? denied
            : await broker.Transactions.End(
                TransactionCodes.CallerOf(
                    request.TransactionalId, request.ProducerId, request.ProducerEpoch, bumpsEpoch ? null : call.Client.ConnectionNumber),
                new TransactionEnd(request.Committed, bumpsEpoch),
                call.Aborted);
        return next.IsOk
            ? new EndTxnResponse { ProducerId = next.Value.Id.Value, ProducerEpoch = next.Value.Epoch }
            : new EndTxnResponse { ErrorCode = TransactionCodes.Of(next.Error, call.Version >= TransactionCodes.FirstVersionWithFenced) };
    }
}
