using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>InitProducerId. A transactional id goes to its coordinator. Any other producer gets a new id from this node.</summary>
internal sealed class InitProducerIdHandler(IBroker broker)
    : KafkaHandler<InitProducerIdRequest, InitProducerIdResponse>(KafkaApi.InitProducerId, 0, AdvertisedVersionMax)
{
    /// <summary>Version 6 is for two-phase commit, which Kafka 4.3 does not offer either.</summary>
    private const short AdvertisedVersionMax = 5;

    private const short FirstVersionWithFenced = 4;

    protected override async ValueTask<InitProducerIdResponse?> RespondAsync(InitProducerIdRequest request, KafkaCall call)
    {
        BrokerError? error = request.TransactionalId is { } id
            ? Permissions.CheckTransactionalId(call.Caller, id)
            : Permissions.CheckCluster(call.Caller);
        if (error is null && (request.ProducerId == -1) != (request.ProducerEpoch == -1))
        {
            error = new BrokerError(ErrorCode.InvalidArgument, "a producer id needs an epoch, and an epoch needs a producer id");
        }

        if (error is null && request.TransactionalId is { Length: > 0 } firstId && broker.Transactions.IsUnused
            && !(await broker.Transactions.FindCoordinator(firstId, call.Aborted)).IsOk)
        {
            return new InitProducerIdResponse { ErrorCode = (short)KafkaError.CoordinatorNotAvailable, ProducerEpoch = -1 };
        }

        Result<ProducerIdentity> result;
        if (error is not null)
        {
            result = error;
        }
        else if (request.TransactionalId is null)
        {
            result = await broker.InitProducer(current: null, call.Aborted);
        }
        else
        {
            result = await broker.Transactions.Init(InitOf(request), call.Aborted);
        }

        return result.IsOk
            ? new InitProducerIdResponse { ProducerId = result.Value.Id.Value, ProducerEpoch = result.Value.Epoch }
            : new InitProducerIdResponse
            {
                ErrorCode = TransactionCodes.Of(result.Error, call.Version >= FirstVersionWithFenced),
                ProducerEpoch = -1,
            };
    }

    private static TransactionInit InitOf(InitProducerIdRequest request) => new(
        request.TransactionalId!,
        request.TransactionTimeoutMs,
        request.ProducerId == -1 ? null : new ProducerIdentity(new ProducerId(request.ProducerId), request.ProducerEpoch));
}
