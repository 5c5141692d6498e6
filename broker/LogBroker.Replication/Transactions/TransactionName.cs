namespace LogBroker.Replication;

/// <summary>
/// Identifies one transaction of a producer id, so that a late message cannot affect a later one. Kafka's old protocol has many
/// transactions in one epoch, so they are numbered. Numbers wrap like sequences.
/// </summary>
public readonly record struct TransactionName(short Epoch, int Number)
{
    /// <summary>The first transaction of the next epoch.</summary>
    public TransactionName NextEpoch => new((short)Math.Min(Epoch + 1, short.MaxValue), 0);

    /// <summary>The next transaction of this epoch.</summary>
    public TransactionName NextNumber => new(Epoch, (int)((Number + 1L) & int.MaxValue));

    /// <summary>True if this transaction is older.</summary>
    public bool IsBefore(TransactionName other) =>
        Epoch != other.Epoch ? Epoch < other.Epoch : ((other.Number - Number) & int.MaxValue) is > 0 and < 1 << 30;

    /// <summary>The generated method would print <see cref="NextEpoch"/>, and so never end.</summary>
    public override string ToString() => $"epoch {Epoch}, number {Number}";
}
