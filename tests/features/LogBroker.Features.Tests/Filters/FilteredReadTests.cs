using System.Text;
using Google.Protobuf;
using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using LogBroker.Features.Tests.Mirroring;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.GrpcApi;
using LogBroker.Server.Search;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Features.Tests.Filters.FilteredRecords;
using FetchedPartition = LogBroker.Protocol.V1.FetchedPartition;

namespace LogBroker.Features.Tests.Filters;

[Collection(nameof(FilteredRecords))]
[Guarantee("Consumers see committed records in order")]
public sealed class FilteredReadTests(HandlerBroker broker)
{
    private LogBrokerClient Client => broker.Client;

    [Theory]
    [InlineData(Compression.None)]
    [InlineData(Compression.Zstd)]
    public async Task A_reader_gets_the_matches_at_their_offsets(Compression codec)
    {
        string topic = await broker.TopicAsync(1);
        await Client.WriteAsync(topic, Payments(1_000), codec);
        Assert.Equal(RefundOffsets(1_000), await Client.OffsetsAsync(topic, Refunds));
        Assert.Equal([983L, 993], await Client.OffsetsAsync(topic, $"{Refunds} and value.total > 500", from: 974));
        Assert.Empty(await Client.OffsetsAsync(topic, "absent"));
        Assert.Equal(1_000, (await Client.OffsetsAsync(topic, " ")).Count);
    }

    [Fact]
    public async Task Events_cover_the_offsets_that_do_not_match_up_to_the_end_of_the_range()
    {
        string topic = await broker.PaymentsAsync(30);
        string[] events = await Client.ReadEventsAsync([topic], Position.Start, Position.At(20), null, new() { Filter = Refunds })
            .Select(e => $"{e.Kind} {e.Offset}").ToArrayAsync();
        Assert.Equal(["Gap 3", "Record 3", "Gap 13", "Record 13", "Gap 20", "End 20"], events);
    }

    /// <summary>A response ends within a batch whose matches exceed 8 MiB. The next fetch must not begin after that batch.</summary>
    [Fact]
    public async Task A_response_that_ends_within_a_batch_loses_no_match()
    {
        string topic = await Client.CreateAsync("large-matches", 1, "segment.bytes=67108864", "max.message.bytes=16777216");
        byte[] value = new byte[100_000];
        await using (Producer producer = Client.CreateProducer(new() { BatchBytes = 15_000_000, Linger = TimeSpan.FromSeconds(10) }))
        {
            for (int i = 0; i < 120; i++)
            {
                await producer.EnqueueAsync(topic, new ProducerRecord(value));
            }

            await producer.FlushAsync();
        }

        Assert.Equal(Enumerable.Range(0, 120).Select(n => (long)n), await Client.OffsetsAsync(topic, "key missing"));
    }

    [Fact]
    public async Task A_reader_that_follows_gets_later_matches_and_learns_of_the_other_records()
    {
        string topic = await broker.PaymentsAsync(2);
        await using var events = Client.ReadEventsAsync([topic], Position.Start, null, null, new() { Filter = Refunds })
            .Select(e => $"{e.Kind} {e.Offset}").GetAsyncEnumerator();
        await UntilAsync("CaughtUp 2");
        await Client.WriteAsync(topic, Payments(2));
        await UntilAsync("CaughtUp 4");
        await Client.WriteAsync(topic, Payments(4));
        await UntilAsync("Record 7");

        async Task UntilAsync(string wanted)
        {
            while (await events.MoveNextAsync() && events.Current != wanted)
            {
                Assert.DoesNotContain("Record", events.Current);
            }
        }
    }

    [Fact]
    public async Task Aborted_records_do_not_match_and_a_tombstone_matches_by_its_key()
    {
        string topic = await broker.TopicAsync(1);
        await using TransactionalProducer producer = Client.CreateTransactionalProducer(topic);
        foreach (bool commits in (bool[])[false, true])
        {
            await using Transaction transaction = await producer.BeginAsync();
            await transaction.EnqueueAsync(topic, "ada", "paid");
            await transaction.FlushAsync();
            await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
        }

        await broker.Server.SettleAsync();
        await Client.WriteAsync(topic, [new ProducerRecord("ada"u8.ToArray(), null)]);
        Assert.Equal([2L], await Client.OffsetsAsync(topic, "value = paid"));
        Assert.Equal([2L, 4], await Client.OffsetsAsync(topic, "key = ada"));
        Assert.Equal([4L], await Client.OffsetsAsync(topic, "value missing"));
    }

    [Fact]
    public async Task A_record_is_matched_by_its_schema_and_delivered_if_that_is_unknown_or_does_not_fit()
    {
        string topic = await broker.TopicAsync(1);
        var site = new Site(broker.Server, Client);
        int id = await site.RegisterAsync($"{topic}-value", "Payment", "cents");
        await site.ProduceAsync($"{topic} --schema {topic}-value", """{"cents":5} {"cents":500}""");
        byte[] text = [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, .. Encoding.UTF8.GetBytes(" berlin")];
        await Client.WriteAsync(topic, [new((byte[])[0, 0, 0, 9, 9, .. text]), new((byte[])[0, 0, 0, 0, (byte)id, .. text])]);
        Assert.Equal([1L, 2, 3], await Client.OffsetsAsync(topic, "value.cents > 100"));
        Assert.Equal([0L, 2, 3], await Client.OffsetsAsync(topic, "value.cents = 5"));
        Assert.Empty(await Client.OffsetsAsync(topic, "value.cents > 100 and key = other"));
        Assert.Equal([2L, 3], await Client.OffsetsAsync(topic, "value contains berlin"));
    }

    [Fact]
    public async Task A_backlog_of_many_fetches_has_each_match_once_in_every_partition()
    {
        string topic = await broker.TopicAsync(3);
        await Client.WriteAsync(topic, Enumerable.Range(0, 3).SelectMany(p => Payments(2_000).Select(r => r with { Partition = p })));
        var small = new ReadOptions { Filter = "value.total in (0, 777, 778, 1500)", FetchMaxBytes = 4_096, PartitionMaxBytes = 1_024 };
        var found = await Client.ReadAsync(topic, Position.Start, Position.End, null, small)
            .Select(record => (record.Partition, record.Offset)).ToLookupAsync(r => r.Partition, r => r.Offset);
        Assert.All([0, 1, 2], partition => Assert.Equal([0L, 777, 778, 1_500], found[partition]));
    }

    [Fact]
    public async Task Partitions_that_are_scanned_in_parallel_keep_their_order()
    {
        string topic = await broker.TopicAsync(4);
        byte[] value = new byte[1_000];
        ProducerRecord[] records = [.. Payments(3_000).Select(record => record with { Value = value })];
        await Client.WriteAsync(
            topic, Enumerable.Range(0, 4).SelectMany(p => records.Select(r => r with { Partition = p })), batchBytes: 100_000);
        var found = await Client.ReadAsync(topic, Position.Start, Position.End, null, new() { Filter = Refunds })
            .Select(record => (record.Partition, record.Offset)).ToLookupAsync(r => r.Partition, r => r.Offset);
        Assert.All([0, 1, 2, 3], partition => Assert.Equal(RefundOffsets(3_000), found[partition]));
    }

    [Fact]
    public void A_batch_that_cannot_be_decompressed_is_an_error_after_the_matches_before_it()
    {
        byte[] good = TestBatches.Of(2);
        byte[] bad = TestBatches.Of(3);
        bad[BatchHeader.AttributesAt + 1] = (byte)CompressionCodec.Zstd;
        BatchHeader.StampBaseOffset(bad, new Offset(2));
        BatchHeader.StampCrc(bad);

        FetchedPartition first = Filter(0, [.. good, .. bad]);
        Assert.Equal((null, 2), (first.Error, new RecordBatch(first.Batches.Span).NextOffset.Value));
        FetchedPartition second = Filter(2, bad);
        Assert.Empty(second.Batches);
        Assert.EndsWith("to skip its records, continue at offset 5", second.Error.Message);

        static FetchedPartition Filter(long from, byte[] batches)
        {
            using var partition = new FilteredPartition(new FetchItem(new("t", 0), new Offset(from), batches.Length, Epoch.None));
            using var slice = new MemorySlice(batches, new Offset(from), new Offset(5));
            partition.Scan(slice, SearchPlan.MatcherOf(SearchExpression.Parse("key missing")!, ignoresCase: false));
            partition.Advance(new FetchedItem(null, slice, Offset.Zero, new Offset(5), Epoch.None));
            return FetchedPartition.Parser.ParseFrom(partition.ToMessage(default).ToByteArray());
        }
    }

    [HeavyFact]
    public async Task G4_Without_a_controller_an_unknown_schema_holds_up_a_filter_on_the_value_but_not_one_on_headers()
    {
        await using LogBrokerTestServer server = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { Nodes = 3 });
        await using LogBrokerClient client = server.CreateClient();
        await new Site(server, client).RunAsync("topic create t -p 1 -r 1");
        await client.WriteAsync("t", [new((byte[])[0, 0, 0, 9, 9, .. " berlin"u8])]);
        await server.SettleAsync();
        int leader = (await client.Cluster.GetMetadataAsync(["t"])).Topics[0].Partitions[0].LeaderNodeId;
        LogBrokerTestNode[] others = [.. server.Nodes.Where(node => node.Id != leader)];
        await Task.WhenAll(others.Select(node => node.KillAsync()));

        Assert.Equal([0L], await client.OffsetsAsync("t", "header.type missing"));
        var impatient = new ReadOptions { Filter = "value contains berlin", UnreachableTimeout = TimeSpan.Zero };
        var error = await Assert.ThrowsAsync<LogBrokerException>(
            () => client.ReadAsync("t", Position.Start, Position.End, null, impatient).CountAsync().AsTask());
        Assert.Contains("needs schema 2313", error.Message);

        Task<List<long>> waiting = client.OffsetsAsync("t", impatient.Filter);
        await Task.WhenAll(others.Select(node => node.StartAsync()));
        Assert.Equal([0L], await waiting);
    }

    [Fact]
    public async Task A_bad_query_fails_with_its_position()
    {
        var error = await Assert.ThrowsAsync<ArgumentException>(() => Client.OffsetsAsync("any", "key = a and (b"));
        Assert.Contains("at character 13", error.Message);
        var run = await broker.CliAsync("consume", "any", "--filter", "key = a and (b");
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("key = a and (b\n              ^", run.Error);
    }

    private sealed class MemorySlice(byte[] bytes, Offset from, Offset next) : LogSlice
    {
        public override int Length => bytes.Length;

        public override Offset BaseOffset => from;

        public override Offset NextOffset => next;

        public override void CopyTo(int start, Span<byte> destination) => bytes.AsSpan(start, destination.Length).CopyTo(destination);

        public override void Dispose()
        {
        }
    }
}
