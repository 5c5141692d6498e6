namespace LogBroker.Features.Tests;

/// <summary>Fault 1, one node: kill -9 at random moments under load.</summary>
[Guarantee("Acknowledged means durable")]
public sealed class KillUnderLoadTests
{
    private const int PartitionsCount = 3;
    private const int Seed = 20_241;
    private const int RoundsFew = 4;

    [Fact]
    [Guarantee("No duplicates and no reordering")]
    public Task Fault1_every_acknowledged_record_survives_kill_9_exactly_once_in_order_and_the_others_come_at_most_once() =>
        KillAsync(TestEffort.Seeds(RoundsFew), "auto");

    [HeavyFact]
    public Task Fault1_acknowledged_records_survive_kill_9_on_the_portable_disk() =>
        KillAsync(TestEffort.HeavySeeds(RoundsFew), "portable");

    [HeavyFact]
    public Task Fault1_each_disk_implementation_recovers_the_files_of_the_other_after_kill_9() =>
        KillAsync(TestEffort.HeavySeeds(RoundsFew), "portable", "auto");

    private static async Task KillAsync(int roundsCount, params string[] disksInTurn)
    {
        Platform.RequireLinux("it sends SIGKILL");
        using var directory = new TestDirectory();
        string data = directory.File("data");
        var random = new Random(Seed);
        var writers = new PartitionWriter[PartitionsCount];
        for (int round = 0; round < roundsCount; round++)
        {
            await using var server = await ServerProcess.StartAsync(data, ["--storage:disk", disksInTurn[round % disksInTurn.Length]]);
            await using var client = new TestClient(server);
            if (round == 0)
            {
                // Small segments, so that some kills happen during a segment roll.
                await client.CreateTopicAsync("orders", PartitionsCount, ("segment.bytes", "65536"));
                for (int i = 0; i < PartitionsCount; i++)
                {
                    writers[i] = await PartitionWriter.CreateAsync(client, "orders", i);
                }
            }

            foreach (var writer in writers)
            {
                writer.CheckRecovered(await ReadAllAsync(client, writer.Partition));
            }

            int acknowledgedMin = random.Next(1, 400);
            var running = writers.Select(writer => writer.WriteUntilBrokenAsync(client, acknowledgedMin)).ToList();
            await Task.WhenAll(writers.Select(writer => writer.ReachedAsync(running)));
            await server.KillAsync();
            await Task.WhenAll(running);
        }

        await using var last = await ServerProcess.StartAsync(data, ["--storage:disk", disksInTurn[0]]);
        await using var reader = new TestClient(last);
        foreach (var writer in writers)
        {
            writer.CheckRecovered(await ReadAllAsync(reader, writer.Partition));
            await writer.FinishAsync(reader);
            writer.CheckComplete(await ReadAllAsync(reader, writer.Partition));
        }

        Assert.True(writers.Sum(writer => writer.UnansweredCount) > 0, "no kill met a batch in flight: the test showed nothing");
        Assert.Equal(0, await last.StopAsync());
    }

    private static async Task<List<(long Offset, string Value)>> ReadAllAsync(TestClient client, int partition)
    {
        var records = new List<(long Offset, string Value)>();
        while (true)
        {
            var fetched = await client.FetchAsync("orders", partition, records.Count, bytesMax: 8 << 20);
            Assert.Null(fetched.Error);
            Assert.True(records.Count <= fetched.HighWatermark, $"{records.Count} records are in front of {fetched.HighWatermark}");
            if (records.Count == fetched.HighWatermark)
            {
                return records;
            }

            records.AddRange(TestClient.Records(fetched.Batches).Where(record => record.Offset >= records.Count));
        }
    }
}
