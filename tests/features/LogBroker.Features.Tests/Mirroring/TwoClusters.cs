
namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Gives each test the brokers "east", whose topic orders has the records a, b and c, and "west", which is empty.</summary>
public abstract class TwoClusters : IAsyncLifetime
{
    internal LogBrokerTestServer East { get; private set; } = null!;

    internal LogBrokerTestServer West { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        East = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { ServesKafka = true });
        West = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { ServesKafka = true });
        await SucceedAsync("topic create orders -p 1 -s east:7070");
        await ProduceAsync("east", "a\nb\nc");
    }

    public async ValueTask DisposeAsync()
    {
        await East.DisposeAsync();
        await West.DisposeAsync();
    }

    internal Task<CliRun> RunAsync(string line, CancellationToken ctrlC = default) => CliRun.With(WordsOf(line), interrupted: ctrlC);

    internal async Task<CliRun> SucceedAsync(string line) => (await RunAsync(line)).MustSucceed();

    internal async Task ProduceAsync(string cluster, string lines) =>
        (await CliRun.With(WordsOf($"produce orders -s {cluster}:7070"), lines + "\n")).MustSucceed();

    internal async Task<string> ConsumeAsync(string cluster, string options = "") =>
        (await CliRun.With([.. WordsOf($"consume orders -s {cluster}:7070 {options}"), "-f", "%o %v"])).Output;

    private string[] WordsOf(string line) => line.Replace("east:7070", East.Servers).Replace("east:9092", East.KafkaServers)
        .Replace("west:7070", West.Servers).Replace("west:9092", West.KafkaServers).Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
