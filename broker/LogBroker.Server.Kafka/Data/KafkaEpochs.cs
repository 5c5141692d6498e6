using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Leader epochs as Kafka's clients write them: -1 is "not known", and 0 an epoch like others.</summary>
internal static class KafkaEpochs
{
    /// <summary>
    /// Converts the epoch that a client expects. This broker's epochs begin at 1, so a client's 0 maps to an epoch that is older than
    /// every real one.
    /// </summary>
    public static Epoch Expected(int epoch) => epoch < 0 ? Epoch.None : epoch == 0 ? new Epoch(-1) : new Epoch(epoch);
}
