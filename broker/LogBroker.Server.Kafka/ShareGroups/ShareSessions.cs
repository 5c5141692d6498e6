using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>The share sessions of a node, for all its listeners. As in Kafka, a session needs no membership. Thread-safe.</summary>
internal sealed class ShareSessions
{
    /// <summary>The same limit as Kafka's default.</summary>
    public const int SessionsMax = 2_000;

    private const int PartitionsMax = 1_000_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<ShareSessionKey, ShareSession> _sessions = [];
    private int _partitions;

    /// <summary>Opens a session, which ends with the caller's connection. It keeps the locks of the session that it replaces.</summary>
    public ShareSession? Open(IQueues queues, ShareSessionKey key, KafkaCall call, out AdminError error)
    {
        lock (_lock)
        {
            ShareSession? replaced = _sessions.GetValueOrDefault(key);
            Result<IQueueWorker> worker = replaced is null && _sessions.Count >= SessionsMax
                ? new BrokerError(ErrorCode.LimitExceeded, $"the node has {SessionsMax} share sessions, which is the limit")
                : queues.OpenWorker(new WorkerIdentity(
                    key.Group, key.Member, WorkerProtocol.Kafka, call.Header.ClientId ?? "", call.Caller.Connection.Host.ToString()));
            if (!worker.IsOk)
            {
                bool isInvalid = worker.Error.Code is ErrorCode.InvalidArgument or ErrorCode.InvalidGroupId;
                error = AdminErrors.Create(
                    isInvalid ? KafkaError.InvalidRequest : KafkaError.ShareSessionLimitReached, worker.Error.Message);
                return null;
            }

            if (replaced is not null)
            {
                Remove(replaced);
            }

            ShareSession session = _sessions[key] = new ShareSession(key, call.Caller.Identity.User, worker.Value);
            session.OnDisconnect = call.Aborted.Register(() => Close(session));
            error = AdminError.None;
            return session;
        }
    }

    /// <summary>Finds the session of a request, and advances its epoch. A request with a wrong epoch changes nothing.</summary>
    public ShareSession? Advance(ShareSessionKey key, int epoch, Caller caller, out AdminError error)
    {
        lock (_lock)
        {
            if (!_sessions.TryGetValue(key, out ShareSession? session) || session.User != caller.Identity.User || session.Worker.IsClosed)
            {
                error = AdminErrors.Create(KafkaError.ShareSessionNotFound, "the member has no share session here; fetch with epoch 0");
                return null;
            }

            if (epoch != session.NextEpoch && epoch != ShareSession.CloseEpoch)
            {
                error = AdminErrors.Create(
                    KafkaError.InvalidShareSessionEpoch, $"ShareSessionEpoch is {epoch}, but {session.NextEpoch} is next");
                return null;
            }

            session.NextEpoch = (session.NextEpoch % int.MaxValue) + 1;
            error = AdminError.None;
            return session;
        }
    }

    /// <summary>Replaces the partitions of a session, unless the node's sessions would have too many.</summary>
    public AdminError SetPartitions(ShareSession session, HashSet<PartitionId> partitions)
    {
        lock (_lock)
        {
            int total = _partitions + partitions.Count - session.Partitions.Count;
            if (partitions.Count > Limits.PartitionsPerNodeMax || total > PartitionsMax)
            {
                return AdminErrors.Create(
                    KafkaError.ShareSessionLimitReached,
                    $"the session would have {partitions.Count} partitions; "
                    + $"the limits are {Limits.PartitionsPerNodeMax} for a session and {PartitionsMax} for the node");
            }

            if (IsCurrent(session))
            {
                _partitions = total;
                session.Partitions = partitions;
            }

            return AdminError.None;
        }
    }

    /// <summary>Ends a session and releases its records, unless it was replaced.</summary>
    public void Close(ShareSession session)
    {
        lock (_lock)
        {
            if (!IsCurrent(session))
            {
                return;
            }

            Remove(session);
        }

        session.Worker.Close();
    }

    private bool IsCurrent(ShareSession session) => _sessions.GetValueOrDefault(session.Key) == session;

    private void Remove(ShareSession session)
    {
        _sessions.Remove(session.Key);
        _partitions -= session.Partitions.Count;
        session.OnDisconnect.Unregister();
    }
}
