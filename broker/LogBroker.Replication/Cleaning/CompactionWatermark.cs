using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A message of <see cref="CompactionWatermark"/>.</summary>
public abstract record CompactionMessage(PartitionId Partition, long Round) : PeerMessage;

/// <summary>Asks another replica how far it has compacted.</summary>
public sealed record CompactionQuery(PartitionId Partition, long Round) : CompactionMessage(Partition, Round);

/// <summary>The response to a <see cref="CompactionQuery"/>.</summary>
public sealed record CompactionReport(PartitionId Partition, long Round, Offset CleanedUpTo) : CompactionMessage(Partition, Round);

/// <summary>
/// Tracks how far every replica of a partition has compacted. Tombstones and transaction markers after that offset are kept (T22): a
/// replica that has the older records but never sees them would keep a deleted key, or an open transaction, forever. So a dead replica
/// blocks their removal until it is replaced. The watermark is the least offset of two consecutive rounds of queries. One round is not
/// enough: after its report, a replica may lose its disk and copy the log from one that has not compacted yet. Used only from the
/// partition's loop. Rules: docs/internals/transactions.md.
/// </summary>
public sealed class CompactionWatermark(PartitionReplica replica) : IReplicaHook
{
    private readonly Dictionary<NodeId, Offset> _reports = [];
    private long _round;
    private Offset _previousRoundMin = Offset.Zero;
    private Offset _watermark = Offset.Zero;

    public Offset? Applied => OtherReplicas.Any() ? _watermark : null;

    private IEnumerable<NodeId> OtherReplicas => replica.Voters
        .Union(replica.Topic.NodesOf(replica.Index))
        .Union(replica.Topic.Assignments.GetValueOrDefault(replica.Index)?.Pending.SelectMany(target => target.Nodes) ?? [])
        .Where(node => node != replica.Self.Id);

    public void Maintain()
    {
        if (replica.Topic.Config.IsCompacted && _watermark < replica.Log.CleanedUpto)
        {
            EndRoundIfComplete(); // it may have waited for a replica that was removed since
            Query();
        }
    }

    /// <summary>Handles a query or a report. Any thread.</summary>
    public static void Receive(PartitionReplica? replica, NodeId from, CompactionMessage message)
    {
        if (message is CompactionQuery query)
        {
            replica?.Context.Env.Peers.Send(from, new CompactionReport(replica.Id, query.Round, replica.Log.CleanedUpto));
        }
        else if (message is CompactionReport report)
        {
            replica?.Post(() => replica.Hooks.Find<CompactionWatermark>()!.OnReport(from, report));
        }
    }

    private void Query()
    {
        if (_round == 0)
        {
            _round = (replica.Self.Settings.NewRandomNumber() >>> 2) + 1;
        }

        foreach (NodeId node in OtherReplicas.Except(_reports.Keys))
        {
            replica.Context.Env.Peers.Send(node, new CompactionQuery(replica.Id, _round));
        }
    }

    private void OnReport(NodeId from, CompactionReport report)
    {
        if (report.Round != _round)
        {
            return;
        }

        _reports[from] = report.CleanedUpTo;
        EndRoundIfComplete();
    }

    private void EndRoundIfComplete()
    {
        if (_reports.Count > 0 && OtherReplicas.All(_reports.ContainsKey))
        {
            Offset least = Offset.Min(replica.Log.CleanedUpto, _reports.Values.Min());
            _watermark = Offset.Max(_watermark, Offset.Min(least, _previousRoundMin));
            _previousRoundMin = least;
            _round = 0;
            _reports.Clear();
        }
    }
}
