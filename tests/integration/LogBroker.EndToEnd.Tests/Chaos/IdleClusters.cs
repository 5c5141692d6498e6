using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// A pool of healthy three-node clusters that scenarios reuse, to save startup, JIT compilation and bootstrap. The remaining clusters
/// stop when the tests end.
/// </summary>
public sealed class IdleClusters : IAsyncDisposable
{
    private static readonly Lock Gate = new();
    private static readonly List<ChaosEnvironment> Idle = [];

    /// <summary>Returns a matching idle cluster, or starts a new one.</summary>
    internal static async Task<ChaosEnvironment> TakeAsync(ScenarioSettings settings)
    {
        lock (Gate)
        {
            if (Idle.Find(cluster => cluster.Suits(settings)) is { } idle)
            {
                Idle.Remove(idle);
                return idle;
            }
        }

        return await ChaosEnvironment.StartAsync(settings);
    }

    /// <summary>Returns a cluster to the pool. Only a scenario that passed may do so.</summary>
    internal static void GiveBack(ChaosEnvironment cluster)
    {
        lock (Gate)
        {
            Idle.Add(cluster);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var cluster in Idle)
        {
            await cluster.DisposeAsync();
        }
    }
}

/// <summary>Scenarios that can run on the same cluster, one after the other.</summary>
[CollectionDefinition(Name)]
public sealed class ScenarioDefinition
{
    public const string Name = "scenarios";
}
