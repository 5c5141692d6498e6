using System.Buffers.Binary;
using System.Security.Cryptography;
using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>
/// InitProducerId. A transactional id goes to its coordinator. Any other producer gets a producer id with 62 random bits, enough to avoid
/// collisions, so any node can issue one without coordination, even when there is no controller. The controller's sequential ids are
/// smaller.
/// </summary>
internal sealed class InitProducerIdHandler(IBroker broker)
    : KafkaHandler<InitProducerIdRequest, InitProducerIdResponse>(KafkaApi.InitProducerId, 0, AdvertisedVersionMax)
{
    /// <summary>Version 6 is for two-phase commit, which Kafka 4.3 does not offer either.</summary>
    private const short AdvertisedVersionMax = 5;

    private const short FirstVersionWithFenced = 4;
    private const long RandomIdMin = 1L << 62;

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
            result = new ProducerIdentity(NewId(), 0);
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

    private static ProducerId NewId()
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        ProducerId id;
        do
        {
            RandomNumberGenerator.Fill(bytes);
            id = new ProducerId(RandomIdMin | (BinaryPrimitives.ReadInt64LittleEndian(bytes) & (RandomIdMin - 1)));
        }
        while (id.IsForDeadLetters);
        return id;
    }
}
