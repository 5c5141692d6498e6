using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Sdk;

/// <summary>The application decides what is committed, and where reading starts.</summary>
public sealed class ChosenOffsetTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    [Fact]
    public async Task A_parallel_loop_commits_nothing_past_its_failed_record()
    {
        string topic = await broker.TopicAsync(1, [.. Enumerable.Range(0, 200).Select(i => $"{i}")]);
        await using (var consumer = Consumer(topic, CommitMode.WhenDone))
        {
            var lastDone = new TaskCompletionSource();
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = 4 };
            await Assert.ThrowsAsync<InvalidDataException>(() => Parallel.ForEachAsync(consumer.ConsumeAsync(), parallel, async (r, _) =>
            {
                if (r.Offset == 50)
                {
                    await lastDone.Task;
                    throw new InvalidDataException();
                }

                consumer.MarkDone(r);
                if (r.Offset == 199)
                {
                    lastDone.SetResult();
                }
            }));
            Assert.Equal(50, (await consumer.ConsumeAsync().FirstAsync()).Offset);
        }

        Assert.Equal(50, await broker.CommittedAsync(topic));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_are_marked_in_any_order_also_after_their_enumeration(bool inBatches)
    {
        string topic = await broker.TopicAsync(1, [.. Enumerable.Repeat("a", 30)]);
        await using var consumer = Consumer(topic, CommitMode.WhenDone);
        Record<string, string>[] records = inBatches
            ? [.. await consumer.ConsumeBatchesAsync(20, TimeSpan.FromMinutes(1)).FirstAsync()]
            : await consumer.ConsumeAsync().Take(20).ToArrayAsync();
        consumer.MarkDone(records[0] with { Timestamp = DateTimeOffset.UnixEpoch }); // as from a deleted topic of this name
        new Random(1).Shuffle(records);
        for (int i = 0; i < records.Length; i++)
        {
            consumer.MarkDone(records[i]);
            consumer.MarkDone(records[i]);
            await consumer.CommitAsync();
            Assert.Equal(records.Skip(i + 1).Select(r => r.Offset).Append(20).Min(), await broker.CommittedAsync(topic));
        }
    }

    /// <summary>In librdkafka, storing an offset after its partition has moved throws (confluentinc/confluent-kafka-dotnet#1861).</summary>
    [Fact]
    public async Task A_revoked_partition_waits_for_its_records_and_a_late_mark_does_nothing()
    {
        string topic = await broker.TopicAsync(2);
        var producer = broker.Producer.For<string, string>(topic);
        Task WriteAsync(string value) => Task.WhenAll(Enumerable.Range(0, 2).Select(p => producer.ProduceAsync("", value, p).AsTask()));
        await WriteAsync("first");
        await using var first = Consumer(topic, CommitMode.WhenDone);
        var records = await first.ConsumeAsync().Take(2).ToListAsync();
        await WriteAsync("second");

        await using var second = Consumer(topic, CommitMode.WhenDone);
        var next = second.ConsumeAsync().FirstAsync();
        await Wait.UntilAsync(() => first.Assignment.Count == 1);
        records.ForEach(first.MarkDone);
        Assert.Equal("second", (await next).Value);
        records.ForEach(first.MarkDone);
        await first.CommitAsync();
        Assert.Equal(2, await broker.CommittedAsync(topic));
    }

    [Fact]
    public async Task Chosen_offsets_are_committed_and_wrong_ones_are_named()
    {
        string topic = await broker.TopicAsync(1, "a", "b", "c");
        var own = new TopicPartition(topic, 0);
        var other = new TopicPartition(topic, 7);
        await using var consumer = Consumer(topic, CommitMode.Manual);
        Task CommitAsync(params (TopicPartition, long)[] offsets) => consumer.CommitOffsetsAsync(offsets.ToDictionary());
        var records = await consumer.ConsumeAsync().Take(3).ToListAsync();

        await CommitAsync((own, 1));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => CommitAsync((own, 3), (other, -1)));
        Assert.Equal(1, await broker.CommittedAsync(topic));
        Assert.Equal([other], (await Assert.ThrowsAsync<CommitFailedException>(() => CommitAsync((own, 2), (other, 1)))).Failures.Keys);
        Assert.Equal(2, await broker.CommittedAsync(topic));
        Assert.Contains("needs WhenDone", Assert.Throws<InvalidOperationException>(() => consumer.MarkDone(records[0])).Message);
    }

    [Theory]
    [InlineData("stop", 1)]
    [InlineData("seek", 2)]
    [InlineData("commit", 4)]
    public async Task A_callback_commits_over_a_chosen_offset_only_after_a_seek_or_a_commit_of_the_loop(string then, long committed)
    {
        string topic = await broker.TopicAsync(1, "a", "b", "c", "d", "e");
        var partition = new TopicPartition(topic, 0);
        await using (var consumer = broker.Client.CreateConsumer<string, string>(new ConsumerOptions
        {
            GroupId = topic,
            Topics = [topic],
            CommitMode = CommitMode.Manual,
            OnRevoking = async (member, _, stop) => await member.CommitAsync(stop),
        }))
        {
            await consumer.ConsumeAsync().Take(4).ToListAsync();
            await consumer.CommitOffsetsAsync(new Dictionary<TopicPartition, long> { [partition] = 1 });
            if (then == "seek")
            {
                await consumer.SeekAsync(partition, Position.At(2));
            }
            else if (then == "commit")
            {
                await consumer.CommitAsync();
                await consumer.ConsumeAsync().Take(2).ToListAsync();
            }
        }

        Assert.Equal(committed, await broker.CommittedAsync(topic));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_next_enumeration_and_the_next_member_get_only_unmarked_records(bool inBatches)
    {
        string topic = await broker.TopicAsync(1, "0", "1", "2", "3", "4", "5", "6");
        async Task<long[]> ReadAsync(Consumer<string, string> consumer, int count, params long[] toMark)
        {
            IReadOnlyList<Record<string, string>> records = inBatches
                ? await consumer.ConsumeBatchesAsync(count, TimeSpan.FromMinutes(1)).FirstAsync()
                : await consumer.ConsumeAsync().Take(count).ToListAsync();
            records.Where(record => toMark.Contains(record.Offset)).ToList().ForEach(consumer.MarkDone);
            return [.. records.Select(record => record.Offset)];
        }

        await using (var first = Consumer(topic, CommitMode.WhenDone))
        {
            await ReadAsync(first, 6, 0, 2, 3, 5);
            Assert.Equal(1, Assert.Single(await ReadAsync(first, 1)));
            var unmarked = await ReadAsync(first, 2);
            Assert.Equal([1L, 4L], unmarked);
        }

        await using (var second = Consumer(topic, CommitMode.WhenDone))
        {
            var left = await ReadAsync(second, 3, 1, 4, 6);
            Assert.Equal([1L, 4L, 6L], left);
        }

        Assert.Equal(7, await broker.CommittedAsync(topic));
    }

    [Fact]
    public async Task Each_partition_starts_at_its_own_position()
    {
        string topic = await broker.TopicAsync(3);
        for (int i = 0; i < 9; i++)
        {
            await broker.Producer.For<int, int>(topic).ProduceAsync(i, i, partition: i / 3);
        }

        async Task<int[]> ReadAsync(params (TopicPartition, Position)[] starts) => await broker.Client
            .ReadAsync<int, int>(topic, Position.Start, Position.End, options: new() { StartPositions = starts.ToDictionary() })
            .Select(r => r.Value).Order().ToArrayAsync();

        int[] read = await ReadAsync((new(topic, 0), Position.At(2)), (new(topic, 1), Position.End));
        Assert.Equal([2, 6, 7, 8], read);
        await Assert.ThrowsAsync<LogBrokerException>(() => ReadAsync((new(topic, 3), Position.Start)));
        await Assert.ThrowsAsync<ArgumentException>(() => ReadAsync((new("other", 0), Position.Start)));
    }

    private Consumer<string, string> Consumer(string topic, CommitMode mode) =>
        broker.Client.CreateConsumer<string, string>(new ConsumerOptions { GroupId = topic, Topics = [topic], CommitMode = mode });
}
