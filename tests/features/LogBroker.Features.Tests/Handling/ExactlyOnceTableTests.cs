using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Exactly-once handlers that read tables. A record's key is the first letter of its value.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class ExactlyOnceTableTests(HandlerBroker broker) : IDisposable
{
    private static readonly HandlerOptions Once = RunningHandler.Quick with { ExactlyOnce = true };
    private static readonly TableReadOptions Newest = new() { Linearizable = true };

    private readonly CancellationTokenSource _stop = new();

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    [Theory]
    [InlineData("get")]
    [InlineData("many")]
    [InlineData("scan")]
    [InlineData("batches")]
    public async Task A_count_has_every_record_across_retries_and_a_second_member(string read)
    {
        string[] inputs = [.. Enumerable.Range(0, 600).Select(i => $"{(char)('a' + (i % 6))}{i}")];
        string from = await broker.TopicAsync(3, inputs[..300]);
        Table<string, long> counts = await TableAsync(from);
        async Task CountAsync(Record<string, string> record)
        {
            long count = read switch
            {
                "many" => (await counts.GetManyAsync(["other", record.Key]))[1].Value,
                "scan" => await counts.ScanAsync(record.Key).Select(entry => entry.Value).SingleOrDefaultAsync(),
                _ => (await counts.GetAsync(record.Key)).Value,
            };
            await counts.PutAsync(record.Key, count + 1);
        }

        async Task CountAllAsync(IReadOnlyList<Record<string, string>> records)
        {
            foreach (Record<string, string> record in records)
            {
                await CountAsync(record);
            }

            await RunningHandler.FailIf(records[^1].Offset % 25 == 0 && records[^1].Attempt == 1);
        }

        Task Start() => read == "batches"
            ? broker.Client.HandleBatchesAsync<string, string>(
                Group(from), (batch, _) => CountAllAsync(batch), Once with { BatchSize = 20 }, cancellationToken: _stop.Token)
            : Handle(Group(from), Once, record => CountAllAsync([record]));
        Task first = Start();
        await broker.UntilCommittedAsync(from, 300);
        Task second = Start();
        await broker.WriteAsync(from, inputs[300..]);
        await Wait.UntilAsync(async () => first.IsCompleted || second.IsCompleted || await broker.CommittedAsync(from) == 600);

        Assert.Equal(Enumerable.Repeat(100L, 6), await counts.ScanAsync(options: Newest).Select(entry => entry.Value).ToListAsync());
    }

    [Fact]
    public async Task A_count_waits_for_its_committed_write_behind_the_open_transaction_of_another()
    {
        string from = await broker.TopicAsync(1, "a1");
        Table<string, long> counts = await TableAsync(from, partitions: 1);
        await using TransactionalProducer other = broker.Client.CreateTransactionalProducer(from + "-other");
        Transaction? open = null;
        var isSecondCall = new TaskCompletionSource();
        _ = Handle(Group(from), Once, async record =>
        {
            ValueTask<TableEntry<string, long>> reading = counts.GetAsync(record.Key);
            _ = record.Offset == 1 && isSecondCall.TrySetResult();
            await counts.PutAsync(record.Key, (await reading).Value + 1);
            if (open is null)
            {
                open = await other.BeginAsync();
                await open.EnqueueAsync(counts.Topic, "z", 7L);
                await open.FlushAsync();
            }
        });
        await broker.UntilCommittedAsync(from, 1);
        await broker.WriteAsync(from, "a2");
        await isSecondCall.Task;
        await open!.CommitAsync();
        await broker.UntilCommittedAsync(from, 2);

        Assert.Equal(2, (await counts.GetAsync("a", Newest)).Value);
    }

    [Fact]
    public async Task A_call_sees_its_own_writes_and_deletions()
    {
        string from = await broker.TopicAsync(1, "a");
        Table<string, long> table = await TableAsync(from, partitions: 1);
        foreach (string key in (string[])["a", "c", "e"])
        {
            await table.PutAsync(key, 1);
        }

        var seen = new TaskCompletionSource<string>();
        _ = Handle(Group(from), Once, async _ =>
        {
            await table.DeleteAsync("a");
            await table.PutAsync("f", 2);
            await table.PutAsync("c", 2);
            await table.PutAsync("b", 2);
            List<string> all = await table.ScanAsync().Select(entry => $"{entry.Key}{entry.Value}").ToListAsync();
            seen.SetResult($"{(await table.GetAsync("a")).HasValue} {(await table.GetAsync("c")).Value} {string.Join(' ', all)}");
        });

        Assert.Equal("False 2 b2 c2 e1 f2", await seen.Task);
    }

    [Theory]
    [InlineData("another key", "it is not the key of the record")]
    [InlineData("scan", "it is not the key of the record")]
    [InlineData("no order", "Order is None")]
    [InlineData("two topics", "several topics")]
    public async Task Reading_and_writing_a_shared_key_ends_the_handler_even_if_it_catches_the_error(string fault, string reason)
    {
        string from = await broker.TopicAsync(1, "a");
        Table<string, long> counts = await TableAsync(from);
        string key = fault is "another key" or "scan" ? "total" : "a";
        ConsumerOptions group = fault == "two topics" ? Group(from) with { Topics = [from, await broker.TopicAsync(1)] } : Group(from);
        Task run = Handle(group, Once with { Order = fault == "no order" ? HandlingOrder.None : HandlingOrder.Key }, async _ =>
        {
            long count = fault == "scan" ? await counts.ScanAsync().CountAsync() : (await counts.GetAsync(key)).Value;
            await Xunit.Record.ExceptionAsync(async () => await counts.PutAsync(key, count + 1));
        });

        Assert.Contains(reason, (await Assert.ThrowsAsync<InvalidOperationException>(() => run)).Message);
        Assert.True(await broker.CommittedAsync(from) < 1);
        Assert.DoesNotContain(await broker.Client.Topics.ListAsync().ToListAsync(), topic => topic.Name == from + ".dead");
    }

    [Fact]
    public async Task A_replay_may_not_count_beside_its_handler()
    {
        string from = await broker.TopicAsync(1, "a");
        Table<string, long> counts = await TableAsync(from);
        _ = Handle(Group(from), Once, _ => RunningHandler.FailIf(true));
        await broker.UntilCommittedAsync(from, 1);
        await broker.ReadAsync(from + ".dead", atLeast: 1);

        Task replay = broker.Client.ReplayDeadLettersAsync<string, string>(
            from, from, async (record, _) => await counts.PutAsync(record.Key, (await counts.GetAsync(record.Key)).Value + 1), Once);
        Assert.Contains("a replay", (await Assert.ThrowsAsync<InvalidOperationException>(() => replay)).Message);
    }

    [Fact]
    public async Task A_handler_may_look_up_any_key_and_write_others()
    {
        string from = await broker.TopicAsync(1, "a", "b");
        Table<string, long> prices = await TableAsync(from);
        await prices.PutAsync("tea", 4);
        _ = Handle(Group(from), Once with { Order = HandlingOrder.None }, async record =>
            await prices.PutAsync(record.Key, (await prices.GetAsync("tea")).Value));
        await broker.UntilCommittedAsync(from, 2);

        Assert.Equal([4, 4], (await prices.GetManyAsync(["a", "b"], Newest)).Select(entry => entry.Value));
    }

    private static ConsumerOptions Group(string topic) => new() { GroupId = topic, Topics = [topic] };

    private Task Handle(ConsumerOptions group, HandlerOptions options, Func<Record<string, string>, Task> handler) =>
        broker.Client.HandleAsync<string, string>(group, (record, _) => handler(record), options, cancellationToken: _stop.Token);

    private async Task<Table<string, long>> TableAsync(string input, int partitions = 2)
    {
        await broker.Client.Topics.CreateAsync(input + "-table", t => (t.Partitions, t.Config["cleanup.policy"]) = (partitions, "compact"));
        return broker.Producer.OpenTable<string, long>(input + "-table");
    }
}
