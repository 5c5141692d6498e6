using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Deletes a topic and creates it again under its name, over and over. It has the settings of the seed's other topics. Where the seed has
/// them, a queue reads it and a transaction is open in it at each deletion. Not thread-safe.
/// </summary>
internal sealed class RecreatedTopic(Clients clients, TopicChanges topics, Func<int, ProducerIdentity?, int, byte[]> newBatch)
{
    public const string Name = "recreated";

    private static readonly TopicPartition Partition = new(Name, 0);

    private readonly RetryingClient _client = new(clients);
    private readonly TransactionalClient _producer = new(clients, Name, TransactionProtocol.Sdk, TransactionMix.TimeoutMsMax);
    private readonly List<RecordId> _acknowledged = [];
    private readonly HashSet<RecordId> _deleted = [];
    private Task _loop = Task.CompletedTask;
    private int _creations;

    public int Deletions { get; private set; }

    public void Begin() => _loop = clients.InBackground(Loop());

    /// <summary>After the healing: the topic must work, and have no record of its predecessors.</summary>
    public async Task Finish()
    {
        await _loop;
        await Create();
        RecordId[] written = await _client.Write(Partition, NewBatch);
        List<RecordId> read = await _client.ReadAll(Partition);
        if (read.Any(record => record.Value is not null && _deleted.Contains(record)))
        {
            throw new SimViolation("DeletedStaysDeleted", $"{Partition} was deleted and created again, and has a record from before");
        }

        if (clients.Swarm.Queues is not null && written[^1].Value is not null)
        {
            await _client.Request($"the queue of {Name}", broker => broker.Queues.Change(QueueDefinition(), CancellationToken.None));
            await RequireDelivery(written[^1]);
        }
    }

    private static QueueChange QueueDefinition() => new(Name, QueueChangeMode.CreateOrUpdate)
    {
        AddTopics = [Name],
        Settings = new Dictionary<string, string?>
        {
            ["share.auto.offset.reset"] = "earliest",
            ["share.record.lock.duration.ms"] = "1000",
            ["share.delivery.count.limit"] = "-1",
        },
    };

    private byte[] NewBatch() => newBatch(2, null, -1);

    private Task Create() =>
        _client.Create(new CreateTopicCommand(Name, 1, 0, topics.ConfigWithoutRetention(), $"{Name}-{++_creations}", false));

    private async Task Loop()
    {
        while (!clients.IsHealed)
        {
            await Create();
            await Use();
            bool isInTransaction = clients.Swarm.Transactions is not null && await _producer.Init() is null;
            if (isInTransaction)
            {
                byte[] batch = newBatch(1, _producer.Identity, _producer.TakeSequence(Partition, 1));
                NodeId leader = clients.Cluster.Newest?.Locate(Name)?.Partitions[0].Leader ?? NodeId.None;
                var link = new ClientLink(clients.Cluster.Nodes.Count);
                await _producer.WriteOnce(link, leader == NodeId.None ? clients.Any() : leader, Partition, batch);
            }

            if ((await _client.Try(broker => broker.DeleteTopic(Name, null, false, CancellationToken.None))).IsOk)
            {
                _deleted.UnionWith(_acknowledged);
                Deletions++;
            }

            if (isInTransaction)
            {
                await _producer.End(commits: true);
            }
        }
    }

    private async Task Use()
    {
        if (clients.Swarm.Queues is not null)
        {
            await _client.Try(broker => broker.Queues.Change(QueueDefinition(), CancellationToken.None));
        }

        for (int writes = (int)clients.Random.Between(1, 4); writes > 0; writes--)
        {
            if (await _client.TryWrite(Partition, NewBatch) is { IsOk: true } written)
            {
                _acknowledged.AddRange(written.Value);
            }

            await clients.Sleep(clients.Random.UpTo(1_000));
            if (clients.Swarm.Queues is not null)
            {
                await _client.Work(clients.Any(), Name, static _ => { });
            }
        }
    }

    private async Task RequireDelivery(RecordId last)
    {
        bool isDelivered = false;
        for (int round = 0; !isDelivered; round++)
        {
            if (round == 600)
            {
                throw new SimViolation("Drains", $"{Partition} was created again, and its queue does not deliver offset {last.Offset}");
            }

            await _client.Work(clients.Any(), Name, record => isDelivered |= record == last);
            await clients.Sleep(50);
        }
    }
}
