using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// Three nodes that a scenario left whole, for the next one: they have started, compiled what they run, and know each other. The last ones
/// end with the tests.
/// </summary>
public sealed class IdleStages : IAsyncDisposable
{
    private static readonly Lock Gate = new();
    private static readonly List<ChaosEnvironment> Idle = [];

    /// <summary>One that suits, or a new one.</summary>
    internal static async Task<ChaosEnvironment> TakeAsync(ScenarioSettings settings)
    {
        lock (Gate)
        {
            if (Idle.Find(stage => stage.Suits(settings)) is { } idle)
            {
                Idle.Remove(idle);
                return idle;
            }
        }

        return await ChaosEnvironment.StartAsync(settings);
    }

    /// <summary>Only a scenario that ended well gives its stage back.</summary>
    internal static void GiveBack(ChaosEnvironment stage)
    {
        lock (Gate)
        {
            Idle.Add(stage);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var stage in Idle)
        {
            await stage.DisposeAsync();
        }
    }
}

/// <summary>Scenarios that can be played on one stage, one after the other.</summary>
[CollectionDefinition(Name)]
public sealed class ScenarioDefinition
{
    public const string Name = "scenarios";
}
