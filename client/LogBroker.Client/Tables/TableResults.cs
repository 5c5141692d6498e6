namespace LogBroker.Client;

/// <summary>How a table is read. By default the leader answers, from a view that may be a moment behind.</summary>
public sealed record TableReadOptions
{
    /// <summary>
    /// True: the answer has everything that was acknowledged before the call. The leader proves that it leads, and its view catches up. Not
    /// together with <see cref="AllowFollowers"/>. Default false.
    /// </summary>
    public bool Linearizable { get; init; }

    /// <summary>True: a replica that does not lead may answer, one of the client's rack if possible. Default false.</summary>
    public bool AllowFollowers { get; init; }

    /// <summary>
    /// The partitioner of the table's writers: a key is looked up in its partition only, and a table that is opened with it writes with it.
    /// Default null: a key that is not found is also looked up where the other <see cref="StockPartitioners"/> put it.
    /// </summary>
    public IPartitioner? Partitioner { get; init; }

    /// <summary>Checks that the options do not contradict each other.</summary>
    /// <exception cref="ArgumentException">They do.</exception>
    public void Validate()
    {
        if (Linearizable && AllowFollowers)
        {
            throw new ArgumentException(
                $"{nameof(Linearizable)} and {nameof(AllowFollowers)} contradict each other: only a leader can prove that it has all",
                nameof(AllowFollowers));
        }
    }
}

/// <summary>How fresh an answer of a table is.</summary>
/// <param name="Partition">The partition that answered.</param>
/// <param name="AppliedOffset">The view has everything before this offset.</param>
/// <param name="HighWatermark">The end of the partition, as the replica that answered knows it.</param>
/// <param name="Behind">
/// How long ago the view was last known to have everything that was committed; zero when it has. The leader of a cluster counts from the
/// last heartbeat that a majority answered, and says zero while that is not older than a quarter of a second.
/// </param>
public readonly record struct TableFreshness(int Partition, long AppliedOffset, long HighWatermark, TimeSpan Behind);

/// <summary>The newest record of a key.</summary>
/// <param name="Key">The key.</param>
/// <param name="HasValue">False when the table has no such key.</param>
/// <param name="Value">The value; the default of the type when there is none.</param>
/// <param name="Partition">The partition that the key belongs to.</param>
/// <param name="Offset">Of the record, which is also the version of the key; -1 when there is none.</param>
/// <param name="Timestamp">Of the record; null when there is none.</param>
/// <param name="Freshness">How fresh the answer is.</param>
public readonly record struct TableEntry<TKey, TValue>(
    TKey Key, bool HasValue, TValue? Value, int Partition, long Offset, DateTimeOffset? Timestamp, TableFreshness Freshness);
