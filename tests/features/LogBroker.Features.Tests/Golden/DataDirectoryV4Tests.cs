using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.Features.Tests;

/// <summary>A data directory of format version 4, with transactions. tests/golden/data-directory-v4/README.md says what is in it.</summary>
public sealed class DataDirectoryV4Tests
{
    private const string Name = "data-directory-v4";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_committed_records_and_offsets_count(bool losesStateStore)
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = GoldenDirectory.Copy(Name);
        string data = directory.File("data");
        Assert.Matches("\"formatVersion\": *4", await File.ReadAllTextAsync(Path.Combine(data, "meta.json")));
        Assert.EndsWith("no damage\n", (await CliRun.Of("storage", "verify", data)).MustSucceed().Error);
        if (losesStateStore)
        {
            Directory.Delete(Path.Combine(data, "state"), recursive: true);
        }

        await using var server = await StartAsync(data);
        await using var client = new LogBrokerClient(server.GrpcAddress);
        Assert.Equal(TransactionState.CompleteAbort, (await client.Transactions.DescribeAsync("ended")).State);
        await using TransactionalProducer successor = client.CreateTransactionalProducer("open");
        await (await WriteAsync(await successor.BeginAsync(), "new")).CommitAsync();
        await Settling.SettleAsync([server.GrpcAddress]);
        Assert.Equal("committed\nnew\n", await ConsumeAsync(server));
        Assert.Equal("committed\naborted\nopen\nnew\n", await ConsumeAsync(server, "--isolation", "uncommitted"));
        Assert.Equal("committed\n", await ConsumeAsync(server, "--group", "audit", "-n", "1"));
    }

    /// <summary>Writes the directory; run it by name only when a new format version gets a directory of its own.</summary>
    [Fact(Explicit = true)]
    public async Task Write_the_directory()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = new TestDirectory();
        await using var server = await StartAsync(directory.File("data"));
        await using var client = new LogBrokerClient(server.GrpcAddress);
        (await CliRun.Of("topic", "create", "payments", "--partitions", "1", "-c", "retention.ms=-1", "-s", server.GrpcAddress))
            .MustSucceed();
        await using TransactionalProducer ended = client.CreateTransactionalProducer("ended");
        await (await WriteAsync(await ended.BeginAsync(), "committed")).CommitAsync();
        await (await WriteAsync(await ended.BeginAsync(), "aborted")).AbortAsync();
        await using TransactionalProducer open = client.CreateTransactionalProducer("open");
        await WriteAsync(await open.BeginAsync(), "open");
        TransactionDescription producer = await client.Transactions.DescribeAsync("open");
        await ConsumeAsync(server, "--group", "other", "-n", "1"); // creates the offsets topic
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(server.KafkaAddress);
        var commit = new TxnOffsetCommitRequest
        {
            TransactionalId = "open",
            GroupId = "audit",
            ProducerId = producer.ProducerId,
            ProducerEpoch = (short)producer.ProducerEpoch,
            Topics = [new() { Name = "payments", Partitions = [new() { CommittedOffset = 1 }] }],
        };
        Assert.Equal(0, (await kafka.RequestAsync<TxnOffsetCommitResponse>(commit, 5)).Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(0, await server.StopAsync());
        GoldenDirectory.Keep(directory.File("data"), Name);
    }

    private static async Task<Transaction> WriteAsync(Transaction transaction, string value)
    {
        await transaction.EnqueueAsync("payments", "key", value);
        await transaction.FlushAsync();
        return transaction;
    }

    private static async Task<string> ConsumeAsync(ServerProcess server, params string[] options) =>
        (await CliRun.Of(["consume", "payments", .. options, "-s", server.GrpcAddress])).MustSucceed().Output;

    private static Task<ServerProcess> StartAsync(string data) => ServerProcess.StartAsync(
        data, [GoldenDirectory.NeverForget, "--Transactions:Partitions=1", "--Transactions:IdExpiry=36500d",
        "--Groups:OffsetsPartitions=1"]);
}
