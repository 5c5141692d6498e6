using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Tests.Kafka;

public sealed class ConsumerPerfOutputTests
{
    private const string Summary =
        "start.time, end.time, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, "
        + "rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec\n"
        + "2026-11-25 15:36:22:458, 2026-11-25 15:36:29:594, 878.9492, 123.1711, 900044, 126127.2422, "
        + "4213, 2923, 300.7011, 307917.8926\n";

    private const string ProgressHeader =
        "time, threadId, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, "
        + "rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec";

    [Fact]
    public void Join_time_and_fetch_time_are_parsed_separately()
    {
        ConsumerSummary summary = ConsumerPerfOutput.Summary(Summary);
        Assert.Equal(900_044, summary.Records);
        Assert.Equal(4.213, summary.JoinSeconds);
        Assert.Equal(2.923, summary.FetchSeconds);
        Assert.Equal(new DateTime(2026, 11, 25, 15, 36, 26, 671), summary.FetchStart);
        Assert.Equal(summary.FetchSeconds, (summary.End - summary.FetchStart).TotalSeconds, 3);
    }

    [Fact]
    public void Output_without_figures_is_refused() =>
        Assert.Contains("no figures", Assert.Throws<BenchException>(() => ConsumerPerfOutput.Summary(ProgressHeader)).Message);
}
