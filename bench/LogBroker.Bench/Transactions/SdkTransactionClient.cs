using LogBroker.Client;

namespace LogBroker.Bench.Transactions;

/// <summary>The SDK with its default settings.</summary>
internal sealed class SdkTransactionClient : ITransactionClient
{
    private readonly LogBrokerClient _client;
    private readonly Producer _plain;
    private readonly TransactionalProducer _transactional;
    private readonly string _topic;

    public SdkTransactionClient(string servers, string topic)
    {
        (_client, _topic) = (new LogBrokerClient(servers), topic);
        (_plain, _transactional) = (_client.CreateProducer(), _client.CreateTransactionalProducer(topic));
        _client.Topics.EnsureAsync(topic, static options => options.Partitions = 1).GetAwaiter().GetResult();
    }

    public async Task WriteAsync(int records, byte[] value, bool inTransaction)
    {
        await using Transaction? transaction = inTransaction ? await _transactional.BeginAsync() : null;
        var record = new ProducerRecord(value);
        for (int i = 0; i < records; i++)
        {
            await (transaction?.EnqueueAsync(_topic, record) ?? _plain.EnqueueAsync(_topic, record));
        }

        await (transaction?.CommitAsync() ?? _plain.FlushAsync());
    }

    public async Task ReadAsync(Action onRecord, bool onlyCommitted, CancellationToken cancellation)
    {
        var options = new ReadOptions { Isolation = onlyCommitted ? ReadIsolation.Committed : ReadIsolation.Uncommitted };
        await foreach (ConsumedRecord _ in _client.ReadAsync(_topic, Position.Start, options: options, cancellationToken: cancellation))
        {
            onRecord();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _transactional.DisposeAsync();
        await _plain.DisposeAsync();
        await _client.DisposeAsync();
    }
}
