namespace LogBroker.Client;

/// <summary>The acknowledgement of one record: its partition and offset, and how durable it was at that point.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The record's offset; -1 with <see cref="Acks.None"/>, or when the broker no longer knows it.</param>
/// <param name="Timestamp">The record's time: the producer's, or the broker's on topics with LogAppendTime.</param>
/// <param name="LeaderEpoch">The leader epoch in which it was written.</param>
/// <param name="Durability">How durable it was when it was acknowledged.</param>
/// <param name="IsDuplicate">True when a retry found it already written; offset and time are those of the first write.</param>
public readonly record struct ProduceReceipt(
    string Topic,
    int Partition,
    long Offset,
    DateTimeOffset Timestamp,
    int LeaderEpoch,
    Durability Durability,
    bool IsDuplicate);

/// <summary>How durable a batch was when it was acknowledged. The numbers are those on the wire.</summary>
public enum Durability
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>Accepted, not yet appended.</summary>
    None = 1,

    /// <summary>In the leader's page cache.</summary>
    LeaderMemory = 2,

    /// <summary>Fsynced by the leader.</summary>
    LeaderFsync = 3,

    /// <summary>In the page cache of a majority.</summary>
    QuorumMemory = 4,

    /// <summary>Fsynced by a majority.</summary>
    QuorumFsync = 5,
}

/// <summary>
/// Called when a record is acknowledged or has failed. The receipt is valid only if <paramref name="error"/> is null. It runs on the
/// producer's threads, in order within a partition, and must return quickly and not throw.
/// </summary>
/// <param name="state">The state object that was passed with the record.</param>
/// <param name="receipt">The acknowledgement.</param>
/// <param name="error">The failure, or null.</param>
public delegate void DeliveryCallback(object? state, in ProduceReceipt receipt, LogBrokerException? error);
