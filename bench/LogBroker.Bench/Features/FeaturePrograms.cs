using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Features;

/// <summary>The programs that the workloads of features start; null where one was not found.</summary>
/// <param name="Server">logbrokerd.</param>
/// <param name="KafkaHome">An unpacked distribution of Kafka.</param>
internal sealed record FeaturePrograms(string? Server, string? KafkaHome)
{
    /// <summary>Why Kafka or the loads on its Java client cannot run; null if they can.</summary>
    public string? WhyNoKafka() => new KafkaSystem(KafkaHome, null).WhyAbsent()
        ?? (JavaFeatureLoads.HasCompiler ? null : "the loads on Kafka's client need javac; install a JDK");
}
