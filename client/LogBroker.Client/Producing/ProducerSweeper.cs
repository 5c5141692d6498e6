namespace LogBroker.Client;

/// <summary>
/// Periodically checks all partitions for lingering batches, due retries, expired batches and unresponsive servers. Its timer stops while
/// there is nothing to send. Thread-safe.
/// </summary>
internal sealed class ProducerSweeper : IAsyncDisposable
{
    private readonly ProducerCore _core;
    private readonly TimeSpan _period;
    private readonly ITimer _timer;
    private int _isArmed;
    private int _isSweeping;

    public ProducerSweeper(ProducerCore core)
    {
        _core = core;

        // With a linger of zero, only retries depend on the timer.
        TimeSpan shortestWait = core.Options.Linger > TimeSpan.Zero ? core.Options.Linger : core.Calls.Options.RetryBackoff / 2;
        _period = TimeSpan.FromMilliseconds(Math.Clamp(shortestWait.TotalMilliseconds / 2, 1, 20));
        using AsyncFlowControl detached = ExecutionContext.SuppressFlow(); // from the trace of the producer's creator
        _timer = core.Clock.CreateTimer(
            static sweeper => ((ProducerSweeper)sweeper!).Sweep(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Starts the timer, which runs until all batches have completed.</summary>
    public void Arm()
    {
        if (Volatile.Read(ref _isArmed) == 0 && Interlocked.Exchange(ref _isArmed, 1) == 0)
        {
            _timer.Change(_period, _period);
        }
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void Sweep()
    {
        if (Interlocked.Exchange(ref _isSweeping, 1) != 0)
        {
            return;
        }

        bool hasWork = false;
        foreach (TopicQueue topic in _core.Topics)
        {
            hasWork |= Sweep(topic);
        }

        if (!hasWork)
        {
            Disarm();
        }

        Volatile.Write(ref _isSweeping, 0);
    }

    private bool Sweep(TopicQueue topic)
    {
        bool hasWork = false;
        bool leaderMayBeStale = false;
        foreach (PartitionQueue partition in topic.Partitions)
        {
            PartitionHealth health = partition.Sweep();
            hasWork |= health.HasWork;
            leaderMayBeStale |= health.LeaderMayBeStale;
            if (health.Unresponsive is { } unresponsive)
            {
                _core.Calls.Servers.Suspect(unresponsive.Server);
            }

            if (health.Stuck is { } stuck)
            {
                stuck.AbortStream(new ServerUnreachableException($"{stuck.Server} does not respond") { Endpoint = stuck.Server });
            }
        }

        if (leaderMayBeStale)
        {
            _core.Routes.RefreshLeaders(topic);
        }
        else
        {
            topic.ResetRefreshBackoff();
        }

        return hasWork;
    }

    /// <summary>Stops the timer; a batch that was opened at the same moment starts it again.</summary>
    private void Disarm()
    {
        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Volatile.Write(ref _isArmed, 0);
        Interlocked.MemoryBarrier();
        if (_core.Topics.Any(static t => t.Partitions.Any(static p => p.HasWork)))
        {
            Arm();
        }
    }
}
