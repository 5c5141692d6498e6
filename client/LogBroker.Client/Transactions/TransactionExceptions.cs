using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A transaction did not commit, and never will. Its consumer delivers the records again, and the producer can begin the next one.
/// <see cref="LogBrokerException.IsRetriable"/> is false if the same records would fail again, for example because one is too large.
/// </summary>
public sealed class TransactionAbortedException : LogBrokerException
{
    /// <summary>Creates an exception with the reason of its cause.</summary>
    public TransactionAbortedException(LogBrokerException cause)
        : base(cause?.Reason ?? throw new ArgumentNullException(nameof(cause)), $"the transaction was aborted: {cause.Message}", cause)
    {
        IsRetriable = cause.IsRetriable || cause.Reason is ErrorCode.OutcomeUnknown or ErrorCode.ProducerFenced or ErrorCode.NotAssigned
            or ErrorCode.InvalidTransactionState or ErrorCode.UnknownProducer or ErrorCode.OutOfOrderSequence;
    }
}

/// <summary>
/// A newer producer has taken the transactional id, an operator has aborted the transaction, or the id has expired. The open transaction is
/// aborted, and this producer cannot be used any more.
/// </summary>
public sealed class ProducerFencedException : LogBrokerException
{
    /// <summary>Creates an exception.</summary>
    public ProducerFencedException(string message, Exception? innerException = null)
        : base(ErrorCode.ProducerFenced, message, innerException)
    {
    }
}
