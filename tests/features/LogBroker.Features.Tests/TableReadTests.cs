using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>What a read with the default options sees.</summary>
[Guarantee("A table equals its log")]
public sealed class TableReadTests : IAsyncLifetime
{
    private LogBrokerTestServer _broker = null!;
    private LogBrokerClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _broker = await ServerTests.StartAsync();
        _client = _broker.CreateClient();
        await ServerTests.CreateAsync(_client, "t", ("cleanup.policy", "compact"));
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    /// <summary>A read came before the view had the last write, and a counter with one writer lost a fifth of its increments.</summary>
    [Fact]
    public async Task A_read_sees_the_acknowledged_writes_of_any_table()
    {
        await using var writer = _client.OpenTable<string, int>("t");
        await using var reader = _client.OpenTable<string, int>("t");
        for (int i = 0; i < 200; i++)
        {
            await writer.PutAsync("k", i);
            Assert.Equal(i, (i % 2 == 0 ? await reader.GetAsync("k") : await reader.ScanAsync().SingleAsync()).Value);
        }
    }

    [Fact]
    public async Task A_read_sees_a_transaction_once_its_commit_has_returned()
    {
        await using var table = _client.OpenTable<string, int>("t");
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("id");
        for (int i = 1; i <= 20; i++)
        {
            await using Transaction transaction = await producer.BeginAsync();
            await transaction.EnqueueAsync("t", "k", i);
            await transaction.CommitAsync();
            await _broker.SettleAsync();
            Assert.Equal(i, (await table.GetAsync("k")).Value);
        }
    }

    [Fact]
    public async Task After_an_open_transaction_only_the_table_that_wrote_waits()
    {
        await using var writer = _client.OpenTable<string, string>("t");
        await using var other = _client.OpenTable<string, string>("t");
        await other.PutAsync("k", "old");
        await using TransactionalProducer first = _client.CreateTransactionalProducer("first");
        await using TransactionalProducer second = _client.CreateTransactionalProducer("second");
        await using Transaction before = await OpenAsync(first);
        await writer.PutAsync("k", "new");
        await using Transaction after = await OpenAsync(second);

        Task<TableEntry<string, string>> one = writer.GetAsync("k").AsTask();
        Task<IReadOnlyList<TableEntry<string, string>>> many = writer.GetManyAsync(["k"]);
        Task<TableEntry<string, string>> scanned = writer.ScanAsync().SingleAsync().AsTask();
        Assert.Equal("old", (await other.GetAsync("k")).Value);
        Assert.Equal("old", (await other.ScanAsync().SingleAsync()).Value);

        await before.AbortAsync();
        Assert.Equal(("new", "new", "new"), ((await one).Value, (await many)[0].Value, (await scanned).Value));
    }

    [Fact]
    public async Task A_read_does_not_wait_for_a_write_to_a_topic_that_was_deleted()
    {
        await using var table = _client.OpenTable<string, string>("t");
        await table.PutAsync("k", "v");
        await _client.Topics.DeleteAsync("t");
        await ServerTests.CreateAsync(_client, "t", ("cleanup.policy", "compact"));
        Assert.False((await table.GetAsync("k")).HasValue);
    }

    private static async Task<Transaction> OpenAsync(TransactionalProducer producer)
    {
        Transaction transaction = await producer.BeginAsync();
        await transaction.EnqueueAsync("t", "other", "undecided");
        await transaction.FlushAsync();
        return transaction;
    }
}
