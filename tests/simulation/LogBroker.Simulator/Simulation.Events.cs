using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <content>The events whose invariants need an otherwise healthy cluster, and the list of what happened in a seed.</content>
internal sealed partial class Simulation
{
    /// <summary>The events that nothing else counts.</summary>
    private readonly HashSet<Factor> _events = [];

    /// <summary>Groups, tables, queues, the index and the archive keep running through these.</summary>
    private void RunEventsAfterHealing()
    {
        if (_recreated is not null)
        {
            RunHealthy(() => _clients.RunToEnd(_recreated.Finish()));
        }

        if (_selfHealing is not null)
        {
            RunHealthy(_selfHealing.LoseNode);
        }

        bool toleratesSickNode = _cluster.Checks.Partitions.All(p => p.IsDeleted || p.Voters.InForce.Voters.Count >= 3 || !IsNeeded(p));
        if (_swarm.SicknessAfterHealing is { } sickness && toleratesSickNode)
        {
            SimNode node = _faults.Victim.IsInService ? _faults.Victim : _cluster.InService[0];
            RunHealthy(() => new SickNode(_clients, node).Run(sickness, _changes.Partitions, () => NewBatch(1)));
            _events.Add(Factor.SickNode);
        }

        if (_swarm.HasOfflinePartition && _cluster.InService.Count > 1)
        {
            RunHealthy(() => _clients.RunToEnd(new OfflinePartition(_clients, _changes, _faults, NewBatch).Run()));
            _events.Add(Factor.OfflinePartition);
        }

        if (_swarm.HasDamagedPartition && _cluster.InService.Count >= 3)
        {
            RunHealthy(() => _clients.RunToEnd(new DamagedPartition(_clients, _swarm.Transactions is not null).Run()));
            _events.Add(Factor.DamagedPartition);
        }

        if (_swarm.HasDamagedPartition)
        {
            RunHealthy(() => _clients.RunToEnd(new WrongWrites(_clients).Run()));
        }

        if (_swarm.FillsDisksWithBacklog)
        {
            RunHealthy(() => _clients.RunToEnd(new FullDisks(_clients, _queue, _archive).Run()));
            _events.Add(Factor.FullDisks);
        }
    }

    private bool IsNeeded(SimPartition partition) => _cluster.Newest!.Topics.Find(partition.Id.Topic) is not null;

    /// <summary>Runs an event on fast machines, and waits until the cluster has recovered from it.</summary>
    private void RunHealthy(Action happen)
    {
        foreach (SimNode node in _cluster.Nodes)
        {
            node.Pace = new SimPace();
        }

        happen();
        _faults.Heal();
        _transactions?.RequireNothingHangs(() => true);
        _queue?.Drain();
        Converge();
    }

    private HashSet<Factor> Happened()
    {
        ClientCounts counts = FeatureCounts();
        bool HadFault(params string[] kinds) => kinds.Any(_faults.Counts.ContainsKey);
        IReadOnlyCollection<SimPartition> uploaded = _archive?.Checks.Uploaded ?? [];
        (Factor Factor, bool HasHappened)[] factors =
        [
            (Factor.Groups, counts.GroupCommits > 0),
            (Factor.Tables, counts.TableResponses > 0),
            (Factor.Compaction, _swarm.Compacts && _cluster.CompactionsSeen > 0),
            (Factor.Transactions, counts.TransactionsCommitted > 0),
            (Factor.Queues, counts.QueueDeliveries > 0),
            (Factor.Index, _index?.Hits > 0),
            (Factor.Archive, uploaded.Any(partition => partition.Compaction is null)),
            (Factor.Backups, uploaded.Any(partition => partition.Compaction is not null)),
            (Factor.Memory, _swarm.IsInMemory && _clients.Acknowledged > 0),
            (Factor.Journal, _cluster.Nodes.Any(node => node.HadJournal)),
            (Factor.Snapshots, _cluster.Checks.Metadata.Snapshots.Count > 0),
            (Factor.Quiet, _swarm.SweepTicks < SimCluster.SweepTicksUsual && _cluster.Network.HasConfirmed),
            (Factor.Crashes, HadFault("crash", "crash of all")),
            (Factor.Cuts, HadFault("partition", "one-way partition", "partial partition", "swizzle")),
            (Factor.Suspensions, HadFault("suspension")),
            (Factor.Wipes, HadFault("wipe")),
            (Factor.Damage, HadFault("flip in a segment", "flip after the checkpoint", "flip in the journal", "unreadable segment")),
            (Factor.OldCopy, HadFault("old copy", "old snapshot")),
            (Factor.Moves, _membership?.Counts.Finished > 0),
            (Factor.Healing, _selfHealing?.HasMovedBesideFaults == true),
            (Factor.Trims, _changes.HasTrimmed),
            (Factor.RecreatedTopics, _recreated?.Deletions > 0),
            (Factor.AddedPartitions, _changes.HasAddedPartition),
            (Factor.FullDisks, HadFault("full disk")),
            (Factor.StoreOutages, _archive?.Outages > 0),
            (Factor.Upgrades, _upgrade?.HasChosenOld == true),
        ];
        return [.. _events, .. factors.Where(factor => factor.HasHappened).Select(factor => factor.Factor)];
    }
}
