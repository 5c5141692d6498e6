using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Creates two topics of one shape with one to three replicas. Then disks write a block of the second into the first, or lose a write to
/// it. While one replica is spared, the others must be repaired to the last byte. Otherwise an operator recovers the partition while a node
/// crashes, and it may lose only the batches that were hit on every replica. Not thread-safe.
/// </summary>
internal sealed class WrongWrites(Clients clients)
{
    private const int Records = 60;
    private const int ValueBytes = 1_200;
    private const int BlockBytes = SimFile.PageBytes;

    /// <summary>Between two damaged headers, only an index entry shows where a batch is. So many records have one.</summary>
    private const int Distance = 14;

    private const int SettleMs = 3_000;
    private static readonly TopicPartition Partition = new("misplaced", 0);
    private static readonly TopicPartition Other = new("neighbour", 0);

    private readonly RetryingClient _client = new(clients);
    private readonly Dictionary<Offset, byte[]> _values = [];

    private SimCluster Cluster => clients.Cluster;

    private SimRandom Random => clients.Random;

    public async Task Run()
    {
        SimNode[] nodes = [.. Cluster.InService.OrderBy(_ => Random.Next()).Take(1 + Random.Next(3))];
        await Fill(Other, nodes);
        await Fill(Partition, nodes);
        List<RecordId> written = await _client.ReadAll(Partition);
        await clients.Sleep(SettleMs); // for the checkpoints

        bool sparesOne = nodes.Length > 1 && Random.Chance(0.6);
        Offset common = Random.Pick(_values.Keys.ToArray());
        HashSet<Offset> mayBeLost = [.. written.Select(record => record.Offset)];
        foreach (SimNode node in nodes)
        {
            // Only another replica can show that a valid batch is another partition's. Without one, the block is from another place too.
            bool isSpared = sparesOne && node == nodes[^1];
            Offset[] targets = [common, .. _values.Keys.Where(offset => (offset - common) % Distance == 0 && Random.Chance(0.4))];
            mayBeLost.IntersectWith(isSpared ? [] : Hit(node, [.. targets.Distinct()], keepsPlace: sparesOne));
        }

        foreach (SimNode node in nodes)
        {
            await (sparesOne ? Scrub(node) : Read(node));
        }

        if (!sparesOne)
        {
            await Recover(nodes, written, mayBeLost);
        }

        await DamagedPartition.UntilInSync(clients, Partition, nodes);
        foreach (SimNode node in nodes)
        {
            await Scrub(node);
        }

        await RequireOnlyOwnRecords(nodes, written);
        await Delete(Partition);
        await Delete(Other);
    }

    private async Task Fill(TopicPartition partition, SimNode[] nodes)
    {
        Cluster.Checks.UncheckedTopics.Add(partition.Topic);
        var config = new Dictionary<string, string> { ["durability"] = "fsync", ["retention.ms"] = "-1" };
        await _client.Create(new CreateTopicCommand(partition.Topic, 1, nodes.Length, config, partition.Topic, false)
        {
            Replicas = [[.. nodes.Select(node => node.Id)]],
        });
        _values.Clear();
        for (int i = 0; i < Records; i++)
        {
            var value = new byte[ValueBytes];
            RecordId[] records = await _client.Write(partition, () => NewBatch(value));
            _values.Add(records[0].Offset, value);
        }

        await DamagedPartition.UntilInSync(clients, partition, nodes);
    }

    private byte[] NewBatch(byte[] value)
    {
        Random.NextBytes(value);
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Invariant.Require(builder.TryAppend(1_000, OptionalBytes.Null, value));
        return builder.Finish().ToArray();
    }

    /// <summary>Replaces a block from the middle of each of these records on. Returns the offsets of the batches that change.</summary>
    private HashSet<Offset> Hit(SimNode node, Offset[] targets, bool keepsPlace)
    {
        HashSet<Offset> changed = [];
        SimFile[] others = [.. SimFiles.SegmentsOf(node, Other.Topic).Select(path => node.Disk.PeekFile(path)!)];
        foreach ((int index, string path) in SimFiles.SegmentsOf(node, Partition.Topic).Index())
        {
            SimFile file = node.Disk.PeekFile(path)!;
            byte[] before = file.ToArray();
            foreach (int valueAt in targets.Select(target => before.AsSpan().IndexOf(_values[target])).Where(at => at >= 0))
            {
                int at = (valueAt + (ValueBytes / 2)) / SimFile.SectorBytes * SimFile.SectorBytes;
                var block = new byte[Math.Min(BlockBytes * (1 + Random.Next(2)), file.Written - at)];
                if (Random.Chance(0.7))
                {
                    _ = others[Math.Min(index, others.Length - 1)].Read(keepsPlace ? at : at + SimFile.SectorBytes, block);
                }

                file.Write(at, block);
                file.Sync();
            }

            byte[] after = file.ToArray();
            for (int at = 0; at + BatchHeader.Bytes <= before.Length && BatchHeader.ReadTotalBytes(before.AsSpan(at)) >= BatchHeader.Bytes;)
            {
                var batch = new RecordBatch(before.AsSpan(at));
                if (!batch.IsEpochMarker && !batch.Bytes.SequenceEqual(after.AsSpan(at, batch.TotalBytes)))
                {
                    changed.Add(batch.BaseOffset);
                }

                at += batch.TotalBytes;
            }
        }

        Cluster.Trace.Note("wrong writes", node.Id.Value, details: $"in place: {keepsPlace}; offsets {string.Join(' ', changed)}");
        return changed;
    }

    private async Task Scrub(SimNode node)
    {
        Guid? id = null;
        Result<ScrubPass> Follow(Broker broker) =>
            id is { } known && broker.Scrubber.FindPass(known) is { } pass ? pass : broker.Scrubber.StartPass(Partition.Topic);

        for (int ms = 0; ms < 120_000; ms += 200)
        {
            Result<ScrubPass> pass = await _client.RequestOnce(node.Id, broker => ValueTask.FromResult(Follow(broker)));
            if (pass is { IsOk: true, Value: { IsDone: true, Damage: [] } })
            {
                return;
            }

            id = pass is { IsOk: true, Value.IsDone: false } ? pass.Value.Id : null;
            await clients.Sleep(200);
        }

        throw new SimViolation("DamageIsRepaired", $"{Partition} is damaged on node {node.Id} after two minutes of scrubbing");
    }

    /// <summary>Reads the node's own copy, as consumers would once it leads.</summary>
    private async Task Read(SimNode node) => _ = await _client.RequestOnce<bool>(node.Id, broker =>
    {
        if (broker.Hosted.Find(Partition.Topic)?.Partitions[0].Replica?.Log is { } log)
        {
            Offset from = log.Bounds.LogStart;
            _ = LogReplayer.Run(log, ref from, log.Bounds.HighWatermark, static (_, _, _) => null);
        }

        return ValueTask.FromResult<Result<bool>>(true);
    });

    private async Task Recover(SimNode[] nodes, List<RecordId> written, HashSet<Offset> mayBeLost)
    {
        await clients.Sleep(SettleMs);
        PartitionRecoveryPlan plan = await Request(validateOnly: true);
        if (written.Find(record => !DamagedPartition.IsKept(plan, record.Offset) && !mayBeLost.Contains(record.Offset)) is var intact
            && intact != default)
        {
            throw new SimViolation("IntactCopyIsKept", $"{Partition}: offset {intact.Offset} has an intact copy, but the plan is {plan}");
        }

        Cluster.AllowedLosses.Allow(SimLossRule.NoIntactCopy, Partition, "wrong writes have hit the same batches on all replicas");
        written.RemoveAll(record => !DamagedPartition.IsKept(plan, record.Offset));
        if (Random.Chance(0.7))
        {
            Random.Pick(nodes).KillInOperation(1 + Random.Next(80), clients.Swarm.IsInMemory ? LossMode.KeepAll : LossMode.LoseUnsynced);
        }

        // A node that restarts trusts its segments again, until a read meets the damage.
        for (int round = 0; round < 3; round++)
        {
            _ = await Request(validateOnly: false);
            await clients.Sleep(SettleMs);
            foreach (SimNode node in nodes)
            {
                node.Machine.CrashAt = null;
                await Read(node);
            }

            await clients.Sleep(SettleMs);
        }
    }

    private Task<PartitionRecoveryPlan> Request(bool validateOnly) => _client.Request<PartitionRecoveryPlan>(
        $"the recovery of {Partition}",
        async broker => await broker.RecoverPartition(new RecoverPartitionCommand(Partition, [], validateOnly), default));

    private async Task RequireOnlyOwnRecords(SimNode[] nodes, List<RecordId> due)
    {
        foreach (SimNode node in nodes)
        {
            byte[][] files = [.. SimFiles.SegmentsOf(node, Partition.Topic).Select(node.Disk.ReadAll)];
            foreach (Offset offset in due.Select(record => record.Offset).Where(_values.ContainsKey))
            {
                if (!Array.Exists(files, file => file.AsSpan().IndexOf(_values[offset]) >= 0))
                {
                    throw new SimViolation("NoWrongByte", $"{Partition}: node {node.Id} has another record, or none, at offset {offset}");
                }
            }
        }

        List<RecordId> read = await _client.ReadAll(Partition);
        if (!read.SequenceEqual(due))
        {
            throw new SimViolation("NoWrongByte", $"{Partition} serves {read.Count} records, which are not the {due.Count} that stay");
        }
    }

    private Task<bool> Delete(TopicPartition partition) => _client.Request<bool>($"the deletion of {partition.Topic}", async broker =>
        (await broker.DeleteTopic(partition.Topic, null, false, default)).Error is { Code: not ErrorCode.UnknownTopicOrPartition } error
            ? error
            : true);
}
