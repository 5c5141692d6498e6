namespace LogBroker.Client;

/// <summary>
/// The read options of a table. By default the leader responds with all that was committed when the read arrived. An open transaction
/// hides the later writes of other producers.
/// </summary>
public sealed record TableReadOptions
{
    /// <summary>
    /// If true, the result reflects every write that was acknowledged before the call: the leader confirms its leadership with a majority
    /// and waits for open transactions. Cannot be combined with <see cref="AllowFollowers"/>. Default false.
    /// </summary>
    public bool Linearizable { get; init; }

    /// <summary>Allows reads from followers, preferably in the client's rack. They may lack the newest writes. Default false.</summary>
    public bool AllowFollowers { get; init; }

    /// <summary>
    /// The partitioner of the table's writers: a key is looked up in its partition only, and a table that is opened with it writes with it.
    /// Default null: a key that is not found is also looked up where the other <see cref="StockPartitioners"/> put it.
    /// </summary>
    public IPartitioner? Partitioner { get; init; }

    /// <summary>Checks that the options do not contradict each other.</summary>
    /// <exception cref="ArgumentException">Two options conflict.</exception>
    public void Validate()
    {
        if (Linearizable && AllowFollowers)
        {
            throw new ArgumentException(
                $"{nameof(Linearizable)} and {nameof(AllowFollowers)} contradict each other: only the leader serves linearizable reads",
                nameof(AllowFollowers));
        }
    }
}

/// <summary>The freshness of a table read.</summary>
/// <param name="Partition">The partition that was read.</param>
/// <param name="AppliedOffset">The materialized table contains every record before this offset.</param>
/// <param name="HighWatermark">The end of the partition, as the responding replica knows it.</param>
/// <param name="Behind">
/// The time since the table was last known to contain all committed records; zero if it does now. In a cluster, the leader counts from the
/// last heartbeat that a majority acknowledged, and reports zero while that is at most 250 ms old.
/// </param>
public readonly record struct TableFreshness(int Partition, long AppliedOffset, long HighWatermark, TimeSpan Behind);

/// <summary>The newest record of a key.</summary>
/// <param name="Key">The key.</param>
/// <param name="HasValue">False when the table has no such key.</param>
/// <param name="Value">The value; the default of the type when there is none.</param>
/// <param name="Partition">The partition that the key belongs to.</param>
/// <param name="Offset">The record's offset, which is also the version of the key; -1 when there is none.</param>
/// <param name="Timestamp">The record's timestamp; null when there is none.</param>
/// <param name="Freshness">How fresh the result is.</param>
public readonly record struct TableEntry<TKey, TValue>(
    TKey Key, bool HasValue, TValue? Value, int Partition, long Offset, DateTimeOffset? Timestamp, TableFreshness Freshness);
