using LogBroker.Bench.Features;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Transactions;

/// <summary>Transactions in a closed loop: <see cref="TransactionsLoad"/>, or Transactions.java.</summary>
internal sealed class TransactionsWorkload : IFeatureWorkload
{
    public async Task<ClientResult> RunAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        int records = run.Scenario.RecordsInFlight;
        ClientResult result = run.IsJava
            ? await run.JavaAsync("transactions", [FormattableString.Invariant($"perTransaction={records}")], cancellationToken)
            : await run.SdkAsync(cancellationToken);
        return result with
        {
            Measurements =
            [
                new Measurement("committed", result.Produced!.RecordsPerSecond / records, "transactions/s", true),
                new Measurement("from begin to commit, p50", result.Ack!.P50 / 1_000, "ms", false),
                new Measurement("from begin to commit, p99", result.Ack.P99 / 1_000, "ms", false),
            ],
            Remark = "latencies count from the begin of a transaction: to its commit, and to a reader of committed records",
        };
    }
}
