using LogBroker.Rpc.Server;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Kafka;

/// <summary>State shared by the connections of a <see cref="KafkaServer"/>. Thread-safe.</summary>
internal sealed class KafkaServerState(
    KafkaServerOptions options, IReadOnlyList<IKafkaHandler> handlers, KafkaMetrics metrics, ILogger log)
{
    private readonly LogRateLimiter _refusals = new(TimeSpan.FromSeconds(10), options.Time);

    /// <summary>The limits.</summary>
    public KafkaServerOptions Options => options;

    /// <summary>The handler of each API.</summary>
    public KafkaHandlerTable Handlers { get; } = new(handlers);

    /// <summary>The connections and the memory that are in use.</summary>
    public KafkaCapacity Capacity { get; } = options.Capacity ?? new(options.RequestsBytesMax);

    /// <summary>The memory budget for requests.</summary>
    public FrameBudget Budget => Capacity.Budget;

    /// <summary>The metrics.</summary>
    public KafkaMetrics Metrics => metrics;

    /// <summary>The logger.</summary>
    public ILogger Log => log;

    /// <summary>Logs why a connection was closed, with rate limiting.</summary>
    public void LogRefused(string client, string reason)
    {
        if (_refusals.TryAcquire(out long suppressed))
        {
            KafkaLog.Refused(log, client, reason, suppressed, _refusals.PeriodSeconds);
        }
    }
}
