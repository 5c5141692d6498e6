using LogBroker.Testing;

namespace LogBroker.Kafka.Compare;

/// <summary>An in-process LogBroker, configured like the Kafka that it is compared with.</summary>
internal static class LogBrokerUnderTest
{
    public static Task<LogBrokerTestServer> StartAsync() => LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions
    {
        ServesKafka = true,
        Configuration = new Dictionary<string, string>
        {
            ["TopicDefaults:Partitions"] = "1",
            ["Groups:MinTimeout"] = "6s",
            ["Groups:InitialRebalanceDelay"] = "0ms",
        },
    });
}
