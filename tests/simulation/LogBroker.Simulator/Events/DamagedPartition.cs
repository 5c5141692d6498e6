using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Creates a topic with one to three replicas, and deletes segments from some of them. No other record may be deleted, and a segment that
/// some replica still has must be repaired. Otherwise an operator recovers the partition while a node crashes. It must then serve the
/// records that the plan promised, and none that were aborted or trimmed. Not thread-safe.
/// </summary>
internal sealed class DamagedPartition(Clients clients, bool hasTransaction)
{
    private const int Records = 12;
    private const int TrimmedMax = 5;
    private const int ValueBytes = 15_000;
    private const int SettleMs = 3_000;
    private static readonly TopicPartition Partition = new("damaged", 0);

    private readonly RetryingClient _client = new(clients);
    private readonly List<byte[]> _values = [];
    private readonly WithdrawnRecords _withdrawn = new();

    private SimCluster Cluster => clients.Cluster;

    private SimRandom Random => clients.Random;

    public async Task Run()
    {
        SimNode[] nodes = [.. Cluster.InService.OrderBy(_ => Random.Next()).Take(1 + Random.Next(3))];
        Cluster.Checks.UncheckedTopics.Add(Partition.Topic);
        var defaults = new Dictionary<string, string>();
        await _client.Create(new CreateTopicCommand(Partition.Topic, 1, nodes.Length, defaults, Partition.Topic, false)
        {
            Replicas = [[.. nodes.Select(node => node.Id)]],
        });
        ForgottenAbort? aborted = hasTransaction ? new ForgottenAbort(clients, Partition, _withdrawn) : null;
        await Write(TrimmedMax);
        int mayBeTrimmed = _values.Count;
        await (aborted?.Write() ?? Task.CompletedTask);
        await Write(Records - TrimmedMax);
        await (aborted?.Abort() ?? Task.CompletedTask);
        List<RecordId> written = await _client.ReadAll(Partition);
        await UntilInSync(nodes);
        await clients.Sleep(SettleMs); // for the checkpoints

        SimNode[] damaged = Random.Chance(0.6) ? nodes : [.. nodes.Take(1 + Random.Next(nodes.Length))];
        if (nodes.Length == 3 && Random.Chance(0.7))
        {
            var start = new Offset(1 + Random.Next(TrimmedMax));
            Cluster.AllowedLosses.Allow(SimLossRule.Deletion, Partition, "a trim was requested");
            written.RemoveAll(record => record.Offset < start);
            _values.RemoveRange(0, mayBeTrimmed);
            await TrimWithout(nodes[^1], start);
        }

        string[] lostNames = LoseSegments(damaged);
        bool hasCopies = damaged.Length < nodes.Length || lostNames.Distinct().Count() > 1;
        HashSet<byte[]> intact = SimFiles.ValuesOn(nodes, Partition.Topic, _values);
        await clients.Sleep(SettleMs);

        await (aborted?.BeginNext() ?? Task.CompletedTask);
        PartitionRecoveryPlan plan = await Recover(nodes);
        await (aborted?.CommitNext() ?? Task.CompletedTask);
        RecordId[] later = await _client.Write(Partition, NewBatch);
        await UntilInSync(nodes);
        if (SimFiles.ValuesOn(nodes, Partition.Topic, intact).Count < intact.Count)
        {
            throw new SimViolation("LastCopyIsKept", $"{Partition}: intact records are on no disk any more, after {plan}");
        }

        if (!hasCopies)
        {
            Cluster.AllowedLosses.Allow(SimLossRule.NoIntactCopy, Partition, "all replicas have lost the same segment");
            written.RemoveAll(record => !IsKept(plan, record.Offset));
        }

        List<RecordId> read = await _client.ReadAll(Partition);
        _withdrawn.RequireNotServed(Partition, read);
        if (written.Concat(later).Except(read).ToArray() is [var lost, ..])
        {
            throw new SimViolation("OnlyDecisionsDelete", $"{Partition}: offset {lost.Offset} is not served, after {plan}");
        }

        await _client.Request<bool>("the deletion of the damaged topic", async broker =>
            (await broker.DeleteTopic(Partition.Topic, null, false, default)).Error is { Code: not ErrorCode.UnknownTopicOrPartition } error
                ? error
                : true);
    }

    internal static bool IsKept(PartitionRecoveryPlan plan, Offset offset) =>
        offset >= plan.Start && offset < plan.End && !plan.Emptied.Any(lost => lost.From <= offset.Value && offset.Value < lost.Until);

    private async Task Write(int records)
    {
        for (int i = 0; i < records; i++)
        {
            await _client.Write(Partition, NewBatch);
        }
    }

    /// <summary>The node misses the trim, and starts again when that is acknowledged.</summary>
    private async Task TrimWithout(SimNode node, Offset start)
    {
        Action? restart = node.Ended;
        node.Ended = null;
        node.Kill(LossMode.KeepAll);
        await _client.Request($"a trim of {Partition}", broker => broker.DeleteRecords(Partition, start, false, default));
        _withdrawn.OnTrimmed(Partition, start);
        node.Ended = restart;
        node.Start();
    }

    private byte[] NewBatch()
    {
        var value = new byte[ValueBytes];
        Random.NextBytes(value.AsSpan(0, 16));
        _values.Add(value[..16]);
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Invariant.Require(builder.TryAppend(1_000, OptionalBytes.Null, value));
        return builder.Finish().ToArray();
    }

    /// <summary>Returns the names of the deleted files, which are mostly the same. The nodes restart by themselves.</summary>
    private string[] LoseSegments(SimNode[] nodes)
    {
        double? fromStart = Random.Chance(0.7) ? Random.NextDouble() : null;
        var names = new List<string>();
        foreach (SimNode node in nodes)
        {
            node.Kill(LossMode.KeepAll);
            string[] segments = SimFiles.SegmentsOf(node, Partition.Topic);
            string lost = fromStart is { } share ? segments[(int)(share * segments.Length)] : Random.Pick(segments);
            node.Disk.DeleteFile(lost);
            node.Disk.SyncDirectory(SimFiles.DirectoryOf(lost));
            names.Add(Path.GetFileName(lost));
        }

        return [.. names];
    }

    private async Task<PartitionRecoveryPlan> Recover(SimNode[] nodes)
    {
        PartitionRecoveryPlan plan = await Request(validateOnly: true);
        if (plan.Source != NodeId.None && Random.Chance(0.7))
        {
            Random.Pick(nodes).KillInOperation(1 + Random.Next(40), clients.Swarm.IsInMemory ? LossMode.KeepAll : LossMode.LoseUnsynced);
        }

        await Request(validateOnly: false);
        return plan;
    }

    private Task<PartitionRecoveryPlan> Request(bool validateOnly) => _client.Request<PartitionRecoveryPlan>(
        $"the recovery of {Partition}",
        async broker => await broker.RecoverPartition(new RecoverPartitionCommand(Partition, [], validateOnly), default));

    private Task UntilInSync(SimNode[] nodes) => UntilInSync(clients, Partition, nodes);

    internal static async Task UntilInSync(Clients clients, TopicPartition partition, SimNode[] nodes)
    {
        for (int ms = 0; !IsInSync(partition, nodes); ms += 100)
        {
            if (ms > 60_000)
            {
                throw new SimViolation("Converges", $"{partition} does not have its {nodes.Length} replicas after a minute");
            }

            await clients.Sleep(100);
        }
    }

    private static bool IsInSync(TopicPartition partition, SimNode[] nodes)
    {
        var replicas = nodes.Select(node => node.Broker?.Hosted.Find(partition.Topic)?.Partitions[0].Replica).ToList();
        return replicas.All(replica => replica is { HasVotingRights: true, VoterConfig.IsJoint: false, Log.CloseReason: null }
            && replica.Voters.Count == nodes.Length
            && replica.Log.Bounds.Durable == replicas[0]!.Log.Bounds.Appended);
    }
}
