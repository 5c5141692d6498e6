using LogBroker.Cli;
using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>Regression: given the Kafka port by mistake, the command line suggested that the broker was not running.</summary>
public sealed class KafkaPortTests
{
    [Fact]
    public void A_connection_that_ends_before_its_first_request_counts_as_closed_by_the_server() => Assert.True(
        ErrorText.WasClosedByServer(new ServerUnreachableException("cannot reach it", new HttpRequestException("closed"))));

    [HeavyFact]
    public async Task The_command_line_names_the_kafka_port()
    {
        await using var broker = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { ServesKafka = true });
        string[] lines = ["topic list", "topic create orders", "produce orders", "consume orders", "consume orders -g a", "cluster status"];
        CliRun[] runs = await Task.WhenAll(lines.Select(l => CliRun.Of([.. l.Split(' '), "-s", broker.KafkaServers, "--timeout", "8s"])));
        Assert.All(runs, run =>
        {
            Assert.Contains($"{broker.KafkaServers} is a Kafka port", run.Error, StringComparison.Ordinal);
            Assert.Equal(6, run.ExitCode);
        });
    }
}
