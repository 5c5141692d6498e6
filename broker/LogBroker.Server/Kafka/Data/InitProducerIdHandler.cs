using System.Buffers.Binary;
using System.Security.Cryptography;
using LogBroker.Kafka;

namespace LogBroker.Server;

/// <summary>
/// InitProducerId for idempotent producers. The id has 62 random bits, enough to avoid collisions, so any node can issue one without
/// coordination, even when there is no controller. The controller's sequential ids are smaller.
/// </summary>
internal sealed class InitProducerIdHandler()
    : KafkaHandler<InitProducerIdRequest, InitProducerIdResponse>(KafkaApi.InitProducerId, 0, AdvertisedVersionMax)
{
    /// <summary>Version 6 is for two-phase commit, which Kafka 4.3 does not offer either.</summary>
    private const short AdvertisedVersionMax = 5;

    private const long RandomIdMin = 1L << 62;

    /// <inheritdoc/>
    protected override ValueTask<InitProducerIdResponse?> RespondAsync(InitProducerIdRequest request, KafkaCall call)
    {
        KafkaError error = Permissions.CheckCluster(call.Caller) is null ? Check(request) : KafkaError.ClusterAuthorizationFailed;
        return ValueTask.FromResult<InitProducerIdResponse?>(error == KafkaError.None
            ? new InitProducerIdResponse { ProducerId = NewId(), ProducerEpoch = 0 }
            : new InitProducerIdResponse { ErrorCode = (short)error, ProducerEpoch = -1 });
    }

    private static KafkaError Check(InitProducerIdRequest request)
    {
        bool hasHalfAnIdentity = (request.ProducerId == -1) != (request.ProducerEpoch == -1);
        return request.TransactionalId switch
        {
            "" => KafkaError.InvalidRequest,
            null => hasHalfAnIdentity ? KafkaError.InvalidRequest : KafkaError.None,

            // Clients retry other errors forever, or report them only as unexpected.
            _ => KafkaError.TransactionalIdAuthorizationFailed,
        };
    }

    private static long NewId()
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        RandomNumberGenerator.Fill(bytes);
        return RandomIdMin | (BinaryPrimitives.ReadInt64LittleEndian(bytes) & (RandomIdMin - 1));
    }
}
