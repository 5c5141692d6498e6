using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Ends a seed with the events that make logs go back: a recovery from a lost majority, a restore of all nodes from old copies, or one
/// after the other. The model of the log does not hold across them, so the disks and the store move to a second <see cref="SimCluster"/>,
/// which is checked as clients see it. Not thread-safe.
/// </summary>
internal sealed class Rollback
{
    private static readonly LossMode[] Losses = Enum.GetValues<LossMode>();

    private readonly Swarm _swarm;
    private readonly SimCluster _cluster;
    private readonly Clients _clients;
    private readonly SimObjectStore? _store;
    private readonly AcknowledgedRecords _records;

    private Rollback(Clients before, SimObjectStore? store, AcknowledgedRecords records, Action<string>? trace)
    {
        _swarm = before.Swarm;
        _records = records;
        _cluster = before.Cluster.Successor(trace);
        _cluster.Network.Faults = _swarm.Network;
        _clients = new Clients(_cluster, _swarm, new SimRandom(_cluster.Seed));
        _clients.Heal();
        if (store is not null)
        {
            _store = new SimObjectStore(_cluster.Scheduler, _clients.Random.Fork())
            {
                Objects = store.Objects,
                CanBeUnmounted = store.CanBeUnmounted,
                Faults = new SimStoreFaults { DelayMsMax = _swarm.Archive!.Faults.DelayMsMax },
            };
            _cluster.Settings = _cluster.Settings with { Archive = _cluster.Settings.Archive with { OpenStore = () => _store } };
        }

        foreach ((SimNode old, SimNode node) in before.Cluster.Nodes.Zip(_cluster.Nodes))
        {
            old.Ended = null;
            old.Kill(_swarm.LosesMajority ? _cluster.Random.Pick(Losses) : LossMode.KeepAll);
            node.Restore(old.Copy(), isSnapshot: _cluster.Random.Chance(0.5));
            node.Joinings = old.Joinings;
            node.Reads = _swarm.OldVersions > 0 ? NextVersion.Features : node.Reads;
            node.IsInService = old.IsInService;
            node.WallOffsetTicks = old.WallOffsetTicks;
        }
    }

    /// <summary>Runs the rollbacks of a seed, and returns those that happened.</summary>
    public static List<Factor> Run(Clients before, TopicChanges topics, SimObjectStore? store, QueueChecks? queue, Action<string>? trace)
    {
        NodeId[]? survivors = before.Swarm.LosesMajority ? MajorityLoss.ChooseSurvivors(before.Cluster) : null;
        if (survivors is null && before.Swarm is { LosesMajority: true, LosesMajorityAfterHealing: false })
        {
            return []; // no directory is left that a recovery could start from
        }

        foreach (SimNode node in before.Cluster.Nodes)
        {
            node.Disk.Fault = null; // a read error is meant for the broker, and the checks read its logs now
        }

        var batches = new RecoveredRecords(before.Cluster.AllowedLosses);
        if (survivors is not null)
        {
            batches.RecordBeforeLoss(before.Cluster, survivors);
        }

        var records = new AcknowledgedRecords(topics, before.Cluster.AllowedLosses);
        new SurvivingRecords(before.Cluster, topics, queue, new StoredRecords(store)).AddTo(records, survivors);
        var withdrawn = WithdrawnRecords.Of(before.Cluster, topics, survivors);
        var rollback = new Rollback(before, store, records, trace);
        try
        {
            return rollback.Run(topics, survivors, batches, withdrawn);
        }
        finally
        {
            rollback._cluster.End();
        }
    }

    private List<Factor> Run(TopicChanges topics, NodeId[]? survivors, RecoveredRecords batches, WithdrawnRecords withdrawn)
    {
        var happened = new List<Factor>();
        if (survivors is not null)
        {
            PlanOutage();
            new MajorityLoss(_cluster, survivors, batches).Run();
            happened.Add(Factor.Recovery);
        }
        else
        {
            _cluster.Network.Faults = new SimNetworkFaults();
            _cluster.UpdateInService();
            StartAll();
        }

        var workload = new RollbackWorkload(_clients, topics, _records, withdrawn, _store);
        if (survivors is not null)
        {
            _clients.RunToEnd(workload.ResumeAndCheck(isRestored: false));
        }

        if (_swarm.RestoresAllNodes)
        {
            RestoreOldCopies(workload);
            _clients.RunToEnd(workload.ResumeAndCheck(isRestored: true));
            happened.Add(Factor.OldCopiesOfAll);
        }

        return happened;
    }

    /// <summary>Follows docs/operations/backup.md, for a single node or a whole cluster.</summary>
    private void RestoreOldCopies(RollbackWorkload workload)
    {
        _clients.RunToEnd(workload.PrepareCopies());
        PartitionReplica[] replicas = [.. _cluster.InService.SelectMany(node => node.Broker?.Hosted.Replicas ?? [])];
        StopAll();
        var stored = new StoredRecords(_store);
        ArchivedJobs[] archivedJobs = ArchivedJobs.Of(replicas, stored);
        SimDiskCopy[] copies = [.. _cluster.InService.Select(node => node.Copy())];
        long addedAtCopy = _records.Added;
        StartAll();
        _clients.RunToEnd(workload.MoveAheadOfCopies());
        StopAll();
        foreach ((SimNode node, SimDiskCopy copy) in _cluster.InService.Zip(copies))
        {
            bool isSnapshot = _clients.Random.Chance(0.5);
            node.Restore(copy, isSnapshot);

            // A single node detects copied files. After a snapshot it needs restored.signal only if it has transactions.
            if (!_cluster.IsStandalone || (isSnapshot && _swarm.Transactions is not null))
            {
                node.Disk.Open("/data/restored.signal", DiskAccess.CreateNew).Dispose();
            }
        }

        _records.OnRestored(addedAtCopy, stored.All());
        Array.ForEach(archivedJobs, jobs => _records.OnRestoredWithout(jobs.Deleted(stored)));
        PlanOutage();
        StartAll();
    }

    /// <summary>The store may be down when the nodes start, so that they serve before they have listed it.</summary>
    private void PlanOutage()
    {
        if (_swarm.Archive is { OutagesPerSecond: > 0 })
        {
            long endTicks = _cluster.Scheduler.NowTicks + SimScheduler.Ms(_clients.Random.Between(500, 4_000));
            _store!.Refuses = (_, _) => _cluster.Scheduler.NowTicks < endTicks;
        }
    }

    private void StopAll()
    {
        foreach (SimNode node in _cluster.InService)
        {
            node.Ended = null;
            node.Stop();
        }

        Await("stop", () => _cluster.InService.All(node => node.State == SimNodeState.Down));
    }

    private void StartAll()
    {
        foreach (SimNode node in _cluster.InService)
        {
            node.Start();
        }

        Await("start", () => _cluster.InService.All(node => node.Broker is { NotReady: null }));
    }

    private void Await(string what, Func<bool> holds)
    {
        if (!_cluster.RunUntil(holds, SimScheduler.Ms(60_000)))
        {
            IEnumerable<string> states = _cluster.InService.Select(n => $"node {n.Id} is {n.State} {n.Refusal ?? n.Broker?.NotReady}");
            throw new SimViolation("NodesRestart", $"the nodes do not {what}: {string.Join("; ", states)}");
        }
    }
}
