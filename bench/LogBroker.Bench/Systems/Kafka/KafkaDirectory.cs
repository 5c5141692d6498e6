using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>The directory of a node of Apache Kafka: made ready once, before its first start.</summary>
/// <param name="home">The distribution.</param>
/// <param name="directory">Its own; made when it does not exist.</param>
/// <param name="heapMegabytes">Of its JVM.</param>
/// <param name="processes">Runs Kafka's tool for it.</param>
internal sealed class KafkaDirectory(string home, string directory, int heapMegabytes, IProcessStarter processes)
{
    /// <summary>Where its data is.</summary>
    public string Logs => Path.Combine(directory, "logs");

    private string PropertyFile => Path.Combine(directory, "server.properties");

    /// <summary>Writes its properties and formats it.</summary>
    public async Task<NodeProgram> PrepareAsync(string properties, string clusterId, Scenario scenario, CancellationToken cancellationToken)
    {
        Dictionary<string, string> environment = JvmOptions.Environment(heapMegabytes);
        environment["LOG_DIR"] = Path.Combine(directory, "server-logs");
        Directory.CreateDirectory(directory);
        await File.WriteAllTextAsync(PropertyFile, KafkaProperties.Escape(properties), cancellationToken);

        await processes.RunAsync(
            Path.Combine(home, "bin", "kafka-storage.sh"),
            ["format", .. scenario.Nodes == 1 ? (string[])["--standalone"] : [], "-t", clusterId, "-c", PropertyFile],
            environment,
            cancellationToken);
        return new NodeProgram(Path.Combine(home, "bin", "kafka-server-start.sh"), [PropertyFile], environment);
    }
}
