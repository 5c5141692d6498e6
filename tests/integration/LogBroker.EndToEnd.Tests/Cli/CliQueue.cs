using System.Text.Json;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>A queue of one test, on a topic of the same name, and the commands for it.</summary>
internal sealed record CliQueue(CliBroker Broker, string Name)
{
    public static CliQueue Unused(CliBroker broker) => new(broker, $"queue-{Guid.NewGuid():N}");

    /// <summary>Creates a queue that retries without a backoff, with one record per line.</summary>
    public static async Task<CliQueue> With(CliBroker broker, string lines, params string[] options)
    {
        CliQueue queue = Unused(broker);
        (await queue.Run("create", ["-p", "1", "--backoff", "0", .. options])).MustSucceed();
        await queue.Produce(lines);
        return queue;
    }

    public Task<CliRun> Run(string command, params string[] options) => Broker.Run(["queue", command, Name, .. options]);

    public async Task Produce(string lines, params string[] options) =>
        (await Broker.RunWith(lines, ["produce", Name, .. options])).MustSucceed();

    public async Task<JsonElement> Json(string command, params string[] options) =>
        JsonElement.Parse((await Run(command, ["-o", "json", .. options])).MustSucceed().Output);

    /// <summary>Waits until a count of <c>describe</c> has this value.</summary>
    public Task Until(string count, long value) => Wait.UntilAsync(
        async () => (await Run("describe")).Output.Contains($"\n{count}\t{value}\n", StringComparison.Ordinal),
        what: () => $"{count} is {value}");

    /// <summary>The value, state and failures of each unfinished record.</summary>
    public async Task<string[]> Peek() =>
    [
        .. (await Json("peek")).GetProperty("entries").EnumerateArray()
            .Select(entry => $"{entry.GetProperty("value")} {entry.GetProperty("state")} {entry.GetProperty("failures")}"),
    ];

    public async Task<JsonElement[]> DeadLetters() => [.. (await Json("peek", "--dead")).GetProperty("deadLetters").EnumerateArray()];
}
