using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Features.Tests.MirrorTarget;
using static LogBroker.TestKit.SourceBatches;

namespace LogBroker.Features.Tests;

/// <summary>Mirror topics as the SDK, Kafka's protocol and the command line see them.</summary>
public sealed class MirrorTopicTests(MirrorTarget target) : IClassFixture<MirrorTarget>
{
    private LogBrokerClient Client => target.Client;

    [Fact]
    public async Task Readers_searches_and_time_lookups_skip_the_gaps()
    {
        TopicPartition partition = await target.FillAsync("read");
        Assert.Equal(Offsets, await Client.ReadAsync("read", Position.Start, Position.End).Select(r => r.Offset).ToArrayAsync());
        Assert.Equal(Offsets, await Client.SearchAsync("read", new() { Text = "v" }).Select(r => r.Offset).ToArrayAsync());
        Position time = Position.At(DateTimeOffset.FromUnixTimeMilliseconds(9_001));
        Assert.Equal((2 * Far) + 1, (await Client.ListOffsetsAsync("read", time))[0].Offset);
        FetchedBatches fetched = await Client.Mirrors.FetchAsync(partition, Far, maxBytes: 1);
        Assert.Equal((Far + 2, Far, End), (fetched.NextOffset, fetched.LogStartOffset, fetched.HighWatermark));
    }

    [Fact]
    public async Task A_group_continues_at_its_copied_offset_and_the_mirror_no_longer_overwrites_it()
    {
        MirroredOffset[] copied = [new(await target.FillAsync("grouped"), Far + 13, "note")];
        Assert.Equal(MirrorCommitResult.Stored, await Client.Mirrors.CommitOffsetsAsync("g", copied));
        Assert.Equal("note", Assert.Single(await Client.Groups.GetCommittedAsync("g")).Metadata);
        await using (Consumer consumer = Client.CreateConsumer("g", "grouped"))
        {
            Assert.Equal(Offsets[3..], await consumer.ConsumeAsync().Take(Offsets.Length - 3).Select(r => r.Offset).ToArrayAsync());
            Assert.Equal(MirrorCommitResult.GroupHasMembers, await Client.Mirrors.CommitOffsetsAsync("g", copied));
            await consumer.CommitAsync();
        }

        Assert.Equal(MirrorCommitResult.GroupHasOwnCommits, await Client.Mirrors.CommitOffsetsAsync("g", copied));
    }

    [Fact]
    public async Task A_group_that_has_only_a_gap_left_has_no_lag()
    {
        await Client.Mirrors.CommitOffsetsAsync("done", [new(await target.FillAsync("lagged"), Offsets[^1] + 1, "")]);
        Assert.Equal(0, Assert.Single((await Client.Groups.GetLagAsync("done")).Partitions).Records);
    }

    [Fact]
    public async Task A_table_and_a_queue_get_every_record()
    {
        await target.FillAsync("keyed", "compact");
        await using Table<string, string> table = Client.OpenTable<string, string>("keyed", options: new() { Linearizable = true });
        Assert.Equal(Offsets, await table.ScanAsync().Select(entry => entry.Offset).Order().ToArrayAsync());

        var handled = new ConcurrentBag<long>();
        using var stop = new CancellationTokenSource();
        Task working = Client.HandleQueueAsync<string, string>(
            "keyed", "q", (record, ct) => Task.Run(() => handled.Add(record.Offset), ct), cancellationToken: stop.Token);
        await Wait.UntilAsync(() => handled.Count >= Offsets.Length || working.IsCompleted);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);
        Assert.Equal(Offsets, handled.Order());
    }

    [Fact]
    public async Task A_Kafka_client_reads_to_the_end_and_can_neither_write_nor_promote_by_accident()
    {
        await target.FillAsync("kafka");
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync((await target.LeaderAsync("kafka")).KafkaServer);
        var offsets = new List<long>();
        for (long next = Far; next < End;)
        {
            FetchRequest.FetchPartition wanted = new() { FetchOffset = next, PartitionMaxBytes = 1 };
            var fetch = new FetchRequest { IsolationLevel = 1, Topics = [new() { Topic = "kafka", Partitions = [wanted] }] };
            KafkaRecords records = (await kafka.RequestAsync<FetchResponse>(fetch, 12)).Responses[0].Partitions[0].Records;
            Assert.Null(RecordReader.TryOpen(records.Bytes.ToArray(), InflationBounds.BytesMax, out RecordReader reader));
            Assert.NotEqual(0, reader.RecordsCount);
            while (!reader.IsControl && reader.MoveNext())
            {
                offsets.Add(reader.CurrentOffset.Value);
            }

            next = reader.NextOffset.Value;
        }

        Assert.Equal(Offsets, offsets.Where(offset => offset >= Far));
        var reset = new AlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "kafka" }] };
        Assert.Equal(0, (await kafka.RequestAsync<AlterConfigsResponse>(reset, 2)).Responses[0].ErrorCode);
        ProduceRequest.PartitionProduceData data = new() { Records = new KafkaRecords(new ReadOnlySequence<byte>(TestBatches.Of(1))) };
        var produce = new ProduceRequest { Acks = -1, TimeoutMs = 30_000, TopicData = [new() { Name = "kafka", PartitionData = [data] }] };
        var refused = (await kafka.RequestAsync<ProduceResponse>(produce, 9)).Responses[0].PartitionResponses[0];
        Assert.Equal(KafkaError.PolicyViolation, (KafkaError)refused.ErrorCode);
        Assert.Contains("mirror promote", refused.ErrorMessage, StringComparison.Ordinal);
    }

    /// <summary>The abort marker of the refused transaction must not take the offset of the source's next record.</summary>
    [Fact]
    public async Task A_refused_transaction_leaves_no_marker()
    {
        await target.CreateAsync("aborted");
        await Client.Topics.CreateAsync("plain");
        await using TransactionalProducer producer = Client.CreateTransactionalProducer("id");
        LogBrokerException refused = await Assert.ThrowsAnyAsync<LogBrokerException>(() => CommitAsync("aborted"));
        Assert.Contains("is a mirror", refused.Message, StringComparison.Ordinal);
        await CommitAsync("plain"); // waits until the first transaction has ended in all its partitions
        Assert.Equal(0, await target.EndAsync("aborted"));

        await target.PromoteAsync("aborted");
        await CommitAsync("aborted");
        Assert.Equal(0, (await Client.ReadAsync("aborted", Position.Start).FirstAsync()).Offset);

        async Task CommitAsync(string topic)
        {
            await using Transaction transaction = await producer.BeginAsync();
            await transaction.EnqueueAsync(topic, "key", "value");
            await transaction.CommitAsync();
        }
    }

    [Fact]
    public async Task A_promotion_admits_producers_and_fences_the_mirror()
    {
        TopicPartition partition = await target.FillAsync("promoted");
        await using Producer<string, string> producer = Client.CreateProducer<string, string>("promoted");
        Assert.Equal(ErrorCode.MirrorTopic, await ReasonAsync(producer.ProduceAsync("k", "early").AsTask()));

        await target.PromoteAsync("promoted");
        await using MirrorImporter importer = Client.Mirrors.CreateImporter();
        Task[] forgotten =
        [
            importer.ImportAsync(partition, Source, End, At(End, 1), End + 1),
            Client.Mirrors.DeleteBeforeAsync("promoted", Source, new Dictionary<int, long> { [0] = End }),
            Client.Mirrors.CommitOffsetsAsync("late", [new(partition, Far, "")]),
        ];
        await Assert.AllAsync(forgotten, async call => Assert.Equal(ErrorCode.NotAMirror, await ReasonAsync(call)));
        Assert.Equal(End, (await producer.ProduceAsync("k", "v")).Offset);
    }

    [Fact]
    public async Task Describe_shows_the_source_and_the_last_report()
    {
        await target.FillAsync("shown");
        Assert.Contains("not reported", await DescribeAsync("table"), StringComparison.Ordinal);
        await Client.Mirrors.ReportAsync([new("shown", 1_200, TimeSpan.FromSeconds(3), "open\u001b[2J"), new("missing", 1)]);
        string table = await DescribeAsync("table");
        Assert.Matches(@"mirror lag +1,200 records \(3.*\), reported .* ago", table);
        Assert.DoesNotContain("\u001b[2J", table, StringComparison.Ordinal);
        JsonElement json = JsonElement.Parse(await DescribeAsync("json")).GetProperty("mirror");
        Assert.Equal(Source, json.GetProperty("source").GetString());
        Assert.Equal("1200", json.GetProperty("lastReport").GetProperty("records").ToString());

        async Task<string> DescribeAsync(string format) =>
            (await CliRun.With(["topic", "describe", "shown", "-o", format, "-s", target.Server.Servers])).MustSucceed().Output;
    }

    [Fact]
    public async Task An_importer_reports_a_lost_leader_and_finds_the_next_one()
    {
        await using var own = new MirrorTarget();
        await own.InitializeAsync();
        TopicPartition partition = await own.CreateAsync("moved");
        await using MirrorImporter importer = own.Client.Mirrors.CreateImporter();
        await Task.WhenAll(Enumerable.Range(0, 3_000).Select(i => importer.ImportAsync(partition, Source, i, At(i, 1), i + 1)));

        await (await own.LeaderAsync("moved")).KillAsync();
        await Wait.UntilAsync(async () =>
        {
            Exception? failure = await Xunit.Record.ExceptionAsync(() => importer.ImportAsync(partition, Source, 3_000, default, Far));
            Assert.True(failure is null or OutcomeUnknownException or LogBrokerException { IsRetriable: true }, failure?.ToString());
            return failure is null;
        });
        Assert.Equal(3_000, await own.Client.ReadAsync("moved", Position.Start, Position.End).CountAsync());
    }

    private static async Task<ErrorCode> ReasonAsync(Task call) => (await Assert.ThrowsAnyAsync<LogBrokerException>(() => call)).Reason;
}
