using Google.Protobuf;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;
using LogBroker.TestKit;
using KafkaError = LogBroker.Kafka.KafkaError;
using KafkaFetchResponse = LogBroker.Kafka.FetchResponse;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Brokers whose mappings run out, lose their files, or are held by a client that has stalled.</summary>
public sealed class MappedReadTests
{
    private const string MappedBytes = "logbroker_read_mapped_bytes_total";
    private const string CopiedBytes = "logbroker_read_copied_bytes_total";
    private const string ZeroCopyBytes = "logbroker_read_zero_copy_bytes_total";

    [Theory]
    [InlineData("", "", "Reads are mapped")]
    [InlineData("--storage:reads copied", "", "Reads are copied: Storage:Reads is copied")]
    [InlineData("--storage:disk portable", "", "Reads are copied: mapped reads need Linux")]
    [InlineData("", "--as=1000000000000", "Reads are copied: the address space is limited to 1000000000000 bytes")]
    public async Task The_log_the_metrics_and_the_kernel_agree_on_the_read_path(string flags, string limit, string logged)
    {
        await using var server = await ServerProcess.StartAsync(
            arguments: flags.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            wrapper: limit == "" ? null : [Tools.Require("prlimit"), limit]);
        await server.WaitForErrorAsync(line => line.Contains(logged, StringComparison.Ordinal), TestClient.CallTime);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t");
        await FillAsync(client, 3, 100_000);
        await ReadAsync(client, 0, 3, 100_000);

        bool isMapped = logged == "Reads are mapped";
        MetricsPage page = await MetricsPage.ReadAsync(server, "/metrics");
        Assert.Equal(isMapped, MappedSegments(server).Length > 0);
        Assert.Equal(isMapped, page.Value("logbroker_segment_mappings") > 0);
        Assert.Equal(isMapped, page.Value("logbroker_segment_mapped_bytes") > 0);
        Assert.InRange(page.Value(isMapped ? MappedBytes : CopiedBytes), 300_000, 400_000);
        Assert.Equal(0, page.Value(isMapped ? CopiedBytes : MappedBytes));
        Assert.InRange(page.Value("logbroker_anonymous_memory_bytes"), 1 << 20, page.Value("dotnet_process_memory_working_set"));
    }

    [HeavyFact]
    [Guarantee("Overload does not stop a broker")]
    public async Task Fault39_all_of_70000_segments_are_read()
    {
        const int Partitions = 70;
        const int Segments = 1_000;
        using var directory = new TestDirectory();
        await using Mount mount = await Mount.TmpfsAsync(directory, 2L << 30);
        await using (var first = await ServerProcess.StartAsync(mount.File("data")))
        {
            await using var writer = new TestClient(first);
            await writer.CreateTopicAsync("t", Partitions);
            for (int partition = 0; partition < Partitions; partition++)
            {
                await writer.ProduceAsync("t", partition, ValueOf(0, 10));
            }

            Assert.Equal(0, await first.StopAsync());
            Array.ForEach(FirstSegments(first), path => WriteSegmentsAfter(path, Segments));
        }

        await using var server = await ServerProcess.StartAsync(mount.File("data"), deadline: TimeSpan.FromMinutes(5));
        await using var client = new TestClient(server);
        await Task.WhenAll(Enumerable.Range(0, Partitions).Select(partition => ReadAsync(client, 0, 1, 10, partition)));
        for (int offset = 1; offset < Segments; offset++)
        {
            var all = Enumerable.Range(0, Partitions).Select(p => new FetchPartition { Topic = "t", Partition = p, Offset = offset });
            FetchResponse response = await client.CallAsync(ConsumerMethods.Fetch, new FetchRequest { Partitions = { all } });
            Assert.Equal(
                Enumerable.Repeat(((long)offset, ValueOf(offset, 10)), Partitions),
                response.Partitions.SelectMany(fetched => TestClient.Records(fetched.Batches)));
        }

        Assert.InRange(MappedSegments(server).Length, 1, 16_384);
        Assert.Equal(0, (await MetricsPage.ReadAsync(server, "/metrics")).Value(CopiedBytes));
    }

    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public async Task Fault39_a_hundred_readers_share_16_mappings()
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--storage:maxmappings", "16"]);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t", 1, ("segment.bytes", "64KiB"));
        await FillAsync(client, 120, 40_000);
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async from =>
        {
            await using var reader = new TestClient(server);
            await ReadAsync(reader, from, from + 20, 40_000);
            Assert.InRange((await MetricsPage.ReadAsync(server, "/metrics")).Value("logbroker_segment_mappings"), 1, 16);
        }));
        Assert.InRange(MappedSegments(server).Length, 1, 16);
    }

    [Theory]
    [InlineData("mapped", "1MiB")]
    [InlineData("mapped", "1GiB")]
    [InlineData("copied", "1MiB")]
    [Guarantee("Damage is repaired from any replica")]
    public async Task Fault40_a_segment_truncated_between_two_reads_quarantines_only_its_partition(string reads, string segmentBytes)
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--storage:reads", reads]);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t", 1, ("segment.bytes", segmentBytes));
        await FillAsync(client, 12, 100_000);
        await ReadAsync(client, 0, 12, 100_000);
        string path = Assert.Single(FirstSegments(server));
        using (var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            file.SetLength(150_000);
        }

        (string reason, string message) = TestClient.Explain((await client.FetchAsync("t", 0, 0)).Error);
        Assert.Equal("PARTITION_QUARANTINED", reason);
        Assert.Contains(path, message, StringComparison.Ordinal);
        await client.CreateTopicAsync("other");
        await client.ProduceAsync("other", 0, "alive");
        Assert.Equal([(0, "alive")], TestClient.Records((await client.FetchAsync("other", 0, 0)).Batches));
        Assert.Equal(0, await server.StopAsync());
    }

    /// <summary>LavinMQ and Liftbridge kept deleted files mapped until a restart.</summary>
    [Theory]
    [InlineData("retention")]
    [InlineData("compaction")]
    [InlineData("deletion")]
    [Guarantee("Overload does not stop a broker")]
    public async Task Fault41_a_stalled_reader_holds_disk_space_only_until_its_time_limit(string removal)
    {
        await using var server = await ServerProcess.StartAsync(arguments:
            ["--storage:stalledreadtimeout", "1s", "--storage:retentioncheckinterval", "100ms", "--storage:cleanerinterval", "100ms"]);
        await using var client = new TestClient(server);
        string policy = removal == "compaction" ? "compact" : "delete";
        await client.CreateTopicAsync("t", 1, ("segment.bytes", "24MiB"), ("cleanup.policy", policy), ("min.compaction.lag.ms", "1h"));
        await FillAsync(client, 26, 1_000_000);
        string path = Assert.Single(FirstSegments(server));

        await using KafkaConnection stalled = await KafkaConnection.OpenAsync(server.KafkaAddress);
        await stalled.SendAsync(Requests.Fetch("t", Requests.From(0, bytesMax: Limits.FetchBytesMax)), version: 12);
        await MetricsPage.UntilAsync(server, page => page.Value(ZeroCopyBytes) > 0);

        // A deleted topic's directory is renamed before its files go, so the mapping is known by its address and inode, without the path.
        string mapping = MappedSegments(server).First(line => line.EndsWith(path, StringComparison.Ordinal))[..^path.Length];
        if (removal == "deletion")
        {
            await client.CallAsync(TopicMethods.DeleteTopic, new DeleteTopicRequest { Name = "t" });
        }
        else
        {
            string key = removal == "compaction" ? "min.compaction.lag.ms" : "retention.bytes";
            await client.CallAsync(TopicMethods.UpdateTopic, new UpdateTopicRequest { Name = "t", Set = { [key] = "1" } });
        }

        await Wait.UntilAsync(() => !MappedSegments(server).Any(line => line.StartsWith(mapping, StringComparison.Ordinal)));
        await Wait.UntilAsync(() => new FileInfo(path) is not { Exists: true, Length: > 2_000_000 } && !HoldsDeletedSegment(server));
        await Assert.ThrowsAnyAsync<IOException>(() => stalled.ReceiveAsync<KafkaFetchResponse>());
        await server.WaitForErrorAsync(line => line.Contains("its segment was deleted", StringComparison.Ordinal), TestClient.CallTime);
        Assert.Equal(0, await server.StopAsync());
    }

    /// <summary>The lease of overlayfs misses mappings, so a backup program died of SIGBUS when a segment was deleted.</summary>
    [Fact]
    public async Task A_deleted_file_on_overlayfs_stays_whole_under_a_mapping()
    {
        using var directory = new TestDirectory();
        await using Mount layers = await Mount.TmpfsAsync(directory, 16 << 20);
        await using Mount overlay = await Mount.OverlayAsync(layers);
        var disk = new OsDisk();
        using IDiskFile file = disk.Open(overlay.File("segment"), DiskAccess.CreateNew);
        file.Write(0, new byte[4096]);
        IDiskFile backup = disk.Open(file.Path, DiskAccess.ReadOnly);
        using IDiskMapping mapping = backup.Map(4096);
        backup.Dispose();
        disk.DeleteFile(file.Path);
        Assert.False(file.IsLastReference);
    }

    /// <summary>The later partitions of a long response are verified while it is sent, when it is too late for an error code.</summary>
    [Theory]
    [InlineData("mapped")]
    [InlineData("copied")]
    public async Task Fault13_damage_in_a_later_partition_ends_the_Kafka_response_and_the_next_one_reports_it(string reads)
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--storage:reads", reads]);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t", 2);
        await client.ProduceAsync("t", 0, ValueOf(0, 500_000));
        await client.ProduceAsync("t", 1, ValueOf(0, 500_000));
        var fetch = Requests.Fetch("t", Requests.From(0, partition: 0), Requests.From(0, partition: 1));
        await using KafkaConnection first = await KafkaConnection.OpenAsync(server.KafkaAddress);
        KafkaFetchResponse intact = await first.RequestAsync<KafkaFetchResponse>(fetch, version: 12);
        Assert.All(intact.Responses[0].Partitions, partition => Assert.Equal([0], Requests.OffsetsIn(partition.Records)));

        using (var file = File.OpenHandle(FirstSegments(server).Order().Last(), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            RandomAccess.Write(file, "damage"u8, 400_000);
        }

        await Assert.ThrowsAnyAsync<IOException>(() => first.RequestAsync<KafkaFetchResponse>(fetch, version: 12));
        await using KafkaConnection second = await KafkaConnection.OpenAsync(server.KafkaAddress);
        KafkaFetchResponse next = await second.RequestAsync<KafkaFetchResponse>(fetch, version: 12);
        Assert.Equal([KafkaError.None, KafkaError.KafkaStorageError], next.Responses[0].Partitions.Select(p => (KafkaError)p.ErrorCode));
    }

    /// <summary>On a full tmpfs even a read of a mapped hole raises SIGBUS, and the active segment ends in one.</summary>
    [Fact]
    public async Task Fault11_the_active_segment_is_read_from_its_mapping_on_a_disk_without_a_free_byte()
    {
        using var directory = new TestDirectory();
        await using Mount mount = await Mount.TmpfsAsync(directory, 48 << 20);
        await using var server = await ServerProcess.StartAsync(mount.File("data"));
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("t");
        await FillAsync(client, 5, 30_000);
        using var ballast = File.OpenHandle(mount.File("ballast"), FileMode.CreateNew, FileAccess.Write);
        Assert.Throws<IOException>(() => RandomAccess.Write(ballast, new byte[48 << 20], 0));

        await ReadAsync(client, 0, 5, 30_000);
        Assert.Equal(0, (await MetricsPage.ReadAsync(server, "/metrics")).Value(CopiedBytes));
    }

    private static string ValueOf(long offset, int bytes) => $"{offset}".PadRight(bytes, '.');

    private static string[] MappedSegments(ServerProcess server) =>
        [.. File.ReadLines($"/proc/{server.ProcessId}/maps").Where(line => line.Contains(server.DataDirectory, StringComparison.Ordinal))];

    private static bool HoldsDeletedSegment(ServerProcess server) => MappedSegments(server)
        .Concat(new DirectoryInfo($"/proc/{server.ProcessId}/fd").GetFileSystemInfos().Select(link => link.LinkTarget ?? ""))
        .Any(name => name.EndsWith(".log (deleted)", StringComparison.Ordinal));

    /// <summary>The first segment of each partition, without those of the broker's own topics.</summary>
    private static string[] FirstSegments(ServerProcess server) =>
        [.. Directory.GetFiles(server.DataDirectory, $"{0:D20}.log", SearchOption.AllDirectories)
            .Where(path => !Path.GetRelativePath(server.DataDirectory, path).Contains("__", StringComparison.Ordinal))];

    /// <summary>Adds segments of one record each. A producer would have to write gigabytes to roll as many.</summary>
    private static void WriteSegmentsAfter(string first, int segments)
    {
        Epoch epoch = new RecordBatch(File.ReadAllBytes(first)).LeaderEpoch;
        for (int offset = 1; offset < segments; offset++)
        {
            byte[] bytes = [.. new byte[EpochMarker.Bytes], .. TestClient.Batch(ValueOf(offset, 10))];
            new EpochMarker(epoch, new Offset(offset)).WriteTo(bytes);
            BatchHeader.StampBaseOffset(bytes.AsSpan(EpochMarker.Bytes), new Offset(offset));
            BatchHeader.StampLeaderEpoch(bytes.AsSpan(EpochMarker.Bytes), epoch);
            File.WriteAllBytes(Path.Combine(Path.GetDirectoryName(first)!, $"{offset:D20}.log"), bytes);
        }
    }

    private static async Task FillAsync(TestClient client, int records, int bytes)
    {
        for (int offset = 0; offset < records; offset++)
        {
            var batch = ByteString.CopyFrom(TestBatches.Keyed([("key", ValueOf(offset, bytes))]));
            Assert.Null((await client.ProduceAsync(new ProduceBatch { Topic = "t", Records = batch })).Error);
        }
    }

    private static async Task ReadAsync(TestClient client, long next, long end, int bytes, int partition = 0)
    {
        while (next < end)
        {
            FetchedPartition fetched = await client.FetchAsync("t", partition, next, waitMs: 10_000);
            Assert.Null(fetched.Error);
            Assert.NotEmpty(fetched.Batches);
            Assert.All(TestClient.Records(fetched.Batches), record => Assert.Equal((next, ValueOf(next++, bytes)), record));
        }
    }
}
