namespace LogBroker.Storage;

/// <summary>When the checksums of a slice's batches are verified.</summary>
public enum Verification
{
    /// <summary>By the read, which returns damage as an error.</summary>
    OnRead,

    /// <summary>For a long range, at the first access to the slice's bytes, which throws on damage; otherwise by the read.</summary>
    OnAccess,

    /// <summary>Not at all. Only for a caller that decodes nothing, or verifies it itself.</summary>
    None,
}

/// <summary>The work that a read may leave out. By default it returns at least one batch, and verifies all that it returns.</summary>
public readonly record struct LogReadOptions(Verification Verification)
{
    /// <summary>The slice is empty if its first batch is larger, so that no batch is verified which the caller would drop.</summary>
    public int? FirstBatchBytesMax { get; init; }

    /// <summary>True if <see cref="LogSlice.HasEmptyRun"/> must be exact. Otherwise a read that does not verify may skip headers.</summary>
    public bool FindsEmptyRuns { get; init; }
}
