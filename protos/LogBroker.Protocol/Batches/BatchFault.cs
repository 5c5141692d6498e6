namespace LogBroker.Protocol;

/// <summary>The reasons why stored bytes are not a valid batch.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum BatchFault
{
    /// <summary>No fault.</summary>
    None = 0,

    /// <summary>The bytes end before the batch does: read more, or, at the end of a file, it is torn.</summary>
    Incomplete,

    /// <summary>The length field is below the header's size or above the largest batch.</summary>
    BadLength,

    /// <summary>The format version is not 2.</summary>
    BadMagic,

    /// <summary>Counts, deltas or attributes contradict each other; or an epoch marker's two copies of offset and epoch differ.</summary>
    BadHeader,

    /// <summary>The checksum does not fit the bytes.</summary>
    BadCrc,
}
