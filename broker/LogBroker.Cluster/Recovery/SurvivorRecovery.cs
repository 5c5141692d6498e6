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
    PartitionOpener opener, MetadataFollower metadata)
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
            Apply(Nodes.Recovery.Decision is { } stored && stored.IsFor(request.Id) ? stored : Store(_received ?? Decide(request)));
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
    private RecoveryDecision Decide(RecoveryRequest request)
    {
        if (!ReportsOf(request).TryGetValue(self.Id.Value, out RecoveryReport? own))
        {
            own = new SurvivingLogs(self, logs, directory, opener, new Offset(long.MaxValue))
                .Report(request, Nodes.CurrentMembers!.FencedAt);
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

        return request.Survivors[0] == self.Id.Value
            ? RecoveryPlanner.Decide(reports, Nodes.AddressOf, self.Settings.NewId())
            : throw new RecoveryException($"node {request.Survivors[0]} has not decided yet");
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

    private void Apply(RecoveryDecision decision)
    {
        // The node whose metadata log continues may have appended to it before a crash, so it reads only up to the old end.
        var limit = new Offset(decision.Partitions[0].Source == self.Id.Value ? decision.Change() : long.MaxValue);
        var surviving = new SurvivingLogs(self, logs, directory, opener, limit);
        ClusterMembers members = new RecoveryWriter(self, logs, directory, surviving, decision).Write(Nodes.CurrentMembers!);
        _files.DeleteRequest();
        Nodes.Recovered(members);
        RecoveryLog.Recovered(self.Log, decision.Partitions.Count, decision.Epoch, decision.Partitions.Count(p => p.LostMajority));
    }
}
