using System.Diagnostics.Metrics;

namespace LogBroker.Coordinators;

/// <summary>The counters of a node's transaction coordinators. Thread-safe.</summary>
internal sealed class TransactionMetrics(Meter meter)
{
    private readonly Counter<long> _ended = meter.CreateCounter<long>(
        "logbroker_transactions_ended_total", null, "Transactions ended, by outcome: committed, aborted, timed_out, fenced or operator.");

    public Counter<long> LateRequests { get; } = meter.CreateCounter<long>(
        "logbroker_transaction_late_requests_total", null,
        "Connections closed because a transaction's request on them may have been late.");

    public void OnEnded(EndedTransaction ended) => _ended.Add(1, new KeyValuePair<string, object?>("outcome", ended.By switch
    {
        EndedBy.Producer => ended.Marker.Commits ? "committed" : "aborted",
        EndedBy.Timeout => "timed_out",
        EndedBy.NewProducer => "fenced",
        _ => "operator",
    }));
}
