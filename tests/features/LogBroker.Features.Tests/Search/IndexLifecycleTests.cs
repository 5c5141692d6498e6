using LogBroker.Client;
using static LogBroker.Features.Tests.SearchTopics;
using static LogBroker.Features.Tests.TestMatcher;

namespace LogBroker.Features.Tests;

/// <summary>The index files of a broker on a real disk, as they are built, damaged and deleted. Rules: docs/internals/search.md.</summary>
public sealed class IndexLifecycleTests : IAsyncLifetime
{
    private static readonly LogBrokerTestServerOptions Options = new()
    {
        InMemory = false,
        Configuration = new Dictionary<string, string> { ["Storage:CleanerInterval"] = "20ms", ["TopicDefaults:Durability"] = "memory" },
    };

    private LogBrokerTestServer _server = null!;
    private LogBrokerClient _client = null!;

    private LogBrokerTestNode Node => _server.Nodes[0];

    public async ValueTask InitializeAsync()
    {
        _server = await LogBrokerTestServer.StartAsync(Options);
        _client = _server.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
    }

    [HeavyFact]
    public async Task I1_Random_searches_return_the_same_with_the_index_without_it_and_with_half_of_it()
    {
        var random = new Random(11);
        var search = new RandomSearch(random, rareWords: 3_000);
        PlainRecord[] records = [.. Enumerable.Range(0, 8_000).Select(_ => search.NextRecord())];
        string[] topics =
        [
            await _client.CreateAsync("none", 2),
            await _client.CreateAsync("half", 2, "search.index=true"),
            await _client.CreateAsync("whole", 2, "search.index=true"),
        ];
        DateTimeOffset start = DateTimeOffset.UtcNow.AddHours(-1);
        IEnumerable<ProducerRecord> written = records.Select((r, i) => new ProducerRecord(Bytes(r.Key), r.Value)
        {
            Partition = i % 2,
            Headers = [new("source", Bytes(r.Source))],
            Timestamp = start.AddMilliseconds(i),
        });
        foreach (string topic in topics)
        {
            await _client.WriteAsync(topic, written.Take(4_000));
            await _client.WriteAsync(topic, written.Skip(4_000), Compression.Lz4);
        }

        await Task.WhenAll(topics[1..].Select(topic => _client.UntilIndexedAsync(topic, 2)));

        // A full disk keeps the deleted files from being rebuilt.
        Node.IsDiskFull = true;
        Array.ForEach([.. IndexFiles("half").Where((_, i) => i % 2 == 0)], File.Delete);
        long[] skipped = new long[topics.Length];
        for (int round = 0; round < TestEffort.HeavySeeds(60); round++)
        {
            (string text, Func<PlainRecord, bool> naive) = search.NextQuery(records);
            (int from, int until) = round % 3 == 0 ? (random.Next(2_000), 2_000 + random.Next(2_000)) : (0, 4_000);
            SearchQuery query = new() { Query = text, NewestFirst = round % 2 == 0, From = Position.At(from), Until = Position.At(until) };
            IEnumerable<(int, long)> expected =
                Enumerable.Range(2 * from, 2 * (until - from)).Where(i => naive(records[i])).Select(i => (i % 2, i / 2L));
            expected = [.. query.NewestFirst ? expected.Reverse() : expected.Order()];
            for (int i = 0; i < topics.Length; i++)
            {
                var found = await _client.FindAsync(topics[i], query);
                Assert.True(expected.SequenceEqual(found.Matches), $"{text} in {topics[i]}, round {round}");
                skipped[i] += found.Progress.RecordsSkipped;
            }
        }

        Assert.Equal(0, skipped[0]);
        Assert.InRange(skipped[1], skipped[2] / 10, skipped[2] * 9 / 10);
        Assert.InRange(skipped[2], 80_000, long.MaxValue);
        Node.IsDiskFull = false;
        await _client.UntilIndexedAsync("half", 2);
    }

    [HeavyFact]
    public async Task I10_Damaged_files_are_rebuilt_and_intact_ones_are_kept_over_a_restart()
    {
        string topic = await FillAsync("damaged", "a");
        await Node.KillAsync();
        string[] files = IndexFiles(topic);
        var longAgo = new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        Array.ForEach(files, file => File.SetLastWriteTimeUtc(file, longAgo));
        byte[] third = File.ReadAllBytes(files[2]);
        third[^1] ^= 1;
        File.WriteAllBytes(files[0], []);
        File.WriteAllBytes(files[1], File.ReadAllBytes(files[3]));
        File.WriteAllBytes(files[2], third);
        await Node.StartAsync();

        await Wait.UntilAsync(async () =>
        {
            var found = await _client.FindAsync(topic, string.Join(" or ", Enumerable.Range(0, 60).Select(i => $"a{i * 100}")));
            Assert.Equal(Enumerable.Range(0, 60).Select(i => (0, i * 100L)), found.Matches);
            try
            {
                return File.ReadAllBytes(files[2]).LastOrDefault() != third[^1];
            }
            catch (FileNotFoundException)
            {
                return true;
            }
        });
        await _client.UntilIndexedAsync(topic);
        Assert.Contains(IndexFiles(topic), file => File.GetLastWriteTimeUtc(file) == longAgo);
    }

    /// <summary>The log is first shorter than the indexed one, and then has the same offsets and epochs, but other records.</summary>
    [HeavyFact]
    public async Task I10_An_old_log_that_was_restored_under_a_new_index_is_indexed_again()
    {
        string topic = await _client.CreateAsync("restored", 1, "search.index=true");
        string data = Directory.GetDirectories(_server.DirectoryPath!).Single();
        await Node.StopAsync();
        Copy(data, data + ".backup");
        await Node.StartAsync();
        await FillAsync(topic, "lost");
        await Node.StopAsync();
        Dictionary<string, byte[]> newIndex = IndexFiles(topic).ToDictionary(file => file, File.ReadAllBytes);

        Directory.Delete(data, recursive: true);
        Directory.Move(data + ".backup", data);
        Directory.CreateDirectory(Path.GetDirectoryName(newIndex.Keys.First())!);
        Assert.All(newIndex, file => File.WriteAllBytes(file.Key, file.Value));
        await Node.StartAsync();
        await Wait.UntilAsync(() => IndexFiles(topic).Length == 0);

        // Now the log reaches as far as the files do.
        await FillAsync(topic, "kept");
        await Node.StopAsync();
        Array.ForEach(IndexFiles(topic), File.Delete);
        Assert.All(newIndex, file => File.WriteAllBytes(file.Key, file.Value));
        await Node.StartAsync();

        await _client.UntilIndexedAsync(topic);
        Assert.Equal([(0, 10), (0, 3_000)], (await _client.FindAsync(topic, "kept10 or kept3000 or lost20")).Matches);
    }

    [HeavyFact]
    public async Task I10_Index_files_are_deleted_with_their_records_their_setting_or_their_topic()
    {
        string topic = await FillAsync("leaving", "a");
        string first = IndexFiles(topic)[0];
        await _client.Topics.DeleteRecordsAsync(topic, new Dictionary<int, long> { [0] = 4_001 });
        await Wait.UntilAsync(() => IndexFiles(topic).All(file => long.Parse(Path.GetFileNameWithoutExtension(file)[21..]) > 4_001));
        Assert.Equal([(0, 4_001)], (await _client.FindAsync(topic, "a5 or a4000 or a4001")).Matches);

        await _client.Topics.UpdateAsync(topic, new Dictionary<string, string> { ["search.index"] = "false" });
        await Wait.UntilAsync(() => !Directory.Exists(Path.GetDirectoryName(first)));
        Assert.Equal(0, (await _client.FindAsync(topic, "a5000")).Progress.BytesSkipped);

        // As if the node had stopped before it could delete a file.
        await Node.StopAsync();
        Directory.CreateDirectory(Path.GetDirectoryName(first)!);
        File.WriteAllBytes(first, [1]);
        await Node.StartAsync();
        await Wait.UntilAsync(() => !Directory.Exists(Path.GetDirectoryName(first)));

        await _client.Topics.UpdateAsync(topic, new Dictionary<string, string> { ["search.index"] = "true" });
        await _client.UntilIndexedAsync(topic);
        string topicDirectory = Path.GetFullPath(first + "/../../..");
        await _client.Topics.DeleteAsync(topic);
        await Wait.UntilAsync(() => !Directory.Exists(topicDirectory));
    }

    [HeavyFact]
    public async Task I8_A_slow_topic_gets_small_files_that_are_merged()
    {
        string topic = await _client.CreateAsync("slow", 1, "search.index=true");
        for (int round = 0; round < 12; round++)
        {
            await _client.WriteAsync(topic, Enumerable.Range(100 * round, 100).Select(i => Text($"a{i} {i,60}")));
            await _client.UntilIndexedAsync(topic);
        }

        await Wait.UntilAsync(() => IndexFiles(topic).Length < 9);
        Assert.Equal([(0, 0), (0, 650), (0, 1_199)], (await _client.FindAsync(topic, "a0 or a650 or a1199")).Matches);
    }

    [HeavyFact]
    public async Task I8_Followers_index_too_so_a_new_leader_skips_blocks()
    {
        await using LogBrokerTestServer cluster = await LogBrokerTestServer.StartAsync(Options with { Nodes = 3 });
        await using LogBrokerClient client = cluster.CreateClient();
        string topic = await client.CreateAsync("replicated", 1, "search.index=true");
        await client.WriteAsync(topic, Enumerable.Range(0, 2_000).Select(i => Text($"a{i} {i,60}")));
        await Wait.UntilAsync(() => Directory.GetDirectories(cluster.DirectoryPath!).All(
            node => Directory.GetFiles(Path.Combine(node, "topics"), "*.words", SearchOption.AllDirectories).Length > 0));

        await cluster.SettleAsync();
        await cluster.Nodes[(await client.Cluster.GetMetadataAsync([topic])).Topics[0].Partitions[0].LeaderNodeId - 1].KillAsync();
        await client.UntilIndexedAsync(topic);
        Assert.Equal([(0, 77)], (await client.FindAsync(topic, "a77")).Matches);
    }

    [HeavyFact]
    public async Task I10_A_follower_whose_log_is_reset_drops_its_files_and_indexes_what_it_copies()
    {
        await using LogBrokerTestServer cluster = await LogBrokerTestServer.StartAsync(Options with { Nodes = 3 });
        await using LogBrokerClient client = cluster.CreateClient();
        string topic = await client.CreateAsync("reset", 1, "search.index=true");
        await client.WriteAsync(topic, Enumerable.Range(0, 1_000).Select(i => Text($"a{i} {i,60}")));
        await cluster.SettleAsync();
        int follower = ((await client.Cluster.GetMetadataAsync([topic])).Topics[0].Partitions[0].LeaderNodeId % 3) + 1;
        string topics = Path.Combine(Directory.GetDirectories(cluster.DirectoryPath!).Order().ElementAt(follower - 1), "topics");
        long[] Starts() =>
            [.. Directory.GetFiles(topics, "*.words", SearchOption.AllDirectories).Select(f => long.Parse(Path.GetFileName(f)[..20]))];
        await Wait.UntilAsync(() => Starts().Length > 0);

        await cluster.Nodes[follower - 1].StopAsync();
        await client.WriteAsync(topic, Enumerable.Range(1_000, 3_000).Select(i => Text($"a{i} {i,60}")));
        await client.Topics.DeleteRecordsAsync(topic, new Dictionary<int, long> { [0] = 3_000 });
        await cluster.Nodes[follower - 1].StartAsync();
        await Wait.UntilAsync(() => Starts() is [_, ..] starts && starts.Min() > 1_000);
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        Array.ForEach(Directory.GetFiles(from), file => File.Copy(file, Path.Combine(to, Path.GetFileName(file))));
        Array.ForEach(Directory.GetDirectories(from), directory => Copy(directory, Path.Combine(to, Path.GetFileName(directory))));
    }

    private string[] IndexFiles(string topic) =>
    [
        .. Directory.GetDirectories(Path.Combine(Directory.GetDirectories(_server.DirectoryPath!).Order().First(), "topics"), topic + "~*")
            .SelectMany(directory => Directory.GetFiles(directory, "*.words", SearchOption.AllDirectories)).Order(),
    ];

    /// <summary>Indexes after the last write, so that the files are whole, and none is merged later.</summary>
    private async Task<string> FillAsync(string topic, string word)
    {
        await _client.CreateAsync(topic, 1);
        await _client.Topics.UpdateAsync(topic, new Dictionary<string, string> { ["search.index"] = "false" });
        await _client.WriteAsync(topic, Enumerable.Range(0, 6_000).Select(i => Text($"{word}{i} {i,60}")));
        await _client.Topics.UpdateAsync(topic, new Dictionary<string, string> { ["search.index"] = "true" });
        await _client.UntilIndexedAsync(topic);
        return topic;
    }
}
