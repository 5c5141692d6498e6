using LogBroker.Protocol;
using LogBroker.Storage;
using RecoveryDecision = LogBroker.Protocol.Peer.V1.RecoveryDecision;
using RecoveryReport = LogBroker.Protocol.Peer.V1.RecoveryReport;
using RecoveryRequest = LogBroker.Protocol.Peer.V1.RecoveryRequest;

namespace LogBroker.Cluster;

/// <summary>
/// Runs a recovery from a lost majority on one surviving node (R45). The node reports its logs to the other survivors, stores and applies
/// the decision on which logs continue, and only then opens its replicas. The survivor with the lowest id decides. All work runs under
/// <see cref="ChangeLock"/>. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class SurvivorRecovery(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ChangeLock changes,
    MetadataFollower metadata, RecoveryStore store)
{
    private const int RepeatTicks = 20;

    private readonly RecoveryFiles _files = new(logs.Disk, directory.Path);
    private readonly SortedDictionary<int, RecoveryReport> _reports = [];
    private readonly Lock _lock = new(); // for the reports, which come on the transport's threads
    private volatile RecoveryDecision? _received;
    private volatile bool _isWorking;
    private string? _lastReason;
    private long _ticks;

    private KnownNodes Nodes => peers.Nodes!;

    /// <summary>Runs on the tick thread.</summary>
    public void Tick()
    {
        if (!_isWorking && Nodes.Recovery.Request is { } request && _ticks++ % RepeatTicks == 0)
        {
            _isWorking = true;
            threads.Start(() => changes.Run(() => TryRecover(request)));
        }
    }

    /// <summary>Stores a survivor's report, or responds with the decision if there is one. Any thread.</summary>
    public void Receive(NodeId from, RecoveryReport report)
    {
        if (Nodes.Recovery.Decision is { } decision && decision.IsFor(report.Request.Id))
        {
            peers.Send(from, new RecoveryDecided(decision));
        }
        else if (Nodes.Recovery.Request is not null)
        {
            lock (_lock)
            {
                _reports[from.Value] = report;
            }
        }
    }

    /// <summary>Keeps a peer's decision if it is for this node's pending request. Any thread.</summary>
    public void Receive(RecoveryDecision decision)
    {
        if (Nodes.Recovery.Request is { } request && decision.IsFor(request.Id))
        {
            _received = decision;
        }
    }

    private async Task TryRecover(RecoveryRequest request)
    {
        try
        {
            RecoveryDecision decision = Nodes.Recovery.Decision is { } stored && stored.IsFor(request.Id)
                ? stored
                : Store(_received ?? await Decide(request));
            await Apply(decision);
        }
        catch (Exception e) when (e is RecoveryException or DiskFullException or DiskBusyException)
        {
            if (e.Message != _lastReason)
            {
                RecoveryLog.Waits(self.Log, _lastReason = e.Message);
            }

            _isWorking = false;
            return;
        }
        catch (DiskException e)
        {
            logs.Fatal.Fail("recovery from a lost majority", e);
            throw;
        }

        if (await metadata.Start(null, CancellationToken.None) is { } error)
        {
            ControlLog.MetadataUnreadable(self.Log, error.Message);
        }
    }

    /// <exception cref="RecoveryException">A report is missing, or another survivor decides.</exception>
    private async Task<RecoveryDecision> Decide(RecoveryRequest request)
    {
        if (!ReportsOf(request).TryGetValue(self.Id.Value, out RecoveryReport? own))
        {
            own = await Report(request);
            Receive(self.Id, own);
        }

        foreach (int other in request.Survivors.Where(survivor => survivor != self.Id.Value))
        {
            peers.Send(new NodeId(other), new RecoveryReported(own));
        }

        Dictionary<int, RecoveryReport> reports = ReportsOf(request);
        foreach (int node in request.Survivors)
        {
            if (!reports.TryGetValue(node, out RecoveryReport? report))
            {
                throw new RecoveryException(
                    $"node {node} has not reported. Run `logbroker storage recover` there and start it, or name it in --lost everywhere");
            }

            if (!report.Request.Survivors.Equals(request.Survivors))
            {
                throw new RecoveryException(
                    $"the survivors are {string.Join(',', request.Survivors)} here, and {string.Join(',', report.Request.Survivors)} on "
                    + $"node {node}. Run `logbroker storage recover` again with the same --survivors everywhere");
            }
        }

        if (request.Survivors[0] != self.Id.Value)
        {
            throw new RecoveryException($"node {request.Survivors[0]} has not decided yet");
        }

        return RecoveryPlanner.Decide(reports, Nodes.AddressOf, self.Settings.NewId());
    }

    private async Task<RecoveryReport> Report(RecoveryRequest request)
    {
        var surviving = new SurvivingLogs(self, logs, directory, new Offset(long.MaxValue), decided: []);
        RecoveryReport report = surviving.Report(request, Nodes.CurrentMembers!.FencedAt);
        try
        {
            if (!request.WithoutArchive)
            {
                await new StoreSurvey(store, surviving).AddTo(report);
            }
        }
        catch (IOException e) when (e is ArchiveException or ObjectStoreException)
        {
            throw new RecoveryException(
                $"the archive may have records that no survivor has, and cannot be read: {e.Message}. Repair it. To continue without "
                + "those records, stop the node and run `logbroker storage recover` again with --without-archive");
        }

        return report;
    }

    private Dictionary<int, RecoveryReport> ReportsOf(RecoveryRequest request)
    {
        lock (_lock)
        {
            return _reports.Where(report => request.Survivors.Contains(report.Key)).ToDictionary();
        }
    }

    private RecoveryDecision Store(RecoveryDecision decision)
    {
        _files.Write(decision);
        Nodes.Recovery = Nodes.Recovery with { Decision = decision };
        return decision;
    }

    /// <summary>Replaces the logs of the partitions that continue from the store, and returns the logs as they are then.</summary>
    private async Task<SurvivingLogs> LoadStoredLogs(RecoveryDecision decision)
    {
        // The node whose metadata log continues may have appended to it before a crash, so it reads only up to the old end.
        var whole = new Offset(long.MaxValue);
        Offset limit = decision.Partitions[0].Source == self.Id.Value ? new Offset(decision.Change()) : whole;
        SurvivingLogs Open(Offset end) => new(self, logs, directory, end, decision.Partitions.Select(partition => partition.Partition()));

        // A log that the store replaces may have other batches, so that the store's end is inside one of them.
        SurvivingLogs surviving = Open(decision.Partitions[0].Stored is null ? limit : whole);
        try
        {
            foreach (RecoveryDecision.Types.Partition partition in decision.Partitions.Where(partition => partition.Stored is not null))
            {
                await new StoredLogLoader(self, logs, store, surviving, decision).Replace(partition);
                if (partition.Partition() == MetadataPartition.PartitionId)
                {
                    surviving = Open(limit); // the other partitions may be known only to the new metadata
                }
            }
        }
        catch (IOException e) when (e is ArchiveException or ObjectStoreException)
        {
            throw new RecoveryException($"partitions continue from the archive, which cannot be read: {e.Message}. Repair it");
        }

        return surviving;
    }

    private async Task Apply(RecoveryDecision decision)
    {
        SurvivingLogs surviving = await LoadStoredLogs(decision);
        ClusterMembers members = new RecoveryWriter(self, logs, directory, surviving, decision).Write(Nodes.CurrentMembers!);
        _files.DeleteRequest();
        Nodes.Recovered(members);
        RecoveryLog.Recovered(self.Log, decision.Partitions.Count, decision.Epoch, decision.Partitions.Count(p => p.LostMajority));
    }
}
