using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A short form of tests/integration/chaos/run.sh.</summary>
public sealed class ScheduledFaultsTests
{
    [HeavyFact]
    [Guarantee("No duplicates and no reordering")]
    [Guarantee("Consumers see committed records in order")]
    public async Task A_run_under_seeded_random_faults_has_no_anomaly()
    {
        var settings = new RunSettings
        {
            Seed = 20_262,
            Time = TestEffort.Length(TimeSpan.FromSeconds(8)),
            Scenario = ScenarioTest.Small with { HasImages = Environment.IsPrivilegedProcess },
        };
        using var progress = new StringWriter();
        var run = await ChaosRun.RunAsync(settings, progress);
        Assert.True(run.Outcome.IsValid, RunReport.Of(run, "the test"));
    }
}
