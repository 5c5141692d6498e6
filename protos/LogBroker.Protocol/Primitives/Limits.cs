namespace LogBroker.Protocol;

/// <summary>
/// Bounds on everything a client can send or make the broker hold. Those that an operator may change are options with these
/// values as defaults; the rest are part of the format or contract.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Limits
{
    /// <summary>Longest topic name, in characters.</summary>
    public const int TopicNameCharsMax = 249;

    /// <summary>Longest part of a topic name that is used in a directory name.</summary>
    public const int TopicNameInDirectoryCharsMax = 200;

    /// <summary>Longest group id, and longest instance id, rack and client id of a member, in bytes of UTF-8.</summary>
    public const int GroupNameBytesMax = 1_024;

    /// <summary>Most partitions of one topic.</summary>
    public const int PartitionsPerTopicMax = 10_000;

    /// <summary>Most partitions of one node.</summary>
    public const int PartitionsPerNodeMax = 20_000;

    /// <summary>Default of max.message.bytes: the largest batch, header included.</summary>
    public const int BatchBytesDefault = 1_048_588;

    /// <summary>The largest value that max.message.bytes may have.</summary>
    public const int BatchBytesMax = 32 * 1024 * 1024;

    /// <summary>Most records in one batch.</summary>
    public const int RecordsPerBatchMax = 1_000_000;

    /// <summary>Most headers of one record.</summary>
    public const int HeadersPerRecordMax = 1_000;

    /// <summary>Smallest value of segment.bytes.</summary>
    public const int SegmentBytesMin = 64 * 1024;

    /// <summary>Default of segment.bytes.</summary>
    public const int SegmentBytesDefault = 1024 * 1024 * 1024;

    /// <summary>Most partitions of one fetch or offset listing.</summary>
    public const int PartitionsPerFetchMax = 1_000;

    /// <summary>Default and largest sum of bytes in one fetch response.</summary>
    public const int FetchBytesMax = 32 * 1024 * 1024;

    /// <summary>Sum of bytes in a fetch response when the request sets no limit.</summary>
    public const int FetchBytesDefault = 4 * 1024 * 1024;

    /// <summary>Bytes per partition in a fetch response when the request sets no limit.</summary>
    public const int FetchPartitionBytesDefault = 1024 * 1024;

    /// <summary>Longest wait of a fetch, in milliseconds.</summary>
    public const int FetchWaitMsMax = 60_000;

    /// <summary>Keys in one read of a table.</summary>
    public const int TableKeysMax = 1_000;

    /// <summary>Bytes of keys and values in one table read response, but at least one record.</summary>
    public const int TableGetBytesMax = 16 * 1024 * 1024;

    /// <summary>Characters in the text of a search, in its query, and in each text of conditions.</summary>
    public const int SearchTextCharsMax = 16_384;

    /// <summary>Conditions of one search.</summary>
    public const int SearchConditionsMax = 64;

    /// <summary>Words and conditions of one query. Each word of a phrase counts.</summary>
    public const int SearchTermsMax = 1_024;

    /// <summary>Parentheses that may be open at once in a query.</summary>
    public const int SearchNestingMax = 32;

    /// <summary>Intervals with matches in the counts of one search.</summary>
    public const int SearchIntervalsMax = 1_000_000;

    /// <summary>Names and indexes in the path of a JSON field.</summary>
    public const int SearchPathStepsMax = 64;

    /// <summary>Searches that one node runs concurrently.</summary>
    public const int SearchesPerNodeMax = 32;

    /// <summary>Longest wait for acks, in milliseconds.</summary>
    public const int ProduceTimeoutMsMax = 300_000;

    /// <summary>Wait for acks when the request sets no timeout, in milliseconds.</summary>
    public const int ProduceTimeoutMsDefault = 30_000;

    /// <summary>Default largest gRPC message that the broker takes: a largest batch and its envelope.</summary>
    public const int RequestBytesMax = BatchBytesMax + 64 * 1024;

    /// <summary>Batches of one produce stream that may wait for their acks.</summary>
    public const int BatchesInFlightPerStreamMax = 1024;

    /// <summary>Bytes of one produce stream that may wait for their acks.</summary>
    public const long BytesInFlightPerStreamMax = 64L * 1024 * 1024;

    /// <summary>Most offsets that one import into a mirror topic covers. A gap needs a segment for every 2^31 offsets.</summary>
    public const long ImportOffsetsMax = 1L << 42;

    /// <summary>Longest value of mirror.source, in characters.</summary>
    public const int MirrorSourceCharsMax = 255;

    /// <summary>Batches per producer id and partition of which the sequence numbers are remembered.</summary>
    public const int ProducerWindowBatches = 5;

    /// <summary>How far a client's timestamp may lie ahead of the broker's clock, in milliseconds.</summary>
    public const long TimestampAheadMsMax = 3_600_000;

    /// <summary>Characters of a bad value shown in an error.</summary>
    public const int ShownValueCharsMax = 64;

    /// <summary>The largest access token. Identity providers list a user's groups and roles in it.</summary>
    public const int TokenBytesMax = 64 * 1024;
}
