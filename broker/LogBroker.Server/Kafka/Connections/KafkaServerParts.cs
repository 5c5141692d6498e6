using LogBroker.Rpc.Server;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server;

/// <summary>What the connections of a <see cref="KafkaServer"/> share. Thread-safe.</summary>
internal sealed class KafkaServerParts(
    KafkaServerOptions options, IReadOnlyList<IKafkaHandler> handlers, KafkaMetrics metrics, ILogger log)
{
    private readonly PeriodicLine _refusals = new(TimeSpan.FromSeconds(10), options.Time);

    /// <summary>The limits.</summary>
    public KafkaServerOptions Options => options;

    /// <summary>Who answers what.</summary>
    public KafkaHandlerTable Handlers { get; } = new(handlers);

    /// <summary>The connections and the memory that are in use.</summary>
    public KafkaCapacity Capacity { get; } = options.Capacity ?? new(options.RequestsBytesMax);

    /// <summary>The room for requests.</summary>
    public FrameBudget Budget => Capacity.Budget;

    /// <summary>What is counted.</summary>
    public KafkaMetrics Metrics => metrics;

    /// <summary>Where faults are said.</summary>
    public ILogger Log => log;

    /// <summary>Says why a client was turned away.</summary>
    public void SayRefused(string client, string reason)
    {
        if (_refusals.TryTake(out long suppressed))
        {
            KafkaLog.Refused(log, client, reason, suppressed, _refusals.Seconds);
        }
    }
}
