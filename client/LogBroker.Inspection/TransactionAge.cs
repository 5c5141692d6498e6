using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>The age of an open transaction.</summary>
internal static class TransactionAge
{
    /// <summary>Null if the id has no transaction that is open or still ending.</summary>
    public static TimeSpan? Of(TransactionDescription transaction, TimeProvider time) =>
        transaction.State is TransactionState.Ongoing or TransactionState.PrepareCommit or TransactionState.PrepareAbort
        && transaction.Started is { } started
            ? TimeSpan.FromMilliseconds(Math.Max(0, (time.GetUtcNow() - started).TotalMilliseconds))
            : null;
}
