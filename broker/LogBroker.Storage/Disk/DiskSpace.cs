namespace LogBroker.Storage;

/// <summary>Size of a file system in bytes; <paramref name="FreeBytes"/> is what an unprivileged process may still use.</summary>
public readonly record struct DiskSpace(long FreeBytes, long TotalBytes)
{
    /// <summary>1 EiB. Larger sizes are lowered to it, so that callers can add to them: Amazon EFS reports 8 EiB.</summary>
    internal const long BytesMax = 1L << 60;

    /// <summary>Stands for a file system that reports no size. Only a refused write shows that it is full.</summary>
    internal static DiskSpace Unlimited => new(BytesMax, BytesMax);

    /// <summary>Converts any numbers that a system reports. A full XFS reports fewer than zero free blocks.</summary>
    internal static DiskSpace OfBlocks(long freeBlocks, long totalBlocks, long blockBytes)
    {
        if (totalBlocks <= 0 || blockBytes <= 0)
        {
            return Unlimited;
        }

        long BytesOf(long blocks) => blocks > BytesMax / blockBytes ? BytesMax : blocks * blockBytes;
        return new DiskSpace(BytesOf(Math.Clamp(freeBlocks, 0, totalBlocks)), BytesOf(totalBlocks));
    }
}
