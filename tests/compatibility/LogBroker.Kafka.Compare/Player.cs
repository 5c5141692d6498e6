using System.Net.Sockets;

namespace LogBroker.Kafka.Compare;

/// <summary>Runs scenarios against a broker.</summary>
internal static class Player
{
    /// <summary>Runs a scenario at each of its version levels in turn.</summary>
    /// <param name="address">HOST:PORT of the broker.</param>
    /// <param name="script">The scenario.</param>
    public static async Task<Recording> PlayAsync(string address, ScenarioScript script)
    {
        var steps = new List<RecordedStep>();
        foreach (var level in script.Levels)
        {
            await using var scenario = await Scenario.OpenAsync(address, script.Name, level);
            string end = "";
            try
            {
                await script.PlayAsync(scenario);
                await scenario.Stage.ClearAsync();
            }
            catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or KafkaFormatException)
            {
                end = $"the scenario ended early: {e.Message}";
            }

            var text = new ResponseText(scenario.Suffix, scenario.BaseMs, scenario.Stage.Ids);
            steps.AddRange(scenario.Steps.Select(step => new RecordedStep(
                $"[{level.ToString().ToLowerInvariant()}] {step.What}: {step.Request}",
                step.Response is null ? [step.Outcome] : text.Of(step.Response))));
            if (end.Length > 0)
            {
                steps.Add(new RecordedStep($"[{level.ToString().ToLowerInvariant()}] the end", [end]));
            }
        }

        return new Recording(script.Name, steps);
    }
}

/// <summary>A named sequence of requests.</summary>
/// <param name="Name">Its name, and that of its file.</param>
/// <param name="PlayAsync">Sends the requests.</param>
internal sealed record ScenarioScript(string Name, Func<Scenario, Task> PlayAsync)
{
    /// <summary>The version levels at which it runs.</summary>
    public IReadOnlyList<VersionLevel> Levels { get; init; } = Enum.GetValues<VersionLevel>();
}
