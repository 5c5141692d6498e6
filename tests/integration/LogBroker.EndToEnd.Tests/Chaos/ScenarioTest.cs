using LogBroker.Chaos;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Runs a script of faults over a cluster under load, and judges everything that clients saw.</summary>
internal static class ScenarioTest
{
    /// <summary>A light load on two partitions: faults and elections count here, not records.</summary>
    public static ScenarioSettings Small { get; } = new()
    {
        Partitions = 2,
        Readers = 1,
        Writers =
        [
            new(1, true, TimeSpan.FromSeconds(30), 100),
            new(2, true, TimeSpan.FromSeconds(2), 60),
            new(3, false, TimeSpan.FromSeconds(2), 40),
        ],
    };

    /// <summary>The script must fire so many faults and see so many changes of leaders; what cannot be made here skips the test.</summary>
    public static async Task RunAsync(ScenarioSettings settings, int faults, int leaderChanges, Func<ChaosScenario, Task> script)
    {
        try
        {
            var stage = await IdleStages.TakeAsync(settings);
            try
            {
                await PlayAsync(settings, stage, faults, leaderChanges, script);
            }
            catch (Exception)
            {
                await stage.DisposeAsync();
                throw;
            }

            // Whoever made its network does not want it back.
            if (settings.Network is null)
            {
                IdleStages.GiveBack(stage);
            }
            else
            {
                await stage.DisposeAsync();
            }
        }
        catch (FaultUnavailableException e)
        {
            Assert.Skip(e.Message);
        }
    }

    /// <summary>Makes what the test needs of root, or skips it.</summary>
    public static async Task<T> OrSkipAsync<T>(Task<T> made)
    {
        try
        {
            return await made;
        }
        catch (FaultUnavailableException e)
        {
            Assert.Skip(e.Message);
            throw;
        }
    }

    /// <summary>Breaks, waits until it shows, mends.</summary>
    public static async Task FireAsync(this ChaosScenario scenario, Fault fault, Func<Task> until)
    {
        scenario.Note($"fault {fault.Number}: {fault.Name}");
        await fault.BeginAsync();
        await until();
        await fault.EndAsync();
    }

    private static async Task PlayAsync(
        ScenarioSettings settings, ChaosEnvironment stage, int faults, int leaderChanges, Func<ChaosScenario, Task> script)
    {
        await using var scenario = await ChaosScenario.StartAsync(settings, stage);
        try
        {
            await script(scenario);
        }
        catch (TimeoutException e)
        {
            throw new InvalidOperationException($"{e.Message}\n{scenario.TailOfLogs()}", e);
        }

        var outcome = await scenario.FinishAsync(new CheckOptions
        {
            AcksMin = 200,
            ReadsMin = 200,
            FaultsMin = faults,
            LeaderChangesMin = leaderChanges,
        });
        Assert.True(outcome.IsValid, outcome.ToString());
    }
}
