using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Tests.Kafka;

public sealed class CommandTests
{
    [Fact]
    public void A_java_producer_gets_the_scenarios_limits()
    {
        string command = string.Join(' ', JavaCommands.Produce("127.0.0.1:9", "t", "p", Named("W1-A"), 100, 0, -1));
        Assert.Contains("--num-records 100 --payload-file p --throughput -1", command);
        Assert.Contains("acks=all compression.type=none batch.size=262144 linger.ms=5 buffer.memory=4194304", command);
        Assert.DoesNotContain("warmup", command);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    [InlineData(256)]
    public void The_Java_buffer_for_unbatched_records_holds_exactly_the_records_in_flight(int inFlight)
    {
        const int BatchOfOneRecord = 61 + 21 + 1 + 2 + 1024 + 1; // what the Java client takes from its buffer for 1024 bytes
        Assert.Equal(inFlight, JavaCommands.SinglesBufferBytes(1024, inFlight) / BatchOfOneRecord);
    }

    [Fact]
    public void Java_sends_unbatched_records_with_a_batch_size_of_one() =>
        Assert.Contains("batch.size=1", JavaCommands.Produce("127.0.0.1:9", "t", "p", Named("W7-B-256"), 100, 10, -1));

    [Fact]
    public void Kgo_gets_the_scenarios_limits()
    {
        string command = string.Join(' ', KgoCommands.Throughput(Target("W2-B-64"), Named("W2-B-64"), 100));
        Assert.Equal(
            "-brokers 127.0.0.1:9 -prefix bench -keep -timeout 20m bench -partitions 64 -size 1024 -batch-bytes 262144 -linger 5ms "
            + "-topic-config flush.messages=1 -count 100 -producers 4 -buffered 4096",
            command);
    }

    [Fact]
    public void Kgo_buffers_as_many_unbatched_records_as_are_in_flight() =>
        Assert.EndsWith(
            "-buffered 256", string.Join(' ', KgoCommands.Throughput(Target("W7-B-256"), Named("W7-B-256"), 100)));

    [Fact]
    public void Kgo_runs_a_fixed_rate_for_warm_up_and_duration()
    {
        string command = string.Join(' ', KgoCommands.FixedRate(Target("W5-A-5000"), Named("W5-A-5000")));
        Assert.EndsWith("-linger 0ms -rate 5000 -producers 1 -duration 10000ms -warmup 5000ms", command);
    }

    [Fact]
    public void Kgo_runs_twice_as_long_as_a_long_warm_up_because_it_discards_at_most_half()
    {
        Scenario scenario = Named("W5-A-5000") with { Warmup = TimeSpan.FromSeconds(30) };
        Assert.EndsWith("-duration 60000ms -warmup 30000ms", string.Join(' ', KgoCommands.FixedRate(Target("W5-A-5000"), scenario)));
    }

    [Fact]
    public void Values_have_the_requested_size_and_are_half_random()
    {
        string[] values = PayloadFile.Text(1024).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(PayloadFile.Values, values.Length);
        Assert.All(values, v => Assert.Equal(1024, v.Length));
        Assert.All(values, v => Assert.Equal(new string('x', 512), v[512..]));
        Assert.Equal(values.Length, values.Distinct().Count());
    }

    [Fact]
    public void Cpu_seconds_are_the_sum_of_user_and_system_time() =>
        Assert.Equal(3.27, ProcessCpu.SecondsOf("4711 (a (b) c) S 1 4711 4711 0 -1 4194560 1 0 0 0 300 27 5 6 20 0 30 0 99 1 1"));

    private static KafkaTarget Target(string name) => new("127.0.0.1:9", "bench", KafkaProperties.Topic(Named(name).Class));

    private static Scenario Named(string name) => WorkloadCatalogue.All.SelectMany(w => w.Scenarios).Single(s => s.Name == name);
}
