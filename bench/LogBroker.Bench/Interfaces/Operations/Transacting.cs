using LogBroker.Client;
using LogBroker.Kafka;

namespace LogBroker.Bench.Interfaces;

/// <summary>Commits transactions, and lists their ids.</summary>
internal sealed class Transacting(Node node, Samples samples)
{
    private const string Topic = "transacted";

    private long _committed;
    private Position _counted = Position.Start;

    public IEnumerable<Operation> All() =>
    [
        Committing("transaction of one", () => [samples.One], 1, "one.json", Writing.One),
        Committing("transaction of bulk", () => samples.Values, samples.Count, "orders.json", Writing.Bulk),
        new Query("transaction: list 1,000 ids", Samples.Many)
        {
            Setup = async () =>
            {
                await CreateTopicAsync();
                await Samples.ForManyAsync(async number =>
                {
                    await using TransactionalProducer producer = node.Sdk.CreateTransactionalProducer($"many-{number}");
                    await CommitAsync(producer, [samples.One]);
                });
            },
            [Interface.Sdk] = async () => (await node.Sdk.Transactions.ListAsync()).Count(id => Samples.IsOfMany(id.TransactionalId)),
            [Interface.Kafka] = async () => (await node.Kafka.RequestAsync<ListTransactionsResponse>(new ListTransactionsRequest(), 0))
                .TransactionStates.Count(id => Samples.IsOfMany(id.TransactionalId)),
            [Interface.Cli] = () => node.Cli.LinesAsync("transaction list | grep ^many-"),
            [Interface.Console] = async () => Samples.CountOfMany(await node.Console.GetAsync("transactions"), "id"),
        },
    ];

    private static async Task CommitAsync(TransactionalProducer producer, byte[][] values)
    {
        await using Transaction transaction = await producer.BeginAsync();
        foreach (byte[] value in values)
        {
            await transaction.EnqueueAsync(Topic, new ProducerRecord(value));
        }

        await transaction.CommitAsync();
    }

    private Change Committing(string name, Func<byte[][]> values, int count, string file, string sibling) =>
        new(name, count, CommittedAsync)
        {
            Sibling = sibling,
            Setup = CreateTopicAsync,
            [Interface.Sdk] = () => CommitAsync(node.TransactionalProducer, values()),
            [Interface.Kafka] = () => Task.Run(() => node.Kafka.Commit(Topic, values())),
            [Interface.Cli] = () => node.Cli.RunAsync($"produce {Topic} {file} --atomic"),
        };

    private async Task CreateTopicAsync()
    {
        await samples.InputAsync();
        await node.CreateTopicAsync(Topic);
    }

    /// <summary>Counts what a reader sees. A commit returns before its marker is written, so this waits until none is missing.</summary>
    private async Task<long> CommittedAsync()
    {
        await Wait.UntilAsync(async () => (await node.Sdk.Transactions.ListAsync(onlyOpen: true)).Count == 0);
        Position end = Position.At(await node.EndOfAsync(Topic));
        _committed += await node.Sdk.ReadAsync(Topic, _counted, end).LongCountAsync();
        _counted = end;
        return _committed;
    }
}
