namespace LogBroker.Client;

/// <summary>Creates transactional producers.</summary>
public sealed partial class LogBrokerClient
{
    /// <summary>Lists, describes and aborts transactions.</summary>
    public TransactionsAdmin Transactions => new(_calls);

    /// <summary>Creates a producer of transactions. See <see cref="TransactionOptions.TransactionalId"/> for the id.</summary>
    /// <exception cref="ArgumentException">The id is empty or too long.</exception>
    public TransactionalProducer CreateTransactionalProducer(string transactionalId) =>
        CreateTransactionalProducer(new TransactionOptions { TransactionalId = transactionalId });

    /// <summary>Creates a producer of transactions with these options.</summary>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public TransactionalProducer CreateTransactionalProducer(TransactionOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new TransactionalProducer(this, options);
    }
}
