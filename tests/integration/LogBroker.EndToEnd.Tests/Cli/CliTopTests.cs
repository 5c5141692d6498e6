using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.RegularExpressions;
using LogBroker.Cli;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>top</c>.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed partial class CliTopTests(CliBroker broker)
{
    [Fact]
    public void A_stale_offset_and_a_new_partition_do_not_count_as_growth()
    {
        var time = new FakeTimeProvider();
        var growth = new RateTracker(time, mayShrink: false);
        double? SampleRate(params long[] ends)
        {
            time.Advance(TimeSpan.FromSeconds(2));
            growth.BeginSample();
            return growth.PerSecond(ends.Select((end, partition) => (("t", "", partition), end)));
        }

        Assert.Null(SampleRate(100));
        Assert.Equal(5, SampleRate(110, 5000));
        Assert.Equal(1, SampleRate(0, 5002));
        Assert.Equal(10, SampleRate(150, 5002));
    }

    [Fact]
    public async Task Without_a_terminal_one_snapshot_is_printed()
    {
        string topic = await broker.NewTopic();
        (await broker.RunWith("a\nb\nc\n", "produce", topic)).MustSucceed();
        (await broker.Run("consume", topic, "-g", topic, "-n", "1")).MustSucceed();
        using var snapshot = JsonDocument.Parse((await broker.Run("top", "-d", "100ms", "-o", "json")).MustSucceed().Output);
        JsonElement Row(string list, string name) =>
            snapshot.RootElement.GetProperty(list).EnumerateArray().Single(r => r.GetProperty(name).GetString() == topic);

        Assert.Equal(3, Row("topics", "topic").GetProperty("records").GetInt64());
        Assert.Equal(0, Row("topics", "topic").GetProperty("recordsPerSecond").GetDouble());
        Assert.Equal(2, Row("groups", "group").GetProperty("lagRecords").GetInt64());
        Assert.Equal("online", snapshot.RootElement.GetProperty("nodes")[0].GetProperty("state").GetString());
    }

    [Fact]
    public async Task The_screen_reacts_to_keys_and_resizing_and_is_restored_on_exit()
    {
        (await broker.Run("topic", "create", "zzz-last-by-name", "-p", "1")).MustSucceed();
        var screen = new Screen();
        Task<CliRun> running = CliRun.With(["top", "-d", "1h"], isTerminal: true, environment: broker.Environment, screen: screen);
        screen.Keys.Enqueue(new ConsoleKeyInfo('\0', ConsoleKey.LeftArrow, false, false, false));
        screen.Keys.Enqueue(new ConsoleKeyInfo('r', ConsoleKey.R, false, false, false));
        try
        {
            await Wait.UntilAsync(() => screen.Shown is [_, _, _, var first, ..] && first.StartsWith("zzz-last", StringComparison.Ordinal));
            foreach ((int width, int height) in new[] { (40, 15), (12, 5), (1, 1), (200, 60) })
            {
                screen.Size = (width, height);
                await Wait.UntilAsync(() => screen.Shown.Length == height && screen.Shown.All(line => line.Length <= width));
            }
        }
        finally
        {
            screen.Keys.Enqueue(new ConsoleKeyInfo('\u0003', ConsoleKey.C, false, false, true));
        }

        Assert.Equal(new CliRun(130, "", ""), await running);
        Assert.True(screen.IsGivenBack);
    }

    private sealed partial class Screen : IFullScreen
    {
        public ConcurrentQueue<ConsoleKeyInfo> Keys { get; } = new();

        public (int Width, int Height) Size { get; set; } = (100, 30);

        public string[] Shown { get; private set; } = [];

        public bool IsGivenBack { get; private set; }

        public ConsoleKeyInfo? ReadKey() => Keys.TryDequeue(out ConsoleKeyInfo key) ? key : null;

        public void Show(IReadOnlyList<string> lines) => Shown = [.. lines.Select(line => Style().Replace(line, ""))];

        public void Dispose() => IsGivenBack = true;

        [GeneratedRegex(@"\e\[\d+m")]
        private static partial Regex Style();
    }
}
