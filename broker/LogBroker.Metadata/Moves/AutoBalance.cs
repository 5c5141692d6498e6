using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Rebalances automatically on the controller if <see cref="ClusterSettings.AutoBalance"/> is set: one move at a time, each planned from
/// fresh sizes, and only after the cluster has been stable for a minute. Driven by the tick thread; one check runs at a time.
/// </summary>
public sealed class AutoBalance(LocalNode self, IBrokerThreads threads, ClusterView cluster, ClusterSurvey survey, IMoves moves)
{
    private const int CheckMs = 5_000;
    private const int StableMsMin = 60_000;

    private volatile bool _isChecking;
    private long _checkedMs;
    private long? _stableSinceMs;
    private TopicPartition? _lastMoved;

    /// <summary>True while the last move started here is running. That move does not count as instability.</summary>
    private bool IsMoving => _lastMoved is { } name && cluster.Hosted.Catalog.Find(name.Topic)?.TargetOf(name.Partition) is not null;

    public void Tick()
    {
        if (self.Settings.Cluster is not { AutoBalance: true } || _isChecking || self.MonotonicMs - _checkedMs < CheckMs)
        {
            return;
        }

        _checkedMs = self.MonotonicMs;
        if (!cluster.IsController)
        {
            _stableSinceMs = null;
        }
        else if (!IsMoving)
        {
            _isChecking = true;
            threads.Start(Check);
        }
    }

    private async Task Check()
    {
        try
        {
            ClusterCondition condition = await survey.Collect(CancellationToken.None);
            _stableSinceMs = condition.Problem is null ? _stableSinceMs ?? self.MonotonicMs : null;
            if (self.MonotonicMs - _stableSinceMs >= StableMsMin
                && MovePlanner.NextStep(condition.Layout, p => p.Topic != MetadataPartition.TopicName) is { } step)
            {
                // A rejection changes nothing; retry after the next stable minute.
                _lastMoved = step.Partition;
                if (!(await moves.Reassign([step], validateOnly: false, CancellationToken.None)).IsOk)
                {
                    _stableSinceMs = null;
                }
            }
        }
        finally
        {
            _isChecking = false;
        }
    }
}
