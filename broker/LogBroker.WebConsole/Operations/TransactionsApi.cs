using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The console's <c>transaction list</c>, <c>describe</c> and <c>abort</c>.</summary>
internal static class TransactionsApi
{
    public static async Task<object> ListAsync(ApiCall call) =>
        (await call.Session.FastClient.Transactions.ListAsync(onlyOpen: false, call.Cancellation)).Select(t => Shown(call, t));

    public static async Task<object> DescribeAsync(ApiCall call) =>
        Shown(call, await call.Client.Transactions.DescribeAsync(call.Required("id"), call.Cancellation));

    /// <summary>Aborts the transaction that the user saw, unless it has already ended. Returns its state from before.</summary>
    public static async Task<object> AbortAsync(ApiCall call)
    {
        TransactionDescription now = await call.Client.Transactions.DescribeAsync(call.Required("id"), call.Cancellation);
        return now.State == TransactionState.Ongoing && now.Started?.ToUnixTimeMilliseconds() == call.Number("started")
            ? Shown(call, await call.Client.Transactions.AbortAsync(now.TransactionalId, call.Cancellation))
            : throw new ArgumentException($"this transaction of {ShownValue.Of(now.TransactionalId)} has ended; nothing was changed");
    }

    private static object Shown(ApiCall call, TransactionDescription transaction) => new
    {
        Id = transaction.TransactionalId,
        transaction.State,
        ProducerId = transaction.ProducerId.ToString(CultureInfo.InvariantCulture), // it is too large for JavaScript's numbers
        transaction.ProducerEpoch,
        transaction.Timeout,
        Started = transaction.Started?.ToUnixTimeMilliseconds(),
        Age = TransactionAge.Of(transaction, call.Time),
        transaction.Partitions,
    };
}
