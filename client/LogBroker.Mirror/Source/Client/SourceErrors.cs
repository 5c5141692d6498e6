using LogBroker.Kafka;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Classifies the error codes of responses.</summary>
internal static class SourceErrors
{
    /// <summary>The number of attempts while a leader or coordinator changes.</summary>
    public const int AttemptsMax = 4;

    /// <summary>True for errors that end when a new leader or coordinator is known and ready.</summary>
    public static bool IsTransient(KafkaError error) => error is KafkaError.NotLeaderOrFollower or KafkaError.LeaderNotAvailable
        or KafkaError.FencedLeaderEpoch or KafkaError.UnknownLeaderEpoch or KafkaError.OffsetNotAvailable
        or KafkaError.NotCoordinator or KafkaError.CoordinatorNotAvailable or KafkaError.CoordinatorLoadInProgress;

    public static Task BackOffAsync(int attempt, CancellationToken cancellation) => Task.Delay(50 << attempt, cancellation);

    /// <summary>Throws for an error of a whole response.</summary>
    public static void ThrowIfAny(KafkaApi api, short code)
    {
        if (code == (short)KafkaError.ClusterAuthorizationFailed)
        {
            string operation = api == KafkaApi.DescribeClientQuotas ? "DescribeConfigs" : "Describe";
            throw new SourceException(
                SourceFailure.Authorization, $"the source denied {api}; allow the mirror's user {operation} on the cluster");
        }

        if (code != 0)
        {
            throw new SourceException(SourceFailure.Unavailable, $"the source responded to {api} with the error {(KafkaError)code}");
        }
    }
}
