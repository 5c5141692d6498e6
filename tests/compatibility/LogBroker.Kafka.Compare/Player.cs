using System.Net.Sockets;

namespace LogBroker.Kafka.Compare;

/// <summary>Plays scenes against a broker.</summary>
internal static class Player
{
    /// <summary>Plays a scene in all its versions, one after the other.</summary>
    /// <param name="address">HOST:PORT of the broker.</param>
    /// <param name="script">The scene.</param>
    public static async Task<Recording> PlayAsync(string address, SceneScript script)
    {
        var steps = new List<RecordedStep>();
        foreach (var level in script.Levels)
        {
            await using var scene = await Scene.OpenAsync(address, script.Name, level);
            string end = "";
            try
            {
                await script.PlayAsync(scene);
                await scene.Stage.ClearAsync();
            }
            catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or KafkaFormatException)
            {
                end = $"the scene ended early: {e.Message}";
            }

            var text = new ResponseText(scene.Suffix, scene.BaseMs, scene.Stage.Ids);
            steps.AddRange(scene.Steps.Select(step => new RecordedStep(
                $"[{level.ToString().ToLowerInvariant()}] {step.What}: {step.Request}",
                step.Answer is null ? [step.Outcome] : text.Of(step.Answer))));
            if (end.Length > 0)
            {
                steps.Add(new RecordedStep($"[{level.ToString().ToLowerInvariant()}] the end", [end]));
            }
        }

        return new Recording(script.Name, steps);
    }
}

/// <summary>A scene: what is asked, one after the other.</summary>
/// <param name="Name">Its name, and that of its file.</param>
/// <param name="PlayAsync">Asks.</param>
internal sealed record SceneScript(string Name, Func<Scene, Task> PlayAsync)
{
    /// <summary>The versions in which it is played.</summary>
    public IReadOnlyList<VersionLevel> Levels { get; init; } = Enum.GetValues<VersionLevel>();
}
