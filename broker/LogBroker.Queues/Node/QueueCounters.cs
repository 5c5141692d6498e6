using System.Diagnostics.Metrics;

namespace LogBroker.Queues;

/// <summary>The counters of the queues whose partitions this node leads. Thread-safe.</summary>
internal sealed class QueueCounters(Meter meter)
{
    public Counter<long> Deliveries { get; } =
        meter.CreateCounter<long>("logbroker_queue_deliveries_total", null, "Records delivered to workers, retries included, by queue.");

    public Counter<long> Failures { get; } = meter.CreateCounter<long>(
        "logbroker_queue_failures_total", null, "Attempts that were released or rejected, or whose lock or session ended, by queue.");

    public Counter<long> Finished { get; } = meter.CreateCounter<long>(
        "logbroker_queue_finished_total", null, "Records finished, by queue and outcome: accepted, dead, cancelled, expired or filtered.");

    public Counter<long> InvalidSchedules { get; } = meter.CreateCounter<long>(
        "logbroker_queue_invalid_schedules_total", null, "Records with an unreadable deliver-at header, which become dead letters, by queue.");
}
