using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Issues the ids of idempotent producers. An id has 62 random bits and nothing is stored, so any node can issue one, and a log that goes
/// back repeats none. Thread-safe.
/// </summary>
public static class ProducerIds
{
    /// <summary>The ids of transactions are smaller, as are the sequential ones of version 0.6.0.</summary>
    private const long RandomIdMin = 1L << 62;

    /// <summary>Implements <c>IBroker.InitProducer</c>.</summary>
    public static Result<ProducerIdentity> Init(ProducerIdentity? current, NodeSettings settings)
    {
        if (current is not { } known)
        {
            return NewIdentity(settings);
        }

        if (known.Epoch < 0 || known.Id.Value <= 0 || known.Id.IsTransactional || known.Id.IsForDeadLetters)
        {
            return new BrokerError(
                ErrorCode.UnknownProducer,
                $"producer id {known.Id} with epoch {known.Epoch} is not that of an idempotent producer; request a new id");
        }

        return known.Epoch < short.MaxValue ? known with { Epoch = (short)(known.Epoch + 1) } : NewIdentity(settings);
    }

    private static ProducerIdentity NewIdentity(NodeSettings settings)
    {
        ProducerId id;
        do
        {
            long random = settings.NewRandomNumber();
            random ^= random >>> 56; // its two highest bits replace the two that are fixed in a UUID
            id = new ProducerId(RandomIdMin | (random & (RandomIdMin - 1)));
        }
        while (id.IsForDeadLetters);
        return new ProducerIdentity(id, 0);
    }
}

/// <summary>A producer id and its epoch.</summary>
public readonly record struct ProducerIdentity(ProducerId Id, short Epoch);
