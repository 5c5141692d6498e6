namespace LogBroker.Storage;

/// <summary>The pace of a <see cref="DeleteScheduler"/>. The defaults free up to 800 MiB a second.</summary>
public sealed record DeletionSettings
{
    /// <summary>The bytes that are freed between two pauses; a multiple of the largest folio of the page cache.</summary>
    public long StepBytes { get; init; } = 8 << 20;

    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>A deletion that has waited longer shows that the paced steps do not keep up, so the pauses stop.</summary>
    public TimeSpan WaitMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>False if the owner calls <see cref="DeleteScheduler.RunPending"/> instead.</summary>
    public bool HasThread { get; init; } = true;
}
