using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Uses the features of a seed before and after its logs are rolled back. Each feature stores offsets outside the log, and must not mistake
/// a new record for the lost one at the same offset. Not thread-safe.
/// </summary>
internal sealed class RollbackWorkload
{
    private const int TransactionTimeoutMs = 2_000;
    private const int DrainMsMax = 90_000;
    private const int SlowStoreMsMax = 30_000;
    private const string Group = "readers";

    private readonly Clients _clients;
    private readonly TopicChanges _topics;
    private readonly AcknowledgedRecords _records;
    private readonly WithdrawnRecords _withdrawn;
    private readonly SimObjectStore? _store;
    private readonly RetryingClient _client;
    private readonly List<TopicPartition> _partitions;
    private ForgottenAbort? _forgottenAbort;
    private long _batches;

    public RollbackWorkload(
        Clients clients, TopicChanges topics, AcknowledgedRecords records, WithdrawnRecords withdrawn, SimObjectStore? store)
    {
        _clients = clients;
        _topics = topics;
        _records = records;
        _withdrawn = withdrawn;
        _store = store;
        _client = new RetryingClient(clients);
        _partitions = [.. topics.All];
        foreach (TopicPartition unknown in _partitions.Where(partition => !IsInMetadata(partition)).ToArray())
        {
            records.OnUnknown(unknown);
            _partitions.Remove(unknown);
        }

        if (Swarm.IsIndexed && _partitions.Count > 0)
        {
            new IndexWorkload(clients, () => _partitions).Begin();
        }
    }

    private Swarm Swarm => _clients.Swarm;

    private SimRandom Random => _clients.Random;

    /// <summary>Writes to every partition, also in transactions, commits the ends as a group's offsets, and finishes some jobs.</summary>
    private async Task UseFeatures(int batchesMax = 4)
    {
        await Write(batchesMax);
        if (Swarm.Transactions is not null && _partitions.Count > 0)
        {
            await Transact("copier-0", commits: true);
            await Transact("copier-1", commits: false);
        }

        foreach (TopicPartition partition in Swarm.Groups > 0 ? _partitions : [])
        {
            Offset end = await _client.FindOffset(partition, LogQueryKind.BeforeEnd);
            var commit = new OffsetCommit(Group, "", 0, [new OffsetToStore(partition, end.Value, -1, $"{++_batches}")]);
            await _client.Try(broker => broker.Groups.Commit(commit, CancellationToken.None));
        }

        await WorkOnEachNode();
    }

    /// <summary>Makes the history that the copies get. It ends with an open transaction.</summary>
    public async Task PrepareCopies()
    {
        await UseFeatures();
        if (Swarm.Transactions is not null && _partitions.Count > 0)
        {
            _forgottenAbort = new ForgottenAbort(_clients, _partitions[0], _withdrawn);
            await _forgottenAbort.Write();
        }
    }

    /// <summary>Makes the history that the restore abandons. The store gets its records, and the starts of its trims.</summary>
    public async Task MoveAheadOfCopies()
    {
        if (_forgottenAbort is not null)
        {
            await _forgottenAbort.Abort();
        }

        await UseFeatures();
        await _clients.Sleep(Random.Next(3) * (Swarm.Archive?.Settings.UploadIntervalMs ?? 0));
        foreach (TopicPartition partition in _partitions.Where(p => _topics.MayBeTrimmed(p) && Random.Chance(0.7)))
        {
            Offset end = await _client.FindOffset(partition, LogQueryKind.BeforeEnd);
            var before = new Offset(Math.Max(0, end.Value - (Random.Next(2) * Random.Next(10))));
            _records.OnTrim(partition, before);
            await _client.Request(
                $"a trim of {partition}", broker => broker.DeleteRecords(partition, before, false, CancellationToken.None));
        }

        await _clients.Sleep(Random.UpTo(2_000));
    }

    /// <summary>
    /// After a rollback, writes new records at the lost offsets, waits for anything that might delete them, and runs all checks.
    /// </summary>
    public async Task ResumeAndCheck(bool isRestored)
    {
        if (_forgottenAbort is not null && await _forgottenAbort.BeginNext() is null)
        {
            await _forgottenAbort.CommitNext();
        }

        await RequireGroupsSkipNothing(await Write(batchesMax: 3));
        await _clients.Sleep(Random.Next(2) * Random.UpTo(2_000));
        await UseFeatures(batchesMax: 12);
        if (Swarm.Archive is { Settings: var settings })
        {
            // A backup that was replaced is deleted at the second listing after that.
            await _clients.Sleep(settings.UploadIntervalMs + (2.5 * settings.ListIntervalMs));
        }

        await Drain();
        await RequireKept();
        if (_store is not null)
        {
            await AwaitUploads(_store, isRestored);
            await RequireKept();
        }
    }

    /// <summary>
    /// The operator's deadline assumes a healed store: a slow one can take minutes for a backlog of tiny objects. The store stays slow at
    /// first, so that uploads overlap with setting another history aside.
    /// </summary>
    private async Task AwaitUploads(SimObjectStore store, bool isRestored)
    {
        SimStoreFaults faults = store.Faults;
        SimEvent healing = _clients.Cluster.Scheduler.After(SimScheduler.Ms(SlowStoreMsMax), () => store.Faults = new SimStoreFaults());

        // A recovery continues the store's history, unless a power cut had already left another one there.
        SimLossRule? rule = (isRestored, Swarm.IsInMemory) switch
        {
            (true, _) => SimLossRule.Restore,
            (_, true) => SimLossRule.MemoryDurability,
            _ => null,
        };
        await new ArchiveOperator(_clients).AwaitUploads(ruleForOtherHistory: _ => rule);
        healing.Cancel();
        store.Faults = faults;
    }

    private bool IsInMetadata(TopicPartition partition) =>
        _clients.Cluster.Newest!.Topics.Find(partition.Topic)?.PartitionCount > partition.Partition;

    /// <summary>Returns the offset of the first record that each partition got.</summary>
    private async Task<Dictionary<TopicPartition, Offset>> Write(int batchesMax)
    {
        var firsts = new Dictionary<TopicPartition, Offset>();
        foreach (TopicPartition partition in _partitions)
        {
            for (long left = Random.Between(1, batchesMax); left > 0; left--)
            {
                RecordId[] written = await _client.Write(partition, () => NewBatch(null, -1));
                firsts.TryAdd(partition, written[0].Offset);
                OnAcknowledged(partition, written);
            }
        }

        return firsts;
    }

    private void OnAcknowledged(TopicPartition partition, RecordId[] written)
    {
        Promise readable = _records.PromiseToReaders(partition);
        Promise delivered = _topics.IsInQueue(partition) && HasQueue() ? Promise.Delivered : Promise.None;
        Array.ForEach(written, record => _records.Add(partition, record, readable | delivered));
    }

    private bool HasQueue() => _clients.Cluster.Newest!.Queues.Find(QueueMix.Queue) is { Exists: true };

    /// <summary>Commits a transaction, or abandons it to its timeout.</summary>
    private async Task Transact(string id, bool commits)
    {
        var producer = new TransactionalClient(_clients, id, TransactionProtocol.Sdk, TransactionTimeoutMs);
        TopicPartition partition = Random.Pick(_partitions);
        if (await producer.Init() is { } refusal)
        {
            throw new SimViolation("ProducersGoOn", $"{id} cannot begin: {refusal}");
        }

        byte[] batch = NewBatch(producer.Identity, 0);
        Result<Offset> written = await producer.WriteAt(partition, batch);
        if (written.IsOk && commits && await producer.End(commits: true) is null)
        {
            OnAcknowledged(partition, RecordId.AllAt(written.Value, batch));
        }
    }

    private async Task WorkOnEachNode()
    {
        foreach (SimNode node in Swarm.Queues is null ? [] : _clients.Cluster.InService)
        {
            if (Swarm.ClockJumpsPerSecond > 0)
            {
                node.Enter(() => node.Broker?.Queues.AdvanceClock(TimeSpan.FromDays(3))); // past due times from wrong clocks
            }

            await _client.Work(node.Id, QueueMix.Queue, record => _records.OnDelivered(record.Value));
        }
    }

    /// <summary>A job whose lock ended with the old cluster may become a dead letter.</summary>
    private async Task Drain()
    {
        if (!HasQueue())
        {
            return;
        }

        long endTicks = 0;
        string? awaited = null;
        for (int round = 1; _records.FirstUndelivered() is { } job; round++)
        {
            if (job != awaited)
            {
                // The time is for one job, because an ordered queue delivers a long backlog one job at a time.
                (awaited, endTicks) = (job, _clients.Cluster.Scheduler.NowTicks + SimScheduler.Ms(DrainMsMax));
            }

            if (_clients.Cluster.Scheduler.NowTicks > endTicks)
            {
                throw new SimViolation("NoJobIsSkipped", $"after the log went back, the queue does not deliver {job}");
            }

            await WorkOnEachNode();
            if (round % 50 == 0)
            {
                (await _client.ReadAll(new TopicPartition(QueueMix.DeadLetters, 0))).ForEach(letter => _records.OnDelivered(letter.Value));
            }
        }
    }

    /// <summary>R50. A commit without a leader epoch is dated by its time, so the clocks must be right.</summary>
    private async Task RequireGroupsSkipNothing(Dictionary<TopicPartition, Offset> firsts)
    {
        if (Swarm.Groups == 0 || Swarm.ClockJumpsPerSecond > 0 || Swarm.IsInMemory)
        {
            return;
        }

        foreach (string group in (string[])["members-0", Group])
        {
            StoredOffset[] offsets = await _client.Request($"the offsets of {group}", async broker =>
            {
                await broker.Groups.FindCoordinator(group, CancellationToken.None); // creates the topic of offsets if it was lost
                return await broker.Groups.FetchCommitted(group, _partitions, CancellationToken.None);
            });
            foreach (StoredOffset stored in offsets.Where(stored => stored.Offset > firsts[stored.Partition].Value))
            {
                throw new SimViolation(
                    "NothingIsSkipped",
                    $"group {group} continues {stored.Partition} at {stored.Offset}, after a new record at {firsts[stored.Partition]}");
            }
        }
    }

    private async Task RequireKept()
    {
        HashSet<RecordId> stored = new StoredRecords(_store).All();
        foreach (TopicPartition partition in _partitions)
        {
            List<RecordId> read = await _client.ReadAll(partition);
            _records.RequireKept(partition, read, stored);
            _withdrawn.RequireNotServed(partition, read);
            if (_topics.IsCompacted(partition))
            {
                await RequireTableIsFold(partition, read);
            }
        }
    }

    /// <summary>The table must show the log's newest record of each key, and none of the keys that only a lost history had.</summary>
    private async Task RequireTableIsFold(TopicPartition partition, List<RecordId> log)
    {
        Dictionary<string, RecordId> newest = log.GroupBy(record => record.Key!).ToDictionary(key => key.Key, key => key.Last());
        string[] keys = [.. newest.Keys.Union(Enumerable.Range(1, (int)_batches).Select(batch => Convert.ToHexString(KeyOf(batch, 0))))];
        foreach (string[] some in keys.Chunk(100))
        {
            ReadOnlyMemory<byte>[] requested = [.. some.Select(Convert.FromHexString)];
            var get = new TableGet(partition, requested) { Linearizable = true };
            TableGetResult table = await ReadTable(get);
            foreach ((string key, TableRecord shown) in some.Zip(table.Entries))
            {
                ulong? value = shown.IsFound ? RecordId.HashOf(shown.Value.Span) : null;
                if (value != newest.GetValueOrDefault(key).Value)
                {
                    throw new SimViolation("TableIsFold", $"{partition}: key {key} is shown with offset {shown.Offset}, unlike in the log");
                }
            }
        }
    }

    /// <summary>The clients name their partitions, so more partitions have misplaced no key, and the refusal can be lifted.</summary>
    private async Task<TableGetResult> ReadTable(TableGet get)
    {
        while (true)
        {
            TableGetResult? table = await _client.Request<TableGetResult?>($"a read of the table {get.Partition}", async broker =>
            {
                Result<TableGetResult> read = await broker.GetTable(get, CancellationToken.None);
                TableGetResult? served = read.IsOk ? read.Value : null;
                return read.Error is { Code: not ErrorCode.InvalidPartitions } error ? error : served;
            });
            if (table is not null)
            {
                return table;
            }

            var lift = new AlterTopicCommand(get.Partition.Topic, new Dictionary<string, string>(), [TopicConfigKeys.MisplacedKeys], false);
            await _client.Request($"a change of topic {lift.Name}", b => b.AlterTopic(lift, CancellationToken.None));
        }
    }

    /// <summary>Keys are new, so that no record replaces one whose last copy is in the store.</summary>
    private static byte[] KeyOf(long batch, int index) => Encoding.UTF8.GetBytes($"new-{batch}-{index}");

    private byte[] NewBatch(ProducerIdentity? producer, int sequence)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        _batches++;
        for (int i = 0; i < 3; i++)
        {
            Invariant.Require(builder.TryAppend(1_000, KeyOf(_batches, i), Encoding.UTF8.GetBytes($"new {_batches} {i}".PadRight(40))));
        }

        return producer is { } p ? builder.Finish(p.Id, p.Epoch, sequence).ToArray() : builder.Finish().ToArray();
    }
}
