using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary>With Storage:VerifyReads=false, either the client or the broker still finds a changed byte.</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class UnverifiedReadTests : IAsyncLifetime
{
    private LogBrokerTestServer _broker = null!;
    private LogBrokerClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        var configuration = new Dictionary<string, string> { ["Storage:VerifyReads"] = "false" };
        _broker = await ServerTests.StartAsync(new LogBrokerTestServerOptions { InMemory = false, Configuration = configuration });
        _client = _broker.CreateClient();
        await ServerTests.CreateAsync(_client, "orders");
        await using var producer = _client.CreateProducer<string, string>("orders");
        await producer.ProduceAsync("key", "pay 100");
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    [Fact]
    public async Task A_plain_read_leaves_the_check_to_the_SDK()
    {
        Assert.Equal(["pay 100"], await ServerTests.ReadAsync(_client, "orders"));
        Damage();
        Assert.Equal(ErrorCode.CorruptBatch, await ReasonOfFailedReadAsync());
    }

    /// <summary>The matches get a new checksum, so no client could find the damage.</summary>
    [Fact]
    public async Task The_broker_verifies_what_it_filters()
    {
        Damage();
        CliRun run = await CliRun.Of(["consume", "orders", "--filter", "pay", "-s", _broker.Servers]);
        Assert.Empty(run.Output);
        Assert.Contains("quarantined", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_broker_verifies_a_range_from_which_it_removes_aborted_records()
    {
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("id");
        await using (Transaction aborted = await producer.BeginAsync())
        {
            await aborted.EnqueueAsync("orders", "key", "aborted");
            await aborted.FlushAsync();
        }

        await using Transaction committed = await producer.BeginAsync();
        await committed.EnqueueAsync("orders", "key", "committed");
        await committed.CommitAsync();
        await _broker.SettleAsync();
        Assert.Equal(["pay 100", "committed"], await ServerTests.ReadAsync(_client, "orders"));
        Damage();
        Assert.Equal(ErrorCode.PartitionQuarantined, await ReasonOfFailedReadAsync());
    }

    private async Task<ErrorCode?> ReasonOfFailedReadAsync() =>
        (await Assert.ThrowsAnyAsync<LogBrokerException>(() => ServerTests.ReadAsync(_client, "orders"))).Reason;

    private void Damage()
    {
        string path = Directory.GetFiles(_broker.DirectoryPath!, $"{0:D20}.log", SearchOption.AllDirectories)
            .Single(file => file.Contains("orders~", StringComparison.Ordinal));
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[4096];
        RandomAccess.Read(file, bytes, 0);
        RandomAccess.Write(file, "pay 900"u8, bytes.AsSpan().IndexOf("pay 100"u8));
    }
}
