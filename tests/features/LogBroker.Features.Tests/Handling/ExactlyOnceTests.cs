using System.Text;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Handlers with <see cref="HandlerOptions.ExactlyOnce"/>.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class ExactlyOnceTests(HandlerBroker broker)
{
    private static readonly HandlerOptions Once = RunningHandler.Quick with { ExactlyOnce = true };

    [Fact]
    public async Task Results_are_written_once_and_in_order_across_retries_and_a_restart()
    {
        string[] inputs = [.. Enumerable.Range(0, 2_500).Select(i => $"{i}")];
        (string from, string to) = (await broker.TopicAsync(1), await broker.TopicAsync(1));
        (await CliRun.With(["produce", from, "--atomic", "-s", broker.Server.Servers], string.Join('\n', inputs))).MustSucceed();
        await using (Run first = Start(from, Once with { DrainTimeout = TimeSpan.Zero, Order = HandlingOrder.None }, async (r, stop) =>
        {
            await WriteAsync(to, r.Value);
            await RunningHandler.FailIf(r.Offset % 100 == 0 && r.Attempt == 1);
            await (r.Value == "1500" ? RunningHandler.Hang(stop) : Task.CompletedTask);
        }))
        {
            await broker.UntilCommittedAsync(from, 1_500);
            Assert.Equal(inputs[..1_500], await ValuesAsync(to, atLeast: 1_500));
        }

        await using (Run second = Start(from, Once, (r, _) => WriteAsync(to, r.Value)))
        {
            await broker.UntilCommittedAsync(from, inputs.Length + 1); // past the marker of the input's transaction
            Assert.Equal(inputs, await ValuesAsync(to, atLeast: inputs.Length));
        }

        // Kafka's clients commit before the marker, which is no lag.
        await (await broker.Client.Groups.PlanResetAsync(from, Position.At(inputs.Length))).ApplyAsync();
        await Wait.UntilAsync(async () => (await broker.Client.Groups.GetLagAsync(from)).Partitions is [{ Records: 0 }]);
    }

    [Fact]
    public async Task No_result_is_duplicated_while_members_join_and_leave()
    {
        string[] inputs = [.. Enumerable.Range(0, 3_000).Select(i => $"{i % 10}-{i}")];
        (string from, string to) = (await broker.TopicAsync(4), await broker.TopicAsync(3));
        await using Run staying = Start(from, Once, (r, _) => WriteAsync(to, r.Value));
        await broker.UntilCommittedAsync(from, 0);
        foreach (string[] some in inputs.Chunk(500))
        {
            await using Run visiting = Start(from, Once, (r, _) => WriteAsync(to, r.Value));
            await broker.WriteAsync(from, some[..250]);
            await Wait.UntilAsync(async () => (await broker.Client.Groups.DescribeAsync(from)).Members.Count == 2);
            await broker.WriteAsync(from, some[250..]);
        }

        await broker.UntilCommittedAsync(from, inputs.Length);
        Assert.Equal(inputs.Order(), (await ValuesAsync(to, atLeast: inputs.Length)).Order());
    }

    [Theory]
    [InlineData("throws", "out of stock")]
    [InlineData("too large", "max.message.bytes")]
    [InlineData("no topic", "missing")]
    [InlineData("condition", "take no conditions")]
    public async Task A_record_that_fails_leaves_a_dead_letter_and_no_result(string fault, string reason)
    {
        (string from, string to) = (await broker.TopicAsync(1, "a", "bad", "c"), await broker.TopicAsync(1));
        await using (Run run = Start(from, Once, async (r, _) =>
        {
            await WriteAsync(to, r.Value);
            await (r.Value != "bad" ? Task.CompletedTask : fault switch
            {
                "too large" => broker.Producer.ProduceAsync(to, new ProducerRecord(new byte[5_000_000])).AsTask(),
                "no topic" => WriteAsync("missing", "x"),
                "condition" => broker.Producer.ProduceAsync(to, new ProducerRecord([1]) { ExpectedOffset = 0 }).AsTask(),
                _ => RunningHandler.FailIf(true),
            });
        }))
        {
            await broker.UntilCommittedAsync(from, 3);
        }

        Assert.Equal(["a", "c"], await ValuesAsync(to, atLeast: 2));
        Assert.Contains(reason, DeadLetter.From(Assert.Single(await broker.ReadAsync(from + ".dead", atLeast: 1)).Headers)!.Reason);
        await broker.Client.ReplayDeadLettersAsync<string, string>(from, from, (r, _) => WriteAsync(to, r.Value), Once);
        Assert.Equal(["a", "c", "bad"], await ValuesAsync(to, atLeast: 3));
    }

    [Fact]
    public async Task Results_beyond_one_transaction_and_the_budget_keep_their_partitioner()
    {
        string[] inputs = [.. Enumerable.Range(0, 40).Select(i => $"{i}")];
        (string from, string to) = (await broker.TopicAsync(2, inputs), await broker.TopicAsync(4));
        await using Producer own = broker.Client.CreateProducer(new ProducerOptions { Partitioner = new LastPartition() });
        await using Run run = Start(from, Once with { PendingBytesMax = 3_000_000 }, async (r, stop) =>
        {
            await WriteAsync(to, "first");
            await own.EnqueueAsync(to, new ProducerRecord(Encoding.UTF8.GetBytes(r.Value), new byte[200_000]), stop);
        });
        await broker.UntilCommittedAsync(from, inputs.Length);
        List<ConsumedRecord> written = await broker.ReadAsync(to, atLeast: 2 * inputs.Length);
        List<ConsumedRecord> large = [.. written.Where(r => r.Value!.Value.Length == 200_000)];
        Assert.Equal(inputs.Order(), large.Select(r => Encoding.UTF8.GetString(r.Key!.Value.Span)).Order());
        Assert.All(large, r => Assert.Equal(3, r.Partition));
    }

    [Fact]
    public async Task A_handler_continues_after_another_producer_has_fenced_it()
    {
        (string from, string to) = (await broker.TopicAsync(1, "a"), await broker.TopicAsync(1));
        await using Run run = Start(from, Once, (r, _) => WriteAsync(to, r.Value));
        await broker.UntilCommittedAsync(from, 1);
        string id = (await broker.Client.Transactions.ListAsync()).Single(t => t.TransactionalId.StartsWith(from + "-")).TransactionalId;
        await using TransactionalProducer other = broker.Client.CreateTransactionalProducer(id);
        await (await other.BeginAsync()).CommitAsync();
        await broker.WriteAsync(from, "b");
        await broker.UntilCommittedAsync(from, 2);
        Assert.Equal(["a", "b"], await ValuesAsync(to, atLeast: 2));
    }

    [Fact]
    public async Task A_result_that_the_broker_refuses_stops_the_handler_before_its_offset()
    {
        string from = await broker.TopicAsync(1, "a");
        await broker.Client.Topics.CreateAsync(from + "-table", t => t.Config["cleanup.policy"] = "compact");
        await using Run run = Start(from, Once, async (_, _) => await broker.Producer.ProduceAsync(from + "-table", new([1])));
        Assert.Contains("key", (await Assert.ThrowsAsync<TransactionAbortedException>(() => run.Running)).Message);
        Assert.True(await broker.CommittedAsync(from) < 1);
    }

    [Fact]
    public async Task A_write_that_was_not_awaited_belongs_to_the_transaction_or_fails_the_attempt()
    {
        (string from, string to) = (await broker.TopicAsync(1, "a", "bad"), await broker.TopicAsync(1));
        var slow = new HangingSerializer();
        await using Run run = Start(from, Once, (r, _) => Task.FromResult(r.Value == "bad"
            ? broker.Producer.For<string, string>("missing").ProduceAsync("bad", "bad")
            : broker.Producer.For(to, Serde.String, slow).ProduceAsync("a", "a")));
        await Wait.UntilAsync(async () => await broker.Client.Topics.ListAsync().AnyAsync(topic => topic.Name == from + ".dead"));
        slow.Result.SetResult(true);
        await broker.UntilCommittedAsync(from, 2);

        Assert.Single(await broker.ReadAsync(to, atLeast: 1));
        Assert.Contains("missing", DeadLetter.From(Assert.Single(await broker.ReadAsync(from + ".dead", atLeast: 1)).Headers)!.Reason);
    }

    [Fact]
    public async Task A_task_that_outlives_its_handler_cannot_write()
    {
        (string from, string to) = (await broker.TopicAsync(1, "a"), await broker.TopicAsync(1));
        var (go, late) = (new TaskCompletionSource(), Task.CompletedTask);
        await using Run run = Start(from, Once, (r, _) =>
        {
            late = go.Task.ContinueWith(_ => WriteAsync(to, r.Value), TaskScheduler.Default).Unwrap();
            return Task.CompletedTask;
        });
        await broker.UntilCommittedAsync(from, 1);
        go.SetResult();
        Assert.Contains("await the task", (await Assert.ThrowsAsync<InvalidOperationException>(() => late)).Message);
        Assert.Empty(await ValuesAsync(to));
    }

    [Fact]
    public async Task A_handler_continues_when_one_of_its_topics_is_deleted()
    {
        (string from, string gone, string to) = (await broker.TopicAsync(1), await broker.TopicAsync(1, "x"), await broker.TopicAsync(1));
        var deleted = new TaskCompletionSource();
        async Task HandleAsync(Record<string, string> record, CancellationToken _)
        {
            if (record.Topic == gone)
            {
                await broker.Client.Topics.DeleteAsync(gone);
                deleted.SetResult();
            }

            await WriteAsync(to, record.Value);
        }

        await using Run run = Start(from, Once, HandleAsync, gone);
        await deleted.Task;
        await broker.WriteAsync(from, "a");
        await Wait.UntilAsync(async () => run.Running.IsCompleted || (await ValuesAsync(to)).Contains("a"));
        Assert.False(run.Running.IsCompleted, run.Running.Exception?.ToString());
    }

    private Run Start(
        string topic, HandlerOptions options, Func<Record<string, string>, CancellationToken, Task> handler, params string[] more)
    {
        var stop = new CancellationTokenSource();
        var consumer = new ConsumerOptions { GroupId = topic, Topics = [topic, .. more] };
        return new Run(broker.Client.HandleAsync(consumer, handler, options, cancellationToken: stop.Token), stop);
    }

    private async Task WriteAsync(string topic, string value) =>
        await broker.Producer.For<string, string>(topic).ProduceAsync(value, value);

    private async Task<List<string>> ValuesAsync(string topic, int atLeast = 0) =>
        [.. (await broker.ReadAsync(topic, atLeast)).Select(r => Encoding.UTF8.GetString(r.Value!.Value.Span))];

    private sealed record Run(Task Running, CancellationTokenSource Stop) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await Stop.CancelAsync();
            await Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Stop.Dispose();
        }
    }

    private sealed class LastPartition : IPartitioner
    {
        public int Choose(ReadOnlySpan<byte> key, int partitions) => partitions - 1;
    }
}
