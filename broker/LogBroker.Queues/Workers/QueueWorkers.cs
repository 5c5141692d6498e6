using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>The open sessions of workers on this node. Nothing of a session is stored. Thread-safe.</summary>
public sealed class QueueWorkers(LocalNode self, ClusterView cluster)
{
    private const int IdCharsMax = 255;

    private readonly Dictionary<string, Dictionary<Holder, QueueWorker>> _byQueue = [];

    /// <summary>Implements <see cref="IQueues.OpenWorker"/>.</summary>
    internal Result<IQueueWorker> Open(WorkerIdentity identity)
    {
        if (identity.Id.Length is 0 or > IdCharsMax)
        {
            return new BrokerError(
                ErrorCode.InvalidArgument, $"worker id {ShownValue.Of(identity.Id)} must have 1 to {IdCharsMax} characters");
        }

        var worker = new QueueWorker(self, cluster, identity, Remove);
        if (identity.Protocol == WorkerProtocol.Unary)
        {
            return worker;
        }

        QueueWorker? replaced;
        lock (_byQueue)
        {
            _byQueue.TryAdd(identity.Queue, []);
            replaced = _byQueue[identity.Queue].GetValueOrDefault(worker.Holder);
            if (replaced?.Identity.Sequence > identity.Sequence)
            {
                return QueueErrors.Replaced(identity);
            }

            _byQueue[identity.Queue][worker.Holder] = worker;
        }

        replaced?.End(releasesRecords: false);
        return worker;
    }

    internal QueueWorker[] Of(string queue)
    {
        lock (_byQueue)
        {
            return [.. _byQueue.GetValueOrDefault(queue)?.Values.AsEnumerable() ?? []];
        }
    }

    private void Remove(QueueWorker worker)
    {
        lock (_byQueue)
        {
            if (_byQueue.TryGetValue(worker.Identity.Queue, out Dictionary<Holder, QueueWorker>? workers)
                && workers.GetValueOrDefault(worker.Holder) == worker && workers.Remove(worker.Holder) && workers.Count == 0)
            {
                _byQueue.Remove(worker.Identity.Queue);
            }
        }
    }
}
