using System.Text;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Fills the disks with a backlog until only their headroom is free. The backlog then expires, or the queue's workers finish it and reject
/// its first job. Either way the disks must get free space again, without an operator. Not thread-safe.
/// </summary>
internal sealed class FullDisks(Clients clients, QueueWorkload? queue, ArchiveWorkload? archive)
{
    private const long HeadroomBytes = 64L << 20;
    private const int Batches = 24;
    private const int ValueBytes = 30_000;
    private const int WaitLimitMs = 60_000;
    private const int ProbeMs = 200;

    private readonly RetryingClient _client = new(clients);
    private readonly TopicPartition _backlog = new(queue is null ? TopicChanges.Backlog : QueueMix.Jobs, 0);
    private int _batches;

    private SimCluster Cluster => clients.Cluster;

    public async Task Run()
    {
        if (queue is null)
        {
            Dictionary<string, string> config = clients.Swarm.ArchivesTopics ? ArchiveMix.Enabling() : [];
            config["local.retention.bytes"] = "-2";
            await _client.Create(new CreateTopicCommand(_backlog.Topic, 1, 0, config, _backlog.Topic, false));
        }

        queue?.PauseWorkers();
        archive?.SetDown(true); // or the replicas would delete the backlog as soon as it is archived
        await clients.Sleep(ProbeMs); // for the fetches that are in flight
        var backlog = new List<RecordId>();
        for (int i = 0; i < Batches; i++)
        {
            backlog.AddRange(await _client.Write(_backlog, NewBatch));
        }

        await Until(() => Cluster.Checks.WhyNotConverged(), "Converges");
        SimNode[] full = [.. Cluster.VotersOf(Cluster.Checks.Find(_backlog)!.Id).Select(Cluster.Node)];
        bool deletesByAge = full.All(DeletesByAge);
        long? usualHeadroom = Cluster.Settings.DiskHeadroomBytes;
        Restart(full, HeadroomBytes);
        foreach (SimNode node in full)
        {
            DiskSpace space = node.Disk.Space("/");
            node.Disk.TotalBytes = space.TotalBytes - space.FreeBytes + HeadroomBytes - (Batches * ValueBytes / 3);
        }

        archive?.SetDown(false);
        await Release(backlog[0], deletesByAge);
        await Until(() => WhyNoFreeSpace(full), "FullDiskGetsRoom");
        await _client.Write(_backlog, NewBatch);
        Restart(full, usualHeadroom);
    }

    /// <summary>Retention by time waits for an hour after a jump of the clock, and after a start without the stored one.</summary>
    private static bool DeletesByAge(SimNode node) => node.Broker?.Cluster.MetadataIfBootstrapped?.Replica.Self is { } self
        && self.WallClockMs - self.DeletionClockMs < TimeSpan.MillisecondsPerMinute;

    private static string? WhyNoFreeSpace(SimNode[] nodes) =>
        nodes.FirstOrDefault(node => node.Disk.Space("/").FreeBytes <= HeadroomBytes) is { } full
            ? $"the disk of node {full.Id} is still full, although nothing needs its backlog"
            : null;

    /// <summary>A node reads its headroom when it starts. The fault injector starts it again, with an unlimited disk.</summary>
    private void Restart(SimNode[] nodes, long? headroomBytes)
    {
        Cluster.Settings = Cluster.Settings with { DiskHeadroomBytes = headroomBytes };
        Array.ForEach(nodes, node => node.Kill(LossMode.KeepAll));
    }

    private async Task Release(RecordId first, bool deletesByAge)
    {
        if (queue is not null)
        {
            queue.ResumeWorkers(rejected: first.Offset);
            return;
        }

        string key = clients.Swarm.ClockJumpsPerSecond == 0 && clients.Random.Chance(0.5) && deletesByAge
            ? "retention.ms"
            : "retention.bytes";
        var command = new AlterTopicCommand(_backlog.Topic, new Dictionary<string, string> { [key] = "1" }, [], false);
        await _client.Request($"the retention of {_backlog}", broker => broker.AlterTopic(command, CancellationToken.None));
    }

    private async Task Until(Func<string?> whyNot, string invariant)
    {
        for (int ms = 0; whyNot() is { } why; ms += ProbeMs)
        {
            if (ms >= WaitLimitMs)
            {
                throw new SimViolation(invariant, $"after a minute, {why}");
            }

            await clients.Sleep(ProbeMs);
        }
    }

    private byte[] NewBatch()
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        var value = new byte[ValueBytes];
        BitConverter.TryWriteBytes(value, -(long)++_batches);
        RecordHeader[] waitsForWorkers = [new(ExpiresAtHeader.Key, Encoding.UTF8.GetBytes(ExpiresAtHeader.Never))];
        Invariant.Require(builder.TryAppend(1_000, OptionalBytes.Null, value, waitsForWorkers));
        return builder.Finish().ToArray();
    }
}
