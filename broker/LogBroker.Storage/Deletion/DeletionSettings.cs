namespace LogBroker.Storage;

/// <summary>The pace of a <see cref="DeleteScheduler"/>. The defaults begin at up to 100 MiB a second.</summary>
public sealed record DeletionSettings
{
    /// <summary>The bytes that are freed between two pauses; a multiple of the largest folio of a page cache with pages of 4 KiB.</summary>
    public long StepBytes { get; init; } = 2 << 20;

    /// <summary>The size of the system's pages.</summary>
    public int PageBytes { get; init; } = Environment.SystemPageSize;

    /// <summary>
    /// False if each file is freed in one step. Larger pages allow folios above <see cref="StepBytes"/>, and a truncation zeroes the rest
    /// of its folio, which sendfile may have queued in a socket.
    /// </summary>
    internal bool ShortensFiles => PageBytes == 4096;

    /// <summary>The pause for a deletion that was just requested.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The pauses shrink in proportion to the time that a deletion has waited, and end after this time.</summary>
    public TimeSpan WaitMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>False if the owner calls <see cref="DeleteScheduler.RunPending"/> instead.</summary>
    public bool HasThread { get; init; } = true;
}
