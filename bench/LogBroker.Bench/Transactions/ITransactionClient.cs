namespace LogBroker.Bench.Transactions;

/// <summary>A client that writes to one partition, and reads its committed records.</summary>
internal interface ITransactionClient : IAsyncDisposable
{
    /// <summary>Writes records and waits until they are committed, or without a transaction until they are acknowledged.</summary>
    Task WriteAsync(int records, byte[] value, bool inTransaction);

    /// <summary>Calls back for each record from the start, until it is cancelled.</summary>
    Task ReadAsync(Action onRecord, bool onlyCommitted, CancellationToken cancellation);
}
