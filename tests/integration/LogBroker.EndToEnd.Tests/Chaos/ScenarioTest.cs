using LogBroker.Chaos;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Runs a script of faults on a cluster under load, and validates everything that the clients saw.</summary>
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

    /// <summary>
    /// The script must cause the given numbers of faults and leader changes. Skips the test if a fault is unavailable here.
    /// </summary>
    public static async Task RunAsync(ScenarioSettings settings, int faults, int leaderChanges, Func<ChaosScenario, Task> script)
    {
        try
        {
            var cluster = await IdleClusters.TakeAsync(settings);
            try
            {
                await PlayAsync(settings, cluster, faults, leaderChanges, script);
            }
            catch (Exception)
            {
                await cluster.DisposeAsync();
                throw;
            }

            // A cluster on the test's own network cannot be reused.
            if (settings.Network is null)
            {
                IdleClusters.GiveBack(cluster);
            }
            else
            {
                await cluster.DisposeAsync();
            }
        }
        catch (FaultUnavailableException e)
        {
            Assert.Skip(e.Message);
        }
    }

    /// <summary>Creates a resource that needs root, or skips the test.</summary>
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

    /// <summary>Injects a fault, waits for its effect, and heals it.</summary>
    public static async Task FireAsync(this ChaosScenario scenario, Fault fault, Func<Task> until)
    {
        scenario.Note($"fault {fault.Number}: {fault.Name}");
        await fault.BeginAsync();
        await until();
        await fault.EndAsync();
    }

    private static async Task PlayAsync(
        ScenarioSettings settings, ChaosEnvironment cluster, int faults, int leaderChanges, Func<ChaosScenario, Task> script)
    {
        await using var scenario = await ChaosScenario.StartAsync(settings, cluster);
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
