using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>The ways in which one node can be degraded.</summary>
internal enum Sickness
{
    CutOff,
    CannotSend,
    CannotReceive,
    OneLinkBroken,
    Paused,
    FullDisk,
    SlowDisk,
    SyncsHang,
    LoopsHang,
    DiskHangs,
    CrashLoop,
    NewDiskCutOff,
}

/// <summary>Keeps one node degraded for longer than clients may wait, while the others are healthy. Not thread-safe.</summary>
internal sealed class SickNode(Clients clients, SimNode node)
{
    private const int SickMs = 13_000;

    private bool _isOver;

    private SimCluster Cluster => clients.Cluster;

    /// <summary>The fault mix with no other faults. Consecutive seeds cycle through the kinds of degradation.</summary>
    public static Swarm MixtureOf(ulong seed)
    {
        Swarm usual = Swarm.OfLog(seed);
        return new Swarm
        {
            Nodes = Math.Max(3, usual.Nodes),
            FaultySeconds = 0,
            Network = new SimNetworkFaults(),
            Sickness = (Sickness)(seed % (ulong)Enum.GetValues<Sickness>().Length),
            Topics = 2,
            IdempotentProducers = 1,
            Readers = 1,
            ProduceMsMax = 600,
            DownSecondsMax = 1,
            Pace = usual.Pace,
        };
    }

    /// <summary>Degrades the node under the check <c>Progresses</c>. <see cref="Faults.Heal"/> ends what is left of it.</summary>
    public void Run(Sickness sickness, IReadOnlyList<TopicPartition> partitions, Func<byte[]> newBatch)
    {
        Pass(clients.Random.Between(1_500, 3_000));
        ProgressClient[] watched =
        [
            .. from partition in partitions
               from isKafka in (bool[])[false, true]
               select new ProgressClient(clients, partition, node.Id, isKafka, newBatch),
        ];
        Array.ForEach(watched, client => client.Begin());
        Pass(clients.Random.Between(0, 700));
        Cluster.Trace.Note("fault", node.Id.Value, text: sickness.ToString());
        Begin(sickness);
        Pass(SickMs);
        Array.ForEach(watched, client => client.End());
        _isOver = true;
        (node.SyncsHang, node.LoopsHang, node.Pace) = (false, false, clients.Swarm.Pace);
    }

    private void Pass(long ms) => Cluster.RunUntil(Cluster.Scheduler.NowTicks + SimScheduler.Ms(ms));

    private void Begin(Sickness sickness)
    {
        NodeId[] others = [.. Cluster.Nodes.Where(n => n != node).Select(n => n.Id)];
        switch (sickness)
        {
            case Sickness.CutOff or Sickness.CannotSend or Sickness.CannotReceive:
                Cut(others, outbound: sickness != Sickness.CannotReceive, inbound: sickness != Sickness.CannotSend);
                break;
            case Sickness.OneLinkBroken:
                Cut([clients.Random.Pick(others)], outbound: true, inbound: true);
                break;
            case Sickness.Paused:
                node.Pause();
                break;
            case Sickness.FullDisk:
                node.MayDie = true;
                node.Disk.TotalBytes -= node.Disk.Space("/").FreeBytes;
                break;
            case Sickness.SlowDisk:
                long slowest = SimScheduler.Ms(clients.Random.Between(500, 8_000));
                node.Pace = node.Pace with { DiskTicksMin = slowest / 4, DiskTicksMax = slowest };
                break;
            case Sickness.CrashLoop:
                Crash();
                break;
            case Sickness.NewDiskCutOff:
                node.Kill(LossMode.KeepAll);
                node.Wipe(disk: true, store: true);
                Cluster.Checks.Exempt(node.Id);
                Cut(others, outbound: true, inbound: true);
                break;
            default:
                (node.SyncsHang, node.LoopsHang) = (sickness != Sickness.LoopsHang, sickness != Sickness.SyncsHang);
                break;
        }
    }

    private void Cut(NodeId[] others, bool outbound, bool inbound)
    {
        foreach (NodeId other in others)
        {
            Cluster.Network.Path(node.Id, other).IsCut = outbound;
            Cluster.Network.Path(other, node.Id).IsCut = inbound;
        }
    }

    private void Crash()
    {
        if (!_isOver)
        {
            node.Kill(LossMode.LoseUnsynced);
            Cluster.Scheduler.After(SimScheduler.Ms(clients.Random.Between(500, 7_000)), Crash);
        }
    }
}
