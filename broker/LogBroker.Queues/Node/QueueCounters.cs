using System.Diagnostics.Metrics;

namespace LogBroker.Queues;

/// <summary>The counters of the queues whose partitions this node leads. Thread-safe.</summary>
public sealed class QueueCounters(Meter meter)
{
    internal Counter<long> Deliveries { get; } =
        meter.CreateCounter<long>("logbroker_queue_deliveries_total", null, "Records delivered to workers, retries included, by queue.");

    internal Counter<long> Failures { get; } = meter.CreateCounter<long>(
        "logbroker_queue_failures_total", null, "Attempts that were released or rejected, or whose lock or session ended, by queue.");

    internal Counter<long> Finished { get; } = meter.CreateCounter<long>(
        "logbroker_queue_finished_total", null, "Records finished, by queue and outcome: accepted, dead, cancelled, expired or filtered.");

    internal Counter<long> InvalidSchedules { get; } = meter.CreateCounter<long>(
        "logbroker_queue_invalid_schedules_total", null, "Records with an unreadable deliver-at header, which become dead letters, by queue.");
}
