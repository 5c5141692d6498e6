using System.Collections.Concurrent;
using System.Diagnostics;
using LogBroker.Client;
using static LogBroker.Chaos.ArchiveProgram;
using static LogBroker.Chaos.ArchiveReads;

namespace LogBroker.Chaos;

/// <summary>Writes plain records and transactions to an archived topic while nodes and MinIO are killed, and reads them all back.</summary>
internal sealed class ArchiveRun(ChaosCluster cluster, MinioServer minio, int seed)
{
    private const int LocalBytes = 512 * 1024;
    private const int ValueBytes = 2_000;
    private const int RecordsPerStep = 4 * Partitions;

    /// <summary>The steps of the plain producer after which each partition has ten times its local retention.</summary>
    private const int StepsMin = (10 * LocalBytes / ValueBytes * Partitions / RecordsPerStep) + 1;

    private readonly ConcurrentDictionary<long, (int Partition, long Offset)> _acknowledged = [];
    private readonly ConcurrentDictionary<long, bool> _isCommitted = [];
    private long _lastId;
    private int _nodeKills;
    private int _storeKills;

    private int Steps => _acknowledged.Count / RecordsPerStep;

    public static ProducerRecord RecordOf(long id) =>
        new([.. BitConverter.GetBytes(id), .. new byte[ValueBytes - sizeof(long)]]) { Partition = (int)(id % Partitions) };

    /// <summary>Returns rows of the report.</summary>
    public async Task<string> RunAsync(TimeSpan time, CancellationToken stop)
    {
        await using LogBrokerClient client = Connect(cluster);
        await client.Topics.EnsureAsync(
            Topic,
            topic =>
            {
                (topic.Partitions, topic.ReplicationFactor) = (Partitions, 3);
                topic.Config[ArchiveAdmin.EnableKey] = "true";
                topic.Config["local.retention.bytes"] = $"{LocalBytes}";
                topic.Config["segment.bytes"] = $"{LocalBytes / 2}";
            },
            stop);
        using var faultsEnded = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] writers = [ProduceAsync(client, faultsEnded.Token), TransactAsync(client, faultsEnded.Token)];
        try
        {
            await await Task.WhenAny([KillAsync(client, time, stop), .. writers]);
        }
        finally
        {
            await faultsEnded.CancelAsync();
        }

        await Task.WhenAll(writers);
        ArchiveStatus status = await WaitForStatusAsync(
            client,
            s => s.Partitions.Count(p => p.Topic == Topic && p.LocalStartOffset > 0.8 * p.HighWatermark) == Partitions,
            "four fifths of the records are only in the archive");
        var reads = new ArchiveReads(cluster, client);
        ArchivedRecord[] committed = await reads.ReadAllAsync(ReadIsolation.Committed);
        Check(committed);
        ArchivedRecord[] all = await reads.ReadAllAsync(ReadIsolation.Uncommitted);
        Require(all.Length > committed.Length, "no aborted record is in the log");
        ArchivedPartition[] archived = [.. status.Partitions.Where(p => p.Topic == Topic)];
        return $"""
            | kills | {_nodeKills} nodes, {_storeKills} times MinIO |
            | records that both clients read | {committed.Length} committed, {all.Length - committed.Length} aborted |
            | offsets only in the archive | {archived.Sum(p => p.LocalStartOffset)} of {archived.Sum(p => p.HighWatermark)} |
            | objects | {archived.Sum(p => p.Objects)} |
            | archived bytes / local retention | {archived.Sum(p => p.ArchivedBytes) / Partitions / LocalBytes} |
            | times looked up | {await reads.CheckTimesAsync(all)} |
            """;
    }

    private long[] NextIds() => [.. Enumerable.Range(0, RecordsPerStep).Select(_ => Interlocked.Increment(ref _lastId))];

    private async Task ProduceAsync(LogBrokerClient client, CancellationToken end)
    {
        await using Producer producer = client.CreateProducer(new ProducerOptions { DeliveryTimeout = 2 * Deadline });
        while (!end.IsCancellationRequested)
        {
            await Task.WhenAll(NextIds().Select(async id =>
            {
                ProduceReceipt receipt = await producer.ProduceAsync(Topic, RecordOf(id), CancellationToken.None);
                _acknowledged[id] = (receipt.Partition, receipt.Offset);
            }));
            await Wait.ForAsync(TimeSpan.FromMilliseconds(5), CancellationToken.None);
        }
    }

    /// <summary>Aborts every third transaction, after its records have reached the log.</summary>
    private async Task TransactAsync(LogBrokerClient client, CancellationToken end)
    {
        await using TransactionalProducer producer = client.CreateTransactionalProducer(new TransactionOptions
        {
            TransactionalId = "chaos",
            Timeout = 3 * Deadline,
            Producer = new ProducerOptions { DeliveryTimeout = 2 * Deadline },
        });
        for (int number = 0; !end.IsCancellationRequested; number++)
        {
            long[] ids = NextIds();
            bool isCommitted = number % 3 != 1;
            try
            {
                await using Transaction transaction = await producer.BeginAsync(CancellationToken.None);
                foreach (long id in ids)
                {
                    await transaction.EnqueueAsync(Topic, RecordOf(id), CancellationToken.None);
                }

                await transaction.FlushAsync(CancellationToken.None);
                await Wait.ForAsync(TimeSpan.FromMilliseconds(100), CancellationToken.None);
                await (isCommitted ? transaction.CommitAsync(CancellationToken.None) : transaction.AbortAsync(CancellationToken.None));
            }
            catch (TransactionAbortedException)
            {
                isCommitted = false;
            }

            Array.ForEach(ids, id => _isCommitted[id] = isCommitted);
        }
    }

    /// <summary>Kills a node, MinIO, both, and all nodes, in turn. Each kill hits a cluster that is uploading again.</summary>
    private async Task KillAsync(LogBrokerClient client, TimeSpan time, CancellationToken stop)
    {
        var random = new Random(seed);
        var clock = Stopwatch.StartNew();
        for (int round = 0; round < 4 || clock.Elapsed < time; round++)
        {
            await WaitForUploadsAsync(client);
            int[] victims = (round % 4) switch { 1 => [], 3 => [1, 2, 3], _ => [random.Next(1, 4)] };
            bool killsStore = round % 4 is 1 or 2;
            IEnumerable<string> names = victims.Select(id => $"node {id}").Concat(killsStore ? ["MinIO"] : []);
            Console.Error.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} kill -9 of {string.Join(", ", names)}");
            await Task.WhenAll([.. victims.Select(cluster.KillAsync), killsStore ? minio.KillAsync() : Task.CompletedTask]);
            (_nodeKills, _storeKills) = (_nodeKills + victims.Length, _storeKills + (killsStore ? 1 : 0));

            // Producers must not notice that the store is down.
            int steps = Steps + (killsStore ? 40 : 0);
            await Wait.UntilAsync(() => Steps >= steps, Deadline);
            await Wait.ForAsync(TimeSpan.FromMilliseconds(random.Next(1_000)), stop);
            await Task.WhenAll([.. victims.Select(cluster.StartAsync), killsStore ? minio.StartAsync() : Task.CompletedTask]);
            Require(cluster.UnexpectedEnds.Count == 0, string.Join('\n', cluster.UnexpectedEnds));
        }

        await Wait.UntilAsync(() => Steps >= StepsMin, Deadline);
    }

    private async Task WaitForUploadsAsync(LogBrokerClient client)
    {
        long before = _acknowledged.Values.Select(at => at.Offset).DefaultIfEmpty().Max();
        await WaitForStatusAsync(
            client, s => s.Partitions.Count(p => p.Topic == Topic && p.ArchivedEndOffset > before) == Partitions, "every leader uploads");
    }

    private void Check(ArchivedRecord[] read)
    {
        ILookup<long, ArchivedRecord> byId = read.ToLookup(record => record.Id);
        foreach ((long id, (int partition, long offset)) in _acknowledged)
        {
            Require(
                byId[id].ToArray() is [var only] && (only.Partition, only.Offset) == (partition, offset),
                $"record {id} was acknowledged at {partition}/{offset}, and read as [{string.Join(", ", byId[id])}]");
        }

        foreach ((long id, bool isCommitted) in _isCommitted)
        {
            Require(
                byId[id].Count() == (isCommitted ? 1 : 0),
                $"record {id} of a transaction that was {(isCommitted ? "committed" : "aborted")} was read {byId[id].Count()} times");
        }

        int expected = _acknowledged.Count + _isCommitted.Values.Count(isCommitted => isCommitted);
        Require(read.Length == expected, $"{read.Length} records were read, and {expected} written");
    }
}
