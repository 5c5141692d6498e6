using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Reading;

/// <summary>Readers, groups and commands passed over records that were deleted unread, and succeeded.</summary>
[Guarantee("Consumers see committed records in order")]
public sealed class DeletedRecordsTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private static readonly string[] Ten = [.. Enumerable.Range(0, 10).Select(i => $"{i}")];

    private LogBrokerClient Client => broker.Client;

    [Fact]
    public async Task A_read_from_a_deleted_offset_names_where_to_continue()
    {
        string topic = await broker.TopicAsync(1, Ten);
        await TrimAsync(topic, 6);
        ValueTask<List<long>> Read(ReadOptions? options) =>
            Client.ReadAsync(topic, Position.At(2), Position.End, options: options).Select(r => r.Offset).ToListAsync();

        AssertGap(await Assert.ThrowsAsync<RecordsDeletedException>(async () => await Read(null)), topic, 2, 6);
        Assert.Equal([6, 7, 8, 9], await Read(new() { AllowGaps = true }));
        await Assert.ThrowsAsync<LogBrokerException>(async () => await Read(new() { AllowGaps = true, FailOnTruncation = true }));
    }

    [Theory]
    [InlineData(CommitMode.Auto, false)]
    [InlineData(CommitMode.Auto, true)]
    [InlineData(CommitMode.Manual, false)]
    [InlineData(CommitMode.WhenDone, false)]
    public async Task A_consumer_commits_the_new_start_and_throws_once(CommitMode mode, bool inBatches)
    {
        string topic = await GroupBeforeGapAsync();
        await using var consumer = Client.CreateConsumer<string, string>(OptionsOf(topic) with { CommitMode = mode });
        IAsyncEnumerable<long> Offsets() => inBatches
            ? consumer.ConsumeBatchesAsync(100, TimeSpan.Zero).SelectMany(batch => batch).Select(r => r.Offset)
            : consumer.ConsumeAsync().Select(r => r.Offset);

        AssertGap(await Assert.ThrowsAsync<RecordsDeletedException>(async () => await Offsets().FirstAsync()), topic, 2, 6);
        Assert.Equal(6, await broker.CommittedAsync(topic));
        Assert.Equal([6, 7, 8, 9], await Offsets().Take(4).ToListAsync());
    }

    [Fact]
    public async Task An_unfinished_record_before_a_gap_is_named_and_does_not_bring_the_gap_back()
    {
        string topic = await broker.TopicAsync(1, Ten);
        TopicPartition[] partition = [new(topic, 0)];
        await using (Consumer consumer = Client.CreateConsumer(OptionsOf(topic) with { CommitMode = CommitMode.WhenDone }))
        {
            await using IAsyncEnumerator<ConsumedRecord> records = consumer.ConsumeAsync().GetAsyncEnumerator();
            Assert.True(await records.MoveNextAsync());
            consumer.Pause(partition);
            await TrimAsync(topic, 6);
            consumer.Resume(partition);

            var gap = await Assert.ThrowsAsync<RecordsDeletedException>(async () => await records.MoveNextAsync());
            AssertGap(gap, topic, 1, 6);
            Assert.Contains("uncommitted records from offset 0", gap.Message);
        }

        Assert.Equal(6, await broker.CommittedAsync(topic));
    }

    [Fact]
    public async Task A_consumer_can_allow_gaps_or_stay_before_them()
    {
        string topic = await GroupBeforeGapAsync();
        ConsumerOptions options = OptionsOf(topic);
        ConsumerOptions[] stopping =
            [options with { AutoOffsetReset = AutoOffsetReset.None }, options with { Read = new() { FailOnTruncation = true } }];
        foreach (ConsumerOptions strict in stopping)
        {
            await using Consumer stopped = Client.CreateConsumer(strict);
            for (int poll = 0; poll < 2; poll++)
            {
                var error = await Assert.ThrowsAsync<LogBrokerException>(async () => await stopped.ConsumeAsync().FirstAsync());
                Assert.Equal(ErrorCode.OffsetOutOfRange, error.Reason);
            }
        }

        Assert.Equal(2, await broker.CommittedAsync(topic));
        await using Consumer lenient = Client.CreateConsumer(options with { Read = new() { AllowGaps = true } });
        Assert.Equal(6, (await lenient.ConsumeAsync().FirstAsync()).Offset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_start_that_a_member_looked_up_is_no_gap_before_its_first_record(bool seeks)
    {
        string topic = await broker.TopicAsync(1, Ten);
        await using Consumer consumer = Client.CreateConsumer(OptionsOf(topic) with
        {
            OnAssigned = async (member, partitions, stop) =>
            {
                member.Pause(partitions);
                if (seeks)
                {
                    await member.SeekAsync(partitions[0], Position.Start, stop);
                }
            },
        });
        Task<ConsumedRecord> first = consumer.ConsumeAsync().FirstAsync().AsTask();
        await Wait.UntilAsync(() => consumer.Assignment is [{ Position: 0 }]);
        await TrimAsync(topic, 6);
        consumer.Resume([new(topic, 0)]);

        Assert.Equal(6, (await first).Offset);
    }

    [Theory]
    [InlineData(CommitMode.Auto)]
    [InlineData(CommitMode.Manual)]
    [InlineData(CommitMode.WhenDone)]
    public async Task A_group_that_had_every_record_commits_past_markers_and_aborted_records(CommitMode mode)
    {
        string topic = await broker.TopicAsync(1);
        long end = await WriteTransactionsAsync(topic);
        await using (Consumer consumer = Client.CreateConsumer(OptionsOf(topic) with { CommitMode = mode }))
        {
            using var stop = new CancellationTokenSource();
            await using IAsyncEnumerator<ConsumedRecord> records = consumer.ConsumeAsync(stop.Token).GetAsyncEnumerator();
            Assert.True(await records.MoveNextAsync());
            if (mode == CommitMode.WhenDone)
            {
                consumer.MarkDone(records.Current);
            }

            await consumer.CommitAsync();
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await records.MoveNextAsync());
        }

        Assert.Equal(end, await broker.CommittedAsync(topic));
    }

    [Fact]
    public async Task A_command_that_misses_records_continues_and_exits_with_8()
    {
        string topic = await GroupBeforeGapAsync();
        string[][] commands =
        [
            ["consume", topic, "-g", topic, "-n", "4"],
            ["search", topic, "--where", "key exists", "--from", "2"],
        ];
        foreach (string[] command in commands)
        {
            CliRun run = await broker.CliAsync([.. command, "-f", "%v", "-q"]);
            Assert.Equal((8, "6\n7\n8\n9\n"), (run.ExitCode, run.Output));
            Assert.Contains("deleted before they were", run.Error);
        }

        CliRun copy = await broker.CliAsync("topic", "copy", topic, topic + "-copy", "--from", "0=2", "--yes", "-q");
        Assert.Equal(8, copy.ExitCode);
        Assert.Contains("offsets 2 to 5 were deleted", copy.Error);
        Assert.Equal(4, (await broker.ReadAsync(topic + "-copy")).Count);
    }

    [Fact]
    public async Task Commands_that_had_every_record_exit_with_0_after_a_trim()
    {
        string topic = await broker.TopicAsync(1);
        long end = await WriteTransactionsAsync(topic);
        string state = Path.GetTempFileName();
        string[][] commands =
            [["consume", topic, "-g", topic, "-n", "1"], ["topic", "copy", topic, topic + "-copy", "--state", state, "--yes"]];
        try
        {
            foreach (string[] command in commands)
            {
                (await broker.CliAsync(command)).MustSucceed();
            }

            await broker.WriteAsync(topic, "later");
            await TrimAsync(topic, end);
            foreach (string[] command in commands)
            {
                (await broker.CliAsync(command)).MustSucceed();
            }
        }
        finally
        {
            File.Delete(state);
        }
    }

    [Fact]
    public async Task A_search_that_resumes_before_deleted_records_throws_unless_it_allows_gaps()
    {
        string topic = await broker.TopicAsync(1, Ten);
        await TrimAsync(topic, 6);
        var query = new SearchQuery { FromOffsets = new Dictionary<int, long> { [0] = 2 } };

        var gap = await Assert.ThrowsAsync<RecordsDeletedException>(async () => await Client.SearchAsync(topic, query).FirstAsync());
        AssertGap(gap, topic, 2, 6);
        Assert.True((await Client.SearchEventsAsync(topic, query).LastAsync()).Progress is { HasGap: true, RecordsDeleted: 4 });
        Assert.Equal(4, await Client.SearchAsync(topic, query with { AllowGaps = true }).CountAsync());
        Assert.Equal(4, await Client.SearchAsync(topic, new()).CountAsync());
    }

    private static void AssertGap(RecordsDeletedException gap, string topic, long first, long next)
    {
        Assert.Equal((topic, 0, first, next), (gap.Topic, gap.Partition, gap.FirstOffset, gap.NextOffset));
        Assert.Matches($"(at offset|the earliest is) {next}", gap.Message);
    }

    private static ConsumerOptions OptionsOf(string topic) => new() { GroupId = topic, Topics = [topic] };

    private Task TrimAsync(string topic, long before) =>
        Client.Topics.DeleteRecordsAsync(topic, new Dictionary<int, long> { [0] = before });

    /// <summary>A topic that has the offsets 6 to 9 left. The group of its name has committed offset 2.</summary>
    private async Task<string> GroupBeforeGapAsync()
    {
        string topic = await broker.TopicAsync(1, Ten);
        await (await Client.Groups.PlanResetAsync(topic, Position.At(2), [topic])).ApplyAsync();
        await TrimAsync(topic, 6);
        return topic;
    }

    /// <summary>Writes a committed record and an aborted one. Returns the offset after their markers.</summary>
    private async Task<long> WriteTransactionsAsync(string topic)
    {
        await using TransactionalProducer producer = Client.CreateTransactionalProducer(new TransactionOptions { TransactionalId = topic });
        await using (Transaction committed = await producer.BeginAsync())
        {
            await committed.EnqueueAsync(topic, new ProducerRecord("kept"u8.ToArray()));
            await committed.CommitAsync();
        }

        await using (Transaction aborted = await producer.BeginAsync())
        {
            await aborted.EnqueueAsync(topic, new ProducerRecord("aborted"u8.ToArray()));
            await aborted.FlushAsync();
            await aborted.AbortAsync();
        }

        await broker.Server.SettleAsync();
        Assert.Equal(4, (await Client.ListOffsetsAsync(topic, Position.End))[0].Offset);
        return 4;
    }
}
