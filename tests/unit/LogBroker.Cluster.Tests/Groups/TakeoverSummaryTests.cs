namespace LogBroker.Cluster.Tests;

public sealed class TakeoverSummaryTests
{
    [Fact]
    public void Forty_coordinators_that_start_together_log_one_line()
    {
        var log = new RecordingLoggers();
        var line = new TakeoverSummary(log);

        for (int nowMs = 0; nowMs < 10_000; nowMs += 50)
        {
            if (nowMs < 40 * 50)
            {
                line.Add(groups: nowMs == 0 ? 3 : 0, nowMs);
            }

            line.Tick(nowMs);
        }

        Assert.Equal(["Took over 3 consumer groups, from 40 partitions of __consumer_offsets"], log.Lines);
    }
}
