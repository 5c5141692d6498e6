using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Evens out the cluster by itself, on the controller and where <see cref="ClusterSettings.AutoBalance"/> is set: one move at a time, each
/// planned from fresh sizes, and only after a minute without trouble. Ticks come on the thread of ticks; one look runs at a time.
/// </summary>
internal sealed class AutoBalance(ReplicaEnvironment env, IBrokerThreads threads, ClusterView cluster, ClusterSurvey survey, IMoves moves)
{
    private const int LookMs = 5_000;
    private const int CalmMs = 60_000;

    private volatile bool _isLooking;
    private long _lookedMs;
    private long? _calmSinceMs;
    private TopicPartition? _moved;

    /// <summary>True while the last move that was begun here has not ended. That move is no trouble.</summary>
    private bool IsMoving => _moved is { } name && cluster.Hosted.Catalog.Find(name.Topic)?.WishOf(name.Partition) is not null;

    public void Tick()
    {
        if (env.Settings.Cluster is not { AutoBalance: true } || _isLooking || env.RunningMs - _lookedMs < LookMs)
        {
            return;
        }

        _lookedMs = env.RunningMs;
        if (!cluster.IsController)
        {
            _calmSinceMs = null;
        }
        else if (!IsMoving)
        {
            _isLooking = true;
            threads.Start(Look);
        }
    }

    private async Task Look()
    {
        try
        {
            ClusterCondition condition = await survey.Take(CancellationToken.None);
            _calmSinceMs = condition.Trouble is null ? _calmSinceMs ?? env.RunningMs : null;
            if (env.RunningMs - _calmSinceMs >= CalmMs
                && MovePlanner.NextStep(condition.Layout, p => p.Topic != MetadataLog.TopicName) is { } step)
            {
                // A refusal, as by a node of an older version, changes nothing: it is tried again after the next calm minute.
                _moved = step.Partition;
                _calmSinceMs = (await moves.Reassign([step], validateOnly: false, CancellationToken.None)).IsOk ? _calmSinceMs : null;
            }
        }
        finally
        {
            _isLooking = false;
        }
    }
}
