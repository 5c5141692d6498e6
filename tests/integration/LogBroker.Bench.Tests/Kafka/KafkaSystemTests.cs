using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Tests.Kafka;

public sealed class KafkaSystemTests
{
    [Fact]
    public void Without_a_Kafka_home_the_system_is_unavailable_and_names_the_missing_option() =>
        Assert.Contains("--kafka-home", new KafkaSystem(null, null).WhyAbsent());

    [Fact]
    public void A_directory_without_kafka_is_named() =>
        Assert.Contains("no-such-directory", new KafkaSystem("no-such-directory", null).WhyAbsent());

    [Fact]
    public void Kafkas_own_tools_and_no_other_client_run_every_scenario_that_they_know() =>
        Assert.All(
            WorkloadCatalogue.All.SelectMany(w => w.Scenarios).Where(s => s.RunsOnAnyCluster || s.Kind == LoadKind.Failover),
            s => Assert.Equal(["java"], new KafkaSystem("k", null).ClientsFor(s)));

    [Theory]
    [InlineData("W1-A", true)]
    [InlineData("W2-B-64", true)]
    [InlineData("W5-B-5000", true)]
    [InlineData("W7-B-256", true)]
    [InlineData("W8-warm-1", true)]
    [InlineData("BULK-perf-test", false)]
    [InlineData("W11-kill", false)]
    [InlineData("W12-idle-256", false)]
    public void Kgo_bench_is_used_only_where_it_generates_the_same_load(string name, bool isUsed)
    {
        Scenario scenario = WorkloadCatalogue.All.SelectMany(w => w.Scenarios).Single(s => s.Name == name);
        Assert.Equal(isUsed, new KafkaSystem("k", "kgo-bench").ClientsFor(scenario).Contains("franz-go"));
    }

    [Fact]
    public void Only_class_B_topics_are_flushed()
    {
        Assert.Empty(KafkaProperties.Topic(DurabilityClass.A));
        Assert.Equal("1", KafkaProperties.Topic(DurabilityClass.B)["flush.messages"]);
    }

    [Fact]
    public void A_path_that_is_not_ASCII_is_escaped_for_Kafka() =>
        Assert.Equal(@"log.dirs=/home/m\u00fcller/\u53f0", KafkaProperties.Escape("log.dirs=/home/müller/台"));

    [Fact]
    public void The_broker_accepts_the_batch_size_of_the_scenario()
    {
        Scenario scenario = WorkloadCatalogue.All[0].Scenarios[0];
        var alone = new KafkaMembers([1], [2]);
        Assert.Contains("message.max.bytes=1048588", KafkaProperties.Broker(alone, 0, "d", scenario));
        Assert.Contains(
            "message.max.bytes=4259840", KafkaProperties.Broker(alone, 0, "d", scenario with { BatchBytesMax = 4 << 20 }));
    }
}
