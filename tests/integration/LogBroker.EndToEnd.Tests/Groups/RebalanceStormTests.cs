using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests.Groups;

/// <summary>
/// Fault 35: a short rebalance storm with zombies. While records are written, member processes are killed, paused, resumed, added and
/// shut down, and the coordinator is killed. <c>tests/integration/chaos/run.sh --storm</c> is the long form.
/// </summary>
public sealed class RebalanceStormTests
{
    [HeavyTheory]
    [InlineData(1)]
    [InlineData(3)]
    [Guarantee("Consumers see committed records in order")]
    public async Task Fault35_no_record_is_skipped_and_a_fenced_member_cannot_commit(int nodes)
    {
        var settings = new StormSettings { Seed = 35, Time = TestEffort.Length(TimeSpan.FromSeconds(8)), NodesCount = nodes };
        using var progress = new StringWriter();
        var (outcome, _) = await StormRun.RunAsync(settings, progress);
        Assert.True(outcome.IsValid, outcome.ToString());
    }

    /// <summary>This storm fails because no member is killed in it.</summary>
    [HeavyFact]
    public async Task A_mixed_storm_that_fails_keeps_the_debug_logs_of_its_members()
    {
        var settings = new StormSettings { Seed = 1, Time = TimeSpan.Zero, NodesCount = 1, MemberKinds = StormSettings.Mixed };
        StormOutcome outcome;
        await using (StormScenario scenario = await StormScenario.StartAsync(settings, members: 2))
        {
            outcome = await scenario.FinishAsync(settings.Minimum);
        }

        try
        {
            Assert.Contains($"are kept in {outcome.Directory}", outcome.ToString(), StringComparison.Ordinal);
            Assert.Contains("|CGRPSTATE|", File.ReadAllText(Path.Combine(outcome.Directory, "member1.log")), StringComparison.Ordinal);
            Assert.Contains("SDK Debug: ", File.ReadAllText(Path.Combine(outcome.Directory, "member2.log")), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(outcome.Directory, recursive: true);
        }
    }
}
