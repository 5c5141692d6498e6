namespace LogBroker.Protocol;

/// <summary>The number of a broker in its cluster: 1 to 2^31 - 1. <see cref="None"/> (0) means no node.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct NodeId(int Value)
{
    /// <summary>No node: a partition without a leader, for example.</summary>
    public static NodeId None => default;

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>Identifies a data directory; a wiped or restored directory gets a new id. Stored in <c>meta.json</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct DirectoryId(Guid Value)
{
    /// <inheritdoc/>
    public override string ToString() => Value.ToString("N");
}

/// <summary>Identifies a cluster; assigned at bootstrap and never changed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ClusterId(Guid Value)
{
    /// <inheritdoc/>
    public override string ToString() => Value.ToString("N");
}

/// <summary>Identifies a topic permanently: a topic deleted and created again under the same name gets a new id.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TopicId(Guid Value)
{
    /// <summary>32 lower-case hex digits.</summary>
    public override string ToString() => Value.ToString("N");

    /// <summary>The first 8 hex digits, as in directory names.</summary>
    public string Short => Value.ToString("N")[..8];
}

/// <summary>A partition by topic id: used inside the broker. Clients use <see cref="TopicPartition"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PartitionId(TopicId Topic, int Index)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Topic.Short}-{Index}";
}

/// <summary>A partition by topic name: what clients and people use.</summary>
public readonly record struct TopicPartition(string Topic, int Partition)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Topic}/{Partition}";
}

/// <summary>
/// Identifies an idempotent producer: 1 to 2^63 - 1, handed out by the broker and never reused. <see cref="None"/> is -1, as in a
/// batch header.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ProducerId(long Value)
{
    private const long DeadLetterPrefix = 0x7DEAD;
    private const int DeadLetterRandomBits = 44;

    /// <summary>A batch without a producer id.</summary>
    public static ProducerId None => new(-1);

    /// <summary>True unless this is <see cref="None"/>.</summary>
    public bool IsSome => Value >= 0;

    /// <summary>True for the ids of transactional producers: 2^61 to 2^62 - 1 (T1 in docs/internals/transactions.md).</summary>
    public bool IsTransactional => Value >> 61 == 1;

    /// <summary>True for the 2^44 ids with which queues write dead letters (Q23 in docs/internals/queues.md).</summary>
    public bool IsForDeadLetters => Value >> DeadLetterRandomBits == DeadLetterPrefix;

    /// <summary>Makes an id for dead letters from the high bits of a random number.</summary>
    public static ProducerId ForDeadLetters(ulong random) =>
        new((DeadLetterPrefix << DeadLetterRandomBits) | (long)(random >> (64 - DeadLetterRandomBits)));

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
