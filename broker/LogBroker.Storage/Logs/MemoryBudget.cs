namespace LogBroker.Storage;

/// <summary>Scales the default sizes of caches and queues down where the process has little memory.</summary>
public static class MemoryBudget
{
    private const long MiB = 1024 * 1024;

    /// <summary>.NET gives its heap three quarters of a container's limit, so the full sizes need a limit of 2 GiB.</summary>
    private const long FullSizeMiB = 1536;

    private static readonly long AvailableMiB = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / MiB;

    /// <summary>The share of a full size that this process can afford, in whole MiB and at least an eighth.</summary>
    public static long Scale(long bytes) => bytes / MiB * Math.Clamp(AvailableMiB, FullSizeMiB / 8, FullSizeMiB) / FullSizeMiB * MiB;
}
