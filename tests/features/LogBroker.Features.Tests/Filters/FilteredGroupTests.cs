using System.Collections.Concurrent;
using Confluent.Kafka;
using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using static LogBroker.Features.Tests.Filters.FilteredRecords;
using static LogBroker.Features.Tests.Queues.TestQueues;
using ErrorCode = LogBroker.Protocol.ErrorCode;

namespace LogBroker.Features.Tests.Filters;

/// <summary>Each test has a topic, and a group of the same name.</summary>
[Collection(nameof(FilteredRecords))]
[Guarantee("Consumers see committed records in order")]
public sealed class FilteredGroupTests(HandlerBroker broker)
{
    private LogBrokerClient Client => broker.Client;

    /// <summary>allegro/hermes#515, and #1908 for batches: filtered records were not committed, so the lag grew without a match.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_group_without_matches_has_no_lag(bool inBatches)
    {
        string topic = await broker.PaymentsAsync(500);
        await using Consumer consumer = Client.CreateConsumer(Member(topic, "header.type = gift"));
        await using var running = new Running(async stop => Assert.False(inBatches
            ? await consumer.ConsumeBatchesAsync(10, TimeSpan.FromHours(1), stop).AnyAsync(CancellationToken.None)
            : await consumer.ConsumeAsync(stop).AnyAsync(CancellationToken.None)));
        await broker.UntilCommittedAsync(topic, 500);
        await Client.WriteAsync(topic, Payments(7));
        await broker.UntilCommittedAsync(topic, 507);
    }

    /// <summary>apache/rocketmq#2954: the members of one group had different filters, and each dropped the other's records.</summary>
    [Fact]
    public async Task A_member_with_another_filter_or_with_none_is_refused()
    {
        string topic = await broker.PaymentsAsync(20);
        await using (Consumer first = Client.CreateConsumer(Member(topic, Refunds)))
        {
            Assert.Equal(3, await first.ConsumeAsync().Select(r => r.Offset).FirstAsync());
            await FailsAsync(ErrorCode.InvalidSubscription, "member has the filter \"sale\"", FirstAsync(topic, "sale"));
            await FailsAsync(ErrorCode.GroupNotEmpty, "1 members", Client.Groups.SetFilterAsync(topic, null));
            Assert.Equal(3, await first.ConsumeAsync().Select(r => r.Offset).FirstAsync());
        }

        await FailsAsync(ErrorCode.InvalidSubscription, "member has no filter", FirstAsync(topic, null));
        Assert.Equal(Refunds, (await Client.Groups.DescribeAsync(topic)).Filter);
        Assert.Equal(3, await FirstAsync(topic, $" {Refunds} "));
    }

    [Fact]
    public async Task A_group_that_had_members_gets_a_filter_only_on_request_and_keeps_its_offsets()
    {
        string topic = await broker.PaymentsAsync(20);
        (await broker.CliAsync("consume", topic, "-g", topic, "-n", "5")).MustSucceed();
        await FailsAsync(ErrorCode.InvalidSubscription, "has no filter, but", FirstAsync(topic, Refunds));
        (await broker.CliAsync("group", "alter", topic, "--filter", Refunds)).MustSucceed();
        Assert.Contains(Refunds, (await broker.CliAsync("group", "describe", topic, "-o", "json")).Output);
        Assert.Equal("13\n", (await broker.CliAsync("consume", topic, "-g", topic, "--filter", Refunds, "-n", "1", "-f", "%o")).Output);

        await Client.Groups.DeleteAsync(topic);
        Assert.Equal(0, await FirstAsync(topic, null));
    }

    [HeavyFact]
    public async Task The_filter_survives_a_crash_and_keeps_out_Kafkas_consumers_until_it_is_removed()
    {
        await using LogBrokerTestServer server =
            await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { ServesKafka = true });
        await using LogBrokerClient client = server.CreateClient();
        await client.WriteAsync(await client.CreateAsync("t", 1), Payments(5));
        await client.Groups.SetFilterAsync("g", Refunds);
        await server.Nodes[0].KillAsync();
        await server.Nodes[0].StartAsync();
        Assert.Equal(Refunds, (await client.Groups.DescribeAsync("g")).Filter);
        Assert.Contains("Inconsistent group protocol", Assert.Throws<ConsumeException>(() => Read(GroupProtocol.Classic)).Message);
        Assert.Contains("Invalid request", Assert.ThrowsAny<KafkaException>(() => Read(GroupProtocol.Consumer)).Message);

        await client.Groups.SetFilterAsync("g", null);
        Assert.Equal(0, Read(GroupProtocol.Classic));
        await using Consumer late = client.CreateConsumer(new ConsumerOptions { GroupId = "g", Topics = ["t"], Filter = Refunds });
        await FailsAsync(ErrorCode.InvalidSubscription, "has no filter, but", late.ConsumeAsync().FirstAsync().AsTask());

        long Read(GroupProtocol protocol)
        {
            var config = new ConsumerConfig
            {
                BootstrapServers = server.KafkaServers,
                GroupId = "g",
                GroupProtocol = protocol,
                AutoOffsetReset = Confluent.Kafka.AutoOffsetReset.Earliest,
            };
            using var consumer = new ConsumerBuilder<Ignore, Ignore>(config).SetLogHandler((_, _) => { }).Build();
            consumer.Subscribe("t");
            long offset = consumer.Consume(TimeSpan.FromMinutes(1)).Offset.Value;
            consumer.Close();
            return offset;
        }
    }

    [Fact]
    public async Task No_commit_passes_a_match_that_the_caller_has_not_finished()
    {
        string topic = await broker.PaymentsAsync(20);
        await using (Consumer consumer = Client.CreateConsumer(Member(topic, Refunds)))
        {
            // The batch waits to be filled, so the consumer has passed the records after its last match.
            var batch = await consumer.ConsumeBatchesAsync(10, TimeSpan.FromMilliseconds(100)).Select(b => b.Count).FirstAsync();
            Assert.InRange(batch, 1, 2);
        }

        Assert.Equal(3, await FirstAsync(topic, Refunds));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_gets_the_matches_and_commits_past_the_others_but_not_past_a_running_call(bool exactlyOnce)
    {
        string topic = await broker.PaymentsAsync(50);
        var handled = new ConcurrentBag<long>();
        var released = new TaskCompletionSource();
        Task Handle(Record<string, string> record, CancellationToken _)
        {
            handled.Add(record.Offset);
            return record.Offset == 23 ? released.Task : Task.CompletedTask;
        }

        var options = new HandlerOptions { Filter = Refunds, ExactlyOnce = exactlyOnce };
        await using var running =
            new Running(stop => Client.HandleAsync<string, string>(Member(topic, null), Handle, options, cancellationToken: stop));
        await Wait.UntilAsync(() => handled.Count == 5);
        await broker.UntilCommittedAsync(topic, 23);
        released.SetResult();
        await broker.UntilCommittedAsync(topic, 50);
        Assert.Equal(RefundOffsets(50), handled.Order());
    }

    [Fact]
    public void Two_different_filters_for_one_member_are_an_error()
    {
        ConsumerOptions member = Member("t", Refunds);
        Assert.Throws<ArgumentException>(() => (member with { Read = new() { Filter = "other" } }).Validate());
        Assert.Throws<ArgumentException>(() => new HandlerOptions { Filter = "other" }.Validate(member));
    }

    private static ConsumerOptions Member(string topic, string? filter) =>
        new() { GroupId = topic, Topics = [topic], Filter = filter, CommitInterval = TimeSpan.FromMilliseconds(10) };

    /// <summary>The offset of the first record of a new member, which does not finish it.</summary>
    private async Task<long> FirstAsync(string topic, string? filter)
    {
        await using Consumer consumer = Client.CreateConsumer(Member(topic, filter));
        return await consumer.ConsumeAsync().Select(record => record.Offset).FirstAsync();
    }
}
