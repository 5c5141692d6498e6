using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests.Groups;

/// <summary>
/// Fault 35: a rebalance storm with zombies, in its short form: members as processes are killed, stopped and continued, added and told to
/// leave, and the node that coordinates is killed, while records are written. <c>tests/integration/chaos/run.sh --storm</c> is the long
/// form.
/// </summary>
public sealed class RebalanceStormTests
{
    [HeavyTheory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Fault35_no_record_is_skipped_and_a_fenced_member_cannot_commit(int nodes)
    {
        var settings = new StormSettings { Seed = 35, Time = TestEffort.Length(TimeSpan.FromSeconds(8)), NodesCount = nodes };
        using var progress = new StringWriter();
        var (outcome, fired) = await StormRun.RunAsync(settings, progress);
        Assert.True(outcome.IsValid, StormReport.Of(settings, outcome, fired, "the test"));
    }
}
