namespace LogBroker.Client;

/// <summary>The settings of a <see cref="TransactionalProducer"/>.</summary>
public sealed record TransactionOptions
{
    /// <summary>
    /// Names the producer across restarts: 1 to 32,767 bytes. A new producer with the same id fences the old one and aborts its open
    /// transaction, so each running instance needs its own.
    /// </summary>
    public required string TransactionalId { get; init; }

    /// <summary>
    /// The broker aborts a transaction that stays open for longer. Until then, a crashed producer holds up the readers of its partitions.
    /// Default 1 minute; at most the broker's <c>Transactions:MaxTimeout</c> (15 minutes by default).
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Batching, compression and partitioning. Idempotence must be on, and acks must be quorum, as they are by default.</summary>
    public ProducerOptions Producer { get; init; } = new();

    internal void Validate()
    {
        Check.Text(TransactionalId, 1, short.MaxValue, nameof(TransactionalId));
        Check.Range(Timeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(int.MaxValue), nameof(Timeout));
        ArgumentNullException.ThrowIfNull(Producer);
        Producer.Validate();
        if (Producer is not { EnableIdempotence: true, Acks: Acks.Quorum })
        {
            throw new ArgumentException(
                $"Producer has EnableIdempotence {Producer.EnableIdempotence} and Acks {Producer.Acks}; transactions need true and Quorum",
                nameof(Producer));
        }
    }
}
