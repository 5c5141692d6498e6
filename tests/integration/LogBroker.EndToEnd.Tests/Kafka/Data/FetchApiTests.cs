using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.TestKit;
using KafkaConnection = LogBroker.KafkaWire.KafkaConnection;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Fetch requests as Kafka's clients send them. The error codes match those of Kafka 4.3.</summary>
public sealed class FetchApiTests
{
    [Fact]
    public async Task Limits_of_0_and_1_return_one_whole_batch_of_the_first_partition_that_has_one()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders", 2);
        await node.ProduceOkAsync("orders", TestBatches.Of(2));
        await node.ProduceOkAsync("orders", TestBatches.Of(3));
        for (short version = FetchRequest.VersionMin; version <= 12; version++)
        {
            foreach (int limit in (int[])[0, 1])
            {
                FetchRequest request = Requests.Fetch("orders", Requests.From(0, 1, bytesMax: limit), Requests.From(0, 0, bytesMax: limit));
                (request.MinBytes, request.MaxBytes, request.MaxWaitMs) = (limit, limit, 30_000);
                FetchResponse response = await node.Kafka.RequestAsync<FetchResponse>(request, version);
                FetchResponse.PartitionData[] partitions = Assert.Single(response.Responses).Partitions;
                Assert.Equal([(1, 0L), (0, 5L)], partitions.Select(p => (p.PartitionIndex, p.HighWatermark)));
                Assert.Equal([0L, 1], Requests.OffsetsIn(partitions[1].Records));
            }
        }
    }

    [Fact]
    public async Task A_response_begins_with_the_batch_that_holds_the_offset()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await node.ProduceOkAsync("orders", TestBatches.Of(2));
        await node.ProduceOkAsync("orders", TestBatches.Of(3));
        FetchResponse.PartitionData found = await node.FetchAsync(Requests.Fetch("orders", Requests.From(3)));
        Assert.Equal([2L, 3, 4], Requests.OffsetsIn(found.Records));
        Assert.Equal((5, 5, 0, -1), (found.HighWatermark, found.LastStableOffset, found.LogStartOffset, found.PreferredReadReplica));
        Assert.Null(found.AbortedTransactions);
        FetchRequest committed = Requests.Fetch("orders", Requests.From(3));
        committed.IsolationLevel = 1;
        Assert.Empty((await node.FetchAsync(committed)).AbortedTransactions!);
    }

    [Fact]
    public async Task Offsets_and_epochs_that_are_wrong_get_the_code_that_Kafka_gives_them()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        TopicId id = (await node.CreateAsync("orders")).Id;
        await node.ProduceOkAsync("orders", TestBatches.Of(5));
        Assert.True((await node.Broker.DeleteRecords(new TopicPartition("orders", 0), new Offset(2), false, CancellationToken.None)).IsOk);
        int epoch = node.Broker.Find(new TopicPartition("orders", 0)).LeaderEpoch.Value;
        (string Case, int Code, long Offset, int Epoch)[] rows =
        [
            ("behind the end", 1, 6, -1), ("in front of the start", 1, 1, epoch), ("negative", 1, -3, -1),
            ("old epoch", 74, 3, epoch - 1), ("new epoch", 75, 3, epoch + 1), ("epoch unknown to the client", 0, 3, -1),
        ];
        foreach ((string @case, int code, long offset, int requested) in rows)
        {
            FetchRequest request = Requests.Fetch("orders", Requests.From(offset, epoch: requested));
            request.Topics[0].TopicId = id.Value;
            FetchResponse response = await node.Kafka.RequestAsync<FetchResponse>(request, version: 16);
            FetchResponse.PartitionData found = response.Responses[0].Partitions[0];
            Assert.True(code == found.ErrorCode, $"{@case}: {found.ErrorCode}");
            Assert.Equal(code == 0 ? (5, 5, 2) : (-1, -1, -1), (found.HighWatermark, found.LastStableOffset, found.LogStartOffset));
            Assert.Equal(code == 74 ? epoch : null, found.CurrentLeader?.LeaderEpoch);
        }

        FetchRequest unknown = Requests.Fetch("", Requests.From(0));
        unknown.Topics[0].TopicId = Guid.NewGuid();
        Assert.Equal(100, (await node.FetchAsync(unknown, version: 13)).ErrorCode);
        Assert.Equal(3, (await node.FetchAsync(Requests.Fetch("nowhere", Requests.From(0)))).ErrorCode);
    }

    [Fact]
    public async Task A_request_may_name_more_than_a_thousand_partitions()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await node.ProduceOkAsync("orders", TestBatches.Of(1));
        FetchRequest request = Requests.Fetch("orders", [.. Enumerable.Range(0, 1_500).Select(p => Requests.From(0, p))]);
        FetchResponse response = await node.Kafka.RequestAsync<FetchResponse>(request, version: 11);
        Assert.Equal([0, .. Enumerable.Repeat(3, 1_499)], response.Responses[0].Partitions.Select(p => (int)p.ErrorCode));
        Assert.Equal([0L], Requests.OffsetsIn(response.Responses[0].Partitions[0].Records));
    }

    [Fact]
    public async Task A_fetch_waits_for_records_and_delays_later_requests()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await using KafkaConnection reader = await node.ConnectAsync();
        FetchRequest request = Requests.Fetch("orders", Requests.From(0));
        request.MaxWaitMs = 30_000;
        await reader.SendAsync(request, version: 12);
        await reader.SendAsync(Requests.Fetch("orders", Requests.From(0)), version: 12);
        Task<FetchResponse> first = reader.ReceiveAsync<FetchResponse>();
        await node.ProduceOkAsync("orders", TestBatches.Of(4));
        Assert.Equal([0L, 1, 2, 3], Requests.OffsetsIn((await first).Responses[0].Partitions[0].Records));
        Assert.Equal(4, (await reader.ReceiveAsync<FetchResponse>()).Responses[0].Partitions[0].HighWatermark);
    }

    /// <summary>kafkajs fetched the same offset 60 times a second, and programs that read up to the end never finished.</summary>
    [Fact]
    public async Task A_session_returns_only_changes()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders", 3);
        await node.ProduceOkAsync("orders", TestBatches.Of(2));

        FetchResponse full = await RequestAsync(node, 0, 0, Requests.From(2, 0), Requests.From(0, 1), Requests.From(0, 2));
        int id = full.SessionId;
        Assert.True(id > 0);
        Assert.Equal([0, 1, 2], full.Responses[0].Partitions.Select(p => p.PartitionIndex));
        Assert.Equal((id, 0), await CountAsync(node, id, 1));

        await node.ProduceOkAsync("orders", TestBatches.Of(3));
        FetchResponse news = await RequestAsync(node, id, 2);
        Assert.Equal([2L, 3, 4], Requests.OffsetsIn(Assert.Single(Assert.Single(news.Responses).Partitions).Records));
        FetchResponse moved = await RequestAsync(node, id, 3, Requests.From(5, 0));
        Assert.Empty(moved.Responses);

        await node.Broker.DeleteRecords(new TopicPartition("orders", 0), new Offset(1), validateOnly: false, CancellationToken.None);
        Assert.Equal(1, (await RequestAsync(node, id, 4)).Responses[0].Partitions[0].LogStartOffset);

        var forgets = new FetchRequest
        {
            SessionId = id,
            SessionEpoch = 5,
            ForgottenTopicsData = [new FetchRequest.ForgottenTopic { Topic = "orders", Partitions = [0] }],
        };
        Assert.Empty((await node.Kafka.RequestAsync<FetchResponse>(forgets, version: 12)).Responses);
        await node.ProduceOkAsync("orders", TestBatches.Of(1));
        Assert.Equal((id, 0), await CountAsync(node, id, 6));

        Assert.Equal(71, (await RequestAsync(node, id, 9)).ErrorCode);
        Assert.Equal(70, (await RequestAsync(node, id + 1, 1)).ErrorCode);
        Assert.Equal((0, 1), await CountAsync(node, id, -1, Requests.From(0, 0))); // closes the session
        Assert.Equal(70, (await RequestAsync(node, id, 7)).ErrorCode);
    }

    /// <summary>An incremental fetch without partitions still covers those of its session, so it waits like any other.</summary>
    [Fact]
    public async Task A_request_without_partitions_waits_for_those_of_its_session()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await using KafkaConnection reader = await node.ConnectAsync();
        FetchRequest request = Requests.Fetch("orders", Requests.From(0));
        request.SessionEpoch = 0;
        int id = (await reader.RequestAsync<FetchResponse>(request, version: 12)).SessionId;
        await reader.SendAsync(new FetchRequest { SessionId = id, SessionEpoch = 1, MaxWaitMs = 30_000, MinBytes = 1 }, version: 12);
        await node.ProduceOkAsync("orders", TestBatches.Of(1));
        Assert.Equal([0L], Requests.OffsetsIn((await reader.ReceiveAsync<FetchResponse>()).Responses[0].Partitions[0].Records));
    }

    private static async Task<(int Session, int Partitions)> CountAsync(
        KafkaNode node, int session, int epoch, params FetchRequest.FetchPartition[] partitions)
    {
        FetchResponse response = await RequestAsync(node, session, epoch, partitions);
        return (response.SessionId, response.Responses.Sum(t => t.Partitions.Length));
    }

    private static Task<FetchResponse> RequestAsync(KafkaNode node, int session, int epoch, params FetchRequest.FetchPartition[] partitions)
    {
        FetchRequest request = Requests.Fetch("orders", partitions);
        (request.SessionId, request.SessionEpoch) = (session, epoch);
        request.Topics = partitions.Length == 0 ? [] : request.Topics;
        return node.Kafka.RequestAsync<FetchResponse>(request, version: 12);
    }
}
