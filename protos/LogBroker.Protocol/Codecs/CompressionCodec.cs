namespace LogBroker.Protocol;

/// <summary>How the records of a batch are compressed; numbers as in attribute bits 0 to 2.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum CompressionCodec
{
    /// <summary>Not compressed.</summary>
    None = 0,

    /// <summary>gzip members.</summary>
    Gzip = 1,

    /// <summary>One block of snappy, or several as the Java library xerial frames them.</summary>
    Snappy = 2,

    /// <summary>Frames of LZ4.</summary>
    Lz4 = 3,

    /// <summary>Frames of Zstandard.</summary>
    Zstd = 4,
}

/// <summary>The source of a batch's timestamps; numbers as in attribute bit 3.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum TimestampType
{
    /// <summary>The producer's, one per record.</summary>
    CreateTime = 0,

    /// <summary>The broker's at append, one for the whole batch: <c>maxTimestamp</c>.</summary>
    LogAppendTime = 1,
}
