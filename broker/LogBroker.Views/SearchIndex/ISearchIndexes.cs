using LogBroker.Protocol;

namespace LogBroker.Views;

/// <summary>The search indexes of this node's replicas. Thread-safe. Rules: docs/internals/search.md.</summary>
public interface ISearchIndexes
{
    /// <summary>Starts indexing. The indexes know only hashes and offsets; the caller defines the words. Call once.</summary>
    void Start(IRecordWords words);

    /// <summary>True if this node has a replica of the partition, and its topic has search.index=true.</summary>
    bool IsIndexed(TopicPartition partition);

    /// <summary>
    /// Returns adjacent runs in offset order, one of which holds <paramref name="offset"/>. Reads at most one file, and may wait for the
    /// disk or the archive. Never fails: what cannot be looked up is not indexed.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="offset">The offset that the search has reached.</param>
    /// <param name="filter">The words that every match has.</param>
    /// <param name="decodes">True if the search decodes records that have a schema.</param>
    ValueTask<IReadOnlyList<IndexRun>> Find(TopicPartition partition, Offset offset, WordFilter filter, bool decodes);
}

/// <summary>Finds the words of records for the index.</summary>
public interface IRecordWords
{
    /// <summary>Changes whenever the same records would give other hashes. Files of another version are rebuilt (I2).</summary>
    int Version { get; }

    /// <summary>Adds the words of whole batches to the builder's current block. Any thread.</summary>
    void Add(ReadOnlySpan<byte> batches, IndexBuilder builder);

    /// <summary>Identifies the content of the schema that has this id now; empty if there is none (I12). Any thread.</summary>
    Guid FingerprintOf(SchemaId id);
}

/// <summary>The result of an index lookup for a range of offsets.</summary>
public enum IndexRunKind
{
    /// <summary>No record matches.</summary>
    RuledOut,

    /// <summary>The words may occur.</summary>
    Candidate,

    /// <summary>No file covers the range.</summary>
    NotIndexed,

    /// <summary>The words of its blocks are not all known (I11).</summary>
    Incomplete,

    /// <summary>Its records were indexed as decoded, but the search does not decode (I12).</summary>
    Decoded,
}

/// <summary>A range of offsets with the same result of an index lookup.</summary>
/// <param name="From">The first offset.</param>
/// <param name="Until">The offset after the last one.</param>
/// <param name="Kind">The result.</param>
/// <param name="Bytes">The stored size of the range when it was indexed; 0 if it is not indexed.</param>
public readonly record struct IndexRun(Offset From, Offset Until, IndexRunKind Kind, long Bytes = 0)
{
    /// <summary>All offsets, not indexed.</summary>
    public static IndexRun Everything { get; } = new(Offset.Zero, new Offset(long.MaxValue), IndexRunKind.NotIndexed);
}
