using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.TestTools;

/// <summary>
/// Writes, copies and checks the data directories in tests/golden. Earlier versions wrote them, and every later broker must read them.
/// </summary>
internal static class GoldenDirectory
{
    public const int LongCount = 126;
    public const int PackedCount = 40;
    public const int TrimmedTo = 4;

    /// <summary>Keeps producer state from expiring, because the directories are older than the default expiry.</summary>
    public const string NeverForget = "--Limits:ProducerExpiry=36500d";

    private const int TrimmedCount = 10;
    private const int PlainCount = 3;
    private const int IdempotentBatch = 4;

    /// <summary>Has a broker write a data directory, with a kill -9 in the middle and a clean shutdown at the end.</summary>
    /// <param name="data">The data directory.</param>
    /// <param name="wrapper">A program that starts the broker; see <see cref="ServerProcess.StartAsync"/>.</param>
    public static async Task WriteAsync(string data, string[]? wrapper = null)
    {
        await using (var first = await ServerProcess.StartAsync(data, wrapper: wrapper))
        {
            await using var client = new TestClient(first);
            (string, string) keep = ("retention.ms", "-1");
            await client.CreateTopicAsync("long", 1, keep, ("segment.bytes", "65536"), ("index.interval.bytes", "1024"));
            await client.CreateTopicAsync("packed", 2, keep);
            await client.CreateTopicAsync("trimmed", 1, keep);
            await client.CreateTopicAsync("plain", 1, keep, ("durability", "memory"), ("message.timestamp.type", "LogAppendTime"));
            await client.CreateTopicAsync("deleted", 1);
            for (int offset = 0; offset < LongCount / 2; offset += 3)
            {
                await SendAsync(client, "long", 0, GoldenRecords.Batch("long", offset, 3));
            }

            await first.KillAsync();
        }

        await using (var second = await ServerProcess.StartAsync(data, wrapper: wrapper))
        {
            await using var client = new TestClient(second);
            for (int offset = LongCount / 2; offset < LongCount; offset += 3)
            {
                await SendAsync(client, "long", 0, GoldenRecords.Batch("long", offset, 3));
            }

            await SendAsync(client, "packed", 0, GoldenRecords.Batch("packed", 0, PackedCount, CompressionCodec.Gzip));
            var producer = new ProducerId((await client.CallAsync(ProducerMethods.InitProducer, new InitProducerRequest())).ProducerId);
            for (int offset = 0; offset < PackedCount; offset += IdempotentBatch)
            {
                var batch = GoldenRecords.Batch("packed", offset, IdempotentBatch, producer: producer, sequence: offset);
                await SendAsync(client, "packed", 1, batch);
            }

            await SendAsync(client, "trimmed", 0, GoldenRecords.Batch("trimmed", 0, TrimmedTo));
            await SendAsync(client, "trimmed", 0, GoldenRecords.Batch("trimmed", TrimmedTo, TrimmedCount - TrimmedTo));
            var trim = new DeleteRecordsRequest { Topic = "trimmed" };
            trim.Partitions.Add(new DeleteRecordsPartition { BeforeOffset = TrimmedTo });
            await client.CallAsync(TopicMethods.DeleteRecords, trim);
            await SendAsync(client, "plain", 0, GoldenRecords.Batch("plain", 0, PlainCount));
            await client.CallAsync(TopicMethods.DeleteTopic, new DeleteTopicRequest { Name = "deleted" });
            Assert.Equal(0, await second.StopAsync());
        }
    }

    /// <summary>Saves a data directory in tests/golden.</summary>
    public static void Keep(string data, string name)
    {
        foreach (string log in Directory.GetFiles(data, "LOG*", SearchOption.AllDirectories))
        {
            File.Delete(log); // RocksDB's info log, which nothing reads
        }

        CopyTree(data, PathOf(name));
    }

    /// <summary>A copy that may be changed, in <c>data</c> below the directory that is returned.</summary>
    public static TestDirectory Copy(string name)
    {
        var directory = new TestDirectory();
        CopyTree(PathOf(name), directory.File("data"));
        File.Delete(directory.File("data/README.md"));
        return directory;
    }

    /// <summary>Produces a batch and asserts that it is accepted.</summary>
    public static async Task SendAsync(TestClient client, string topic, int partition, Google.Protobuf.ByteString records)
    {
        var ack = await client.ProduceAsync(new ProduceBatch { Topic = topic, Partition = partition, Records = records });
        Assert.True(ack.Error is null, ack.Error?.ToString());
    }

    /// <summary>Checks that every record can be read.</summary>
    public static async Task CheckRecordsAsync(TestClient client, int trimmedFrom)
    {
        await CheckAsync(client, "long", 0, 0, LongCount);
        await CheckAsync(client, "packed", 0, 0, PackedCount);
        await CheckAsync(client, "packed", 1, 0, PackedCount);
        await CheckAsync(client, "trimmed", 0, trimmedFrom, TrimmedCount);
        await CheckAsync(client, "plain", 0, 0, PlainCount);
    }

    private static async Task CheckAsync(TestClient client, string topic, int partition, int from, int to)
    {
        var records = new List<string>();
        while (records.Count < to - from)
        {
            var fetched = await client.FetchAsync(topic, partition, from + records.Count);
            Assert.True(fetched.Error is null, $"{topic}: {fetched.Error}");
            Assert.Equal((from, to), (fetched.LogStartOffset, fetched.HighWatermark));
            var more = GoldenRecords.Read(fetched.Batches.Memory);
            Assert.NotEmpty(more);
            records.AddRange(more);
        }

        Assert.Equal(GoldenRecords.Expected(topic, from, to), records);
    }

    /// <summary>Resends the last batch. The broker must recognize the duplicate and return its original offset.</summary>
    public static async Task CheckProducerAsync(TestClient client)
    {
        const int Last = PackedCount - IdempotentBatch;
        var fetched = await client.FetchAsync("packed", 1, Last);
        var producer = new RecordBatch(fetched.Batches.Span).ProducerId;
        var again = GoldenRecords.Batch("packed", Last, IdempotentBatch, producer: producer, sequence: Last);
        var ack = await client.ProduceAsync(new ProduceBatch { Topic = "packed", Partition = 1, Records = again });
        Assert.True(ack.Error is null, ack.Error?.ToString());
        Assert.Equal((Last, true), (ack.Receipt.BaseOffset, ack.Receipt.Duplicate));
        var other = await client.CallAsync(ProducerMethods.InitProducer, new InitProducerRequest());
        Assert.NotEqual(producer.Value, other.ProducerId);
    }

    /// <summary>Checks that a new record is appended after the last one, and that the broker shuts down cleanly.</summary>
    public static async Task CheckAppendAndStopAsync(ServerProcess server, TestClient client)
    {
        var ack = await client.ProduceAsync("long", 0, "new");
        Assert.Equal(LongCount, ack.Receipt.BaseOffset);
        Assert.True(ack.Receipt.LeaderEpoch > 2, "the epoch is above every row of the log");
        Assert.Equal(0, await server.StopAsync());
    }

    /// <summary>The path of a directory in tests/golden.</summary>
    public static string PathOf(string name) => Path.Combine(RepositoryRoot.Path, "tests", "golden", name);

    /// <summary>Copies a directory recursively.</summary>
    public static void CopyTree(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (string file in Directory.GetFiles(from))
        {
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        }

        foreach (string inner in Directory.GetDirectories(from))
        {
            CopyTree(inner, Path.Combine(to, Path.GetFileName(inner)));
        }
    }
}
