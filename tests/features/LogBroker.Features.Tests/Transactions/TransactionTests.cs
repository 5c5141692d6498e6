using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary>Transactions from the SDK and the command line to the disk and back.</summary>
[Guarantee("A transaction is atomic")]
public sealed class TransactionTests : IAsyncLifetime
{
    private LogBrokerTestServer _broker = null!;
    private LogBrokerClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _broker = await ServerTests.StartAsync();
        _client = _broker.CreateClient();
        await ServerTests.CreateAsync(_client, "a");
        await ServerTests.CreateAsync(_client, "b");
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    [Fact]
    public async Task Readers_see_all_records_of_a_commit_and_none_of_an_abort()
    {
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("id");
        await using (Transaction disposed = await OpenAsync(producer, "aborted"))
        {
            Assert.Empty(await ValuesAsync("a"));
        }

        await using Transaction transaction = await OpenAsync(producer, "committed");
        await transaction.EnqueueAsync("b", "key", "committed too");
        await transaction.CommitAsync();
        await _broker.SettleAsync();
        Assert.Equal(["committed"], await ValuesAsync("a"));
        Assert.Equal(["committed too"], await ValuesAsync("b"));
        Assert.Equal("aborted\ncommitted\n", (await RunAsync("consume", "a", "--isolation", "uncommitted")).MustSucceed().Output);
        Assert.Empty((await RunAsync("search", "a", "aborted")).Output);
    }

    [Fact]
    public async Task A_new_producer_fences_the_old_one()
    {
        await using TransactionalProducer old = _client.CreateTransactionalProducer("id");
        await using Transaction lost = await OpenAsync(old, "old");
        await using TransactionalProducer successor = _client.CreateTransactionalProducer("id");
        await (await OpenAsync(successor, "new")).CommitAsync();
        await _broker.SettleAsync();
        await Assert.ThrowsAsync<ProducerFencedException>(() => lost.CommitAsync());
        await Assert.ThrowsAsync<ProducerFencedException>(() => old.BeginAsync().AsTask());
        Assert.Equal(["new"], await ValuesAsync("a"));
    }

    [Fact]
    public async Task A_producer_continues_after_a_transaction_timeout()
    {
        await using TransactionalProducer producer =
            _client.CreateTransactionalProducer(
                new TransactionOptions { TransactionalId = "id", Timeout = TimeSpan.FromMilliseconds(500) });
        await using Transaction slow = await producer.BeginAsync();
        await slow.EnqueueAsync("a", "key", "slow");
        await Wait.UntilAsync(async () => (await _client.Transactions.DescribeAsync("id")).State == TransactionState.CompleteAbort);
        Assert.True((await Assert.ThrowsAsync<TransactionAbortedException>(() => slow.CommitAsync())).IsRetriable);
        await using Transaction next = await producer.BeginAsync();
        await next.CommitAsync();
        Assert.Empty(await ValuesAsync("a"));
    }

    [Fact]
    public async Task A_failed_record_aborts_its_transaction()
    {
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("id");
        await using Transaction failed = await OpenAsync(producer, "small");
        await Assert.ThrowsAnyAsync<LogBrokerException>(async () =>
        {
            await failed.EnqueueAsync("a", new ProducerRecord(null, new byte[20_000_000]));
            await failed.FlushAsync();
        });
        Assert.False((await Assert.ThrowsAsync<TransactionAbortedException>(() => failed.CommitAsync())).IsRetriable);
        await (await OpenAsync(producer, "next")).CommitAsync();
        await _broker.SettleAsync();
        Assert.Equal(["next"], await ValuesAsync("a"));
    }

    [Fact]
    public async Task An_abort_makes_its_consumer_return_the_records_again()
    {
        (await CliRun.With(["produce", "a", "-s", _broker.Servers], "1\n2\n")).MustSucceed();
        await using Consumer consumer =
            _client.CreateConsumer(new ConsumerOptions { GroupId = "group", Topics = ["a"], CommitMode = CommitMode.Manual });
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("id");
        var seen = new List<string>();
        await foreach (ConsumedRecord record in consumer.ConsumeAsync())
        {
            seen.Add(TextOf(record));
            await using Transaction transaction = await producer.BeginAsync(consumer);
            await (seen.Count == 1 ? transaction.AbortAsync() : transaction.CommitAsync());
            if (seen[^1] == "2")
            {
                break;
            }
        }

        Assert.Equal(["1", "1", "2"], seen);
    }

    [Fact]
    public async Task A_commit_after_the_loop_includes_its_last_record()
    {
        (await CliRun.With(["produce", "a", "-s", _broker.Servers], "1\n2\n3\n")).MustSucceed();
        await using Consumer consumer =
            _client.CreateConsumer(new ConsumerOptions { GroupId = "group", Topics = ["a"], CommitMode = CommitMode.Manual });
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("id");
        await using Transaction transaction = await producer.BeginAsync(consumer);
        Assert.Equal(2, await consumer.ConsumeAsync().Take(2).CountAsync());
        await transaction.CommitAsync();
        Assert.Equal(2, Assert.Single(await _client.Groups.GetCommittedAsync("group")).Offset);
        Assert.Equal("3", await consumer.ConsumeAsync().Select(TextOf).FirstAsync());
    }

    [Fact]
    public async Task An_open_transaction_holds_up_conditions_only_on_its_own_keys()
    {
        await ServerTests.CreateAsync(_client, "table", ("cleanup.policy", "compact"));
        await using Producer plain = _client.CreateProducer();
        Task<ProduceReceipt> Insert(string key) =>
            plain.ProduceAsync("table", new ProducerRecord(Encoding.UTF8.GetBytes(key), "v"u8.ToArray()) { ExpectedKeyVersion = -1 })
                .AsTask();
        await Insert("first");
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("id");
        await using Transaction transaction = await producer.BeginAsync();
        await transaction.EnqueueAsync("table", "key", "value");
        await transaction.FlushAsync();
        await Insert("other");
        Task<ProduceReceipt> same = Insert("key");
        await transaction.CommitAsync();
        Assert.Equal(ErrorCode.KeyVersionMismatch, (await Assert.ThrowsAnyAsync<LogBrokerException>(() => same)).Reason);
    }

    [Fact]
    public async Task A_replay_of_dead_letters_ends_at_a_marker()
    {
        await ServerTests.CreateAsync(_client, "a.dead");
        (await CliRun.With(["produce", "a.dead", "--atomic", "-s", _broker.Servers], "not a letter")).MustSucceed();
        ReplayResult result = await _client.ReplayDeadLettersAsync<string, string>("a", "group", (_, _) => Task.CompletedTask);
        Assert.Equal(0, result.Handled);
    }

    [Fact]
    public async Task An_atomic_import_with_a_bad_line_writes_nothing()
    {
        string lines = string.Concat(Enumerable.Repeat("{\"value\":\"good\"}\n", 20_000)) + "{bad\n";
        CliRun run = await CliRun.With(["produce", "a", "--atomic", "-i", "jsonl", "-s", _broker.Servers], lines);
        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains("20001", run.Error);
        Assert.Empty(await ValuesAsync("a"));
    }

    [Fact]
    public async Task An_operator_finds_and_aborts_the_transaction_that_holds_a_group_up()
    {
        Assert.Empty((await RunAsync("transaction", "list")).MustSucceed().Output);
        (await CliRun.With(["produce", "a", "-s", _broker.Servers], "plain")).MustSucceed();
        (await RunAsync("consume", "a", "--group", "group", "-n", "1")).MustSucceed();
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("billing");
        await using Transaction stuck = await OpenAsync(producer, "stuck");
        await Wait.UntilAsync(async () => (await RunAsync("group", "describe", "group")).Error.Contains("waits for the transaction of"));
        Assert.Equal(0, Assert.Single((await _client.Groups.DescribeAsync("group")).Partitions).Lag);
        Assert.Contains("billing", (await RunAsync("transaction", "list", "--open")).Output);
        Assert.Contains("does not exist", (await RunAsync("transaction", "describe", "biling")).Error);
        Assert.NotEqual(0, (await RunAsync("transaction", "abort", "billing")).ExitCode); // the abort was not confirmed
        (await RunAsync("transaction", "abort", "billing", "--yes")).MustSucceed();
        Assert.Contains("an operator", (await Assert.ThrowsAsync<ProducerFencedException>(() => stuck.CommitAsync())).Message);
        Assert.Equal(["plain"], await ValuesAsync("a"));
    }

    private static string TextOf(ConsumedRecord record) => Encoding.UTF8.GetString(record.Value!.Value.Span);

    private static async Task<Transaction> OpenAsync(TransactionalProducer producer, string value)
    {
        Transaction transaction = await producer.BeginAsync();
        await transaction.EnqueueAsync("a", "key", value);
        await transaction.FlushAsync();
        return transaction;
    }

    private Task<List<string>> ValuesAsync(string topic) => ServerTests.ReadAsync(_client, topic);

    private Task<CliRun> RunAsync(params string[] args) => CliRun.Of([.. args, "-s", _broker.Servers]);
}
