using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Creates a topic with one replica, and keeps its node down while the others are healthy. Where the seed has transactions, they write to
/// that partition and to others, and must end by their timeout on every healthy partition. Not thread-safe.
/// </summary>
internal sealed class OfflinePartition(
    Clients clients, TopicChanges topics, Faults faults, Func<int, ProducerIdentity?, int, byte[]> newBatch)
{
    public static readonly TopicPartition Partition = new("single", 0);

    private const int Producers = 3;
    private const int TimeoutMs = 3_000;

    /// <summary>Time for the other nodes to elect new leaders, and for the producers to resume.</summary>
    private const int ElectionMs = 4_000;

    /// <summary>A leader queries the coordinator about an open transaction every five seconds (T13).</summary>
    private const int GraceMs = 6_000;

    private const int ProbeMs = 100;

    private readonly RetryingClient _client = new(clients);

    private SimCluster Cluster => clients.Cluster;

    public async Task Run()
    {
        SimNode node = clients.Random.Pick(Cluster.InService);
        await _client.Create(new CreateTopicCommand(Partition.Topic, 1, 1, topics.ConfigWithoutRetention(), Partition.Topic, false)
        {
            Replicas = [[node.Id]],
        });
        topics.Others.Add(Partition);
        for (int i = 0; i < 5; i++)
        {
            await _client.Write(Partition, () => newBatch(3, null, -1));
        }

        var open = new List<TransactionalClient>();
        for (int i = 0; clients.Swarm.Transactions is not null && i < Producers; i++)
        {
            var producer = new TransactionalClient(clients, $"offline-{i}", (TransactionProtocol)i, TimeoutMs);
            if (await producer.Init() is null && await Write(producer, Partition))
            {
                open.Add(producer);
            }
        }

        faults.KeepDown(node);
        Task[] producing = [.. open.Select(producer => clients.InBackground(BeginNextTransaction(producer)))];
        await clients.Sleep(ElectionMs);
        await RequireTransactionsEnd(node);
        faults.Release();
        await Task.WhenAll(producing);
    }

    private async Task<bool> Write(TransactionalClient producer, TopicPartition partition) => await producer.Add(partition) is null
        && await producer.Write(partition, newBatch(1, producer.Identity, producer.TakeSequence(partition, 1))) is null;

    /// <summary>Ends the transaction whose marker cannot be written, begins another on a healthy partition, and may abandon it.</summary>
    private async Task BeginNextTransaction(TransactionalClient producer)
    {
        bool hasWritten = await producer.End(commits: clients.Random.Chance(0.7)) is null
            && await Write(producer, clients.Random.Pick(topics.Partitions));
        if (hasWritten && clients.Random.Chance(0.5))
        {
            await producer.End(commits: true);
        }
    }

    /// <summary>A partition is healthy if it and all coordinators keep their majority.</summary>
    private async Task RequireTransactionsEnd(SimNode down)
    {
        SimPartition[] coordinators = [.. Cluster.Checks.Partitions.Where(p => p.Name.Topic == TransactionsTopic.Name)];
        SimPartition[] watched = [.. topics.Partitions.Select(name => Cluster.Checks.Find(name)!).Where(p => KeepsMajority(p, down))];
        if (!coordinators.All(partition => KeepsMajority(partition, down)))
        {
            return;
        }

        Dictionary<SimPartition, Offset> ends = watched.ToDictionary(partition => partition, partition => partition.CommittedEnd);
        for (int ms = 0; watched.FirstOrDefault(partition => partition.FirstOpen < ends[partition]) is { } blocked; ms += ProbeMs)
        {
            if (ms > TransactionMix.TimeoutMsMax + GraceMs)
            {
                throw new SimViolation(
                    "EndsByTimeout", $"{blocked.Name} is healthy, and its transaction at {blocked.FirstOpen} is open {ms} ms later");
            }

            await clients.Sleep(ProbeMs);
        }
    }

    private static bool KeepsMajority(SimPartition partition, SimNode down) =>
        SimVoters.IsMajority(~(1u << down.Id.Value), partition.Voters.InForce);
}
