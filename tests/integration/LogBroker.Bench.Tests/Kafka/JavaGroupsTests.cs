using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Tests.Kafka;

public sealed class JavaGroupsTests
{
    /// <summary>Of Kafka 4.3.1.</summary>
    private const string Log = """
        INFO org.apache.kafka.storage.internals.log.LogCleaner$CleanerThread [kafka-log-cleaner-thread-0]:
        	Log cleaner thread 0 cleaned log bench-0 (dirty section = [0, 945120])
        	1,000.1 MB of log processed in 2.5 seconds (400.0 MB/sec).
        	Indexed 1,000.1 MB in 1.1 seconds (900.3 Mb/sec, 44.4% of total time)
        """;

    [Fact]
    public void What_the_cleaner_did_is_read_from_its_log()
    {
        Assert.Equal((1000.1, 2.5), JavaGroups.Cleaned(Log, "bench"));
        Assert.Null(JavaGroups.Cleaned(Log, "other"));
        Assert.Null(JavaGroups.Cleaned("", "bench"));
    }

    [Fact]
    public void Each_step_is_measured_with_both_group_protocols()
    {
        string classic = string.Join(' ', JavaGroups.Options("127.0.0.1:9", "t", "java", Named("GROUP-death")));
        Assert.Contains("client=java protocol=classic partitions=4 members=2 groups=1 repeats=1 rate=1000", classic);
        Assert.EndsWith("sessionMs=6000", classic);
        Assert.Contains(
            "protocol=consumer", string.Join(' ', JavaGroups.Options("127.0.0.1:9", "t", "java-kip848", Named("GROUP-join"))));
    }

    [Fact]
    public void The_broker_is_set_up_for_the_step()
    {
        var alone = new KafkaMembers([1], [2]);
        Assert.Contains("group.consumer.session.timeout.ms=6000", KafkaProperties.Broker(alone, 0, "d", Named("GROUP-death")));
        string joining = KafkaProperties.Broker(alone, 0, "d", Named("GROUP-join"));
        Assert.DoesNotContain("group.initial.rebalance.delay.ms", joining);
        Assert.DoesNotContain("session.timeout", joining);
        Assert.Equal("compact", KafkaProperties.Topic(Named("COMPACT-B"))["cleanup.policy"]);
    }

    private static Scenario Named(string name) => WorkloadCatalogue.All.SelectMany(w => w.Scenarios).Single(s => s.Name == name);
}
