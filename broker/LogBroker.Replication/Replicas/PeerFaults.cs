using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>Counts invalid messages from other replicas, and logs them with a rate limit. Used only from the partition's loop.</summary>
internal sealed class PeerFaults(ReplicaContext replica)
{
    private const int ViolationLogIntervalMs = 10_000;

    /// <summary>A replica that cannot append entries refetches them every half second; this is logged once per interval.</summary>
    private const int RefusalLogIntervalMs = 60_000;

    private long _implausibleEpochs;
    private long _violations;
    private long _nextViolationLogMs;
    private (NodeId Leader, ErrorCode Code) _refusal;
    private long _nextRefusalLogMs;
    private long _refusalsUnlogged;

    /// <summary>Total number of times that entries from the leader could not be appended.</summary>
    public long EntriesRefused { get; private set; }

    /// <summary>Called after each message. Reports it if Raft rejected it for an implausibly high epoch or a protocol violation.</summary>
    public void OnMessage(NodeId from)
    {
        RaftCore core = replica.Core;
        if (core.ImplausibleEpochs == _implausibleEpochs && core.Violations == _violations)
        {
            return;
        }

        bool isImplausible = core.ImplausibleEpochs != _implausibleEpochs;
        _implausibleEpochs = core.ImplausibleEpochs;
        _violations = core.Violations;
        replica.Env.Metrics.PeerViolations.Add(1);
        if (replica.Self.MonotonicMs < _nextViolationLogMs)
        {
            return;
        }

        _nextViolationLogMs = replica.Self.MonotonicMs + ViolationLogIntervalMs;
        if (isImplausible)
        {
            ReplicationLog.ImplausibleEpoch(replica.Self.Log, from.Value, replica.Name.ToString());
        }
        else
        {
            ReplicationLog.ProtocolViolation(replica.Self.Log, from.Value, replica.Name.ToString(), _violations);
        }
    }

    /// <summary>Reports that the log rejected entries from the leader.</summary>
    public void OnEntriesRefused(NodeId leader, BrokerError error)
    {
        EntriesRefused++;
        if (_refusal == (leader, error.Code) && replica.Self.MonotonicMs < _nextRefusalLogMs)
        {
            _refusalsUnlogged++;
            return;
        }

        _refusal = (leader, error.Code);
        _nextRefusalLogMs = replica.Self.MonotonicMs + RefusalLogIntervalMs;
        ReplicationLog.EntriesRefused(replica.Self.Log, replica.Name.ToString(), leader.Value, error.Message, _refusalsUnlogged);
        _refusalsUnlogged = 0;
    }
}
