namespace LogBroker.Storage.Tests;

/// <summary>Fault 42: the sizes that file systems report.</summary>
public sealed class DiskSpaceTests
{
    private const long Max = DiskSpace.BytesMax;

    [Theory]
    [InlineData(10, 100, 4096, 40_960, 409_600)]
    [InlineData(-32, 100, 4096, 0, 409_600)] // a full XFS
    [InlineData(long.MinValue, 100, 4096, 0, 409_600)]
    [InlineData(101, 100, 4096, 409_600, 409_600)]
    [InlineData(1L << 43, 1L << 43, 1 << 20, Max, Max)] // Amazon EFS, whose 8 EiB were a negative size in elasticsearch#23093
    [InlineData(1, long.MaxValue, long.MaxValue, Max, Max)]
    [InlineData(0, 0, 512, Max, Max)] // FUSE without statfs, or tmpfs without a limit
    [InlineData(-1, -1, 4096, Max, Max)]
    [InlineData(10, 100, 0, Max, Max)]
    public void Any_file_system_report_gives_plausible_sizes(
        long freeBlocks, long totalBlocks, long blockBytes, long freeBytes, long totalBytes) =>
        Assert.Equal(new DiskSpace(freeBytes, totalBytes), DiskSpace.OfBlocks(freeBlocks, totalBlocks, blockBytes));

    [Fact]
    public void Both_disks_report_the_same_size()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        Assert.Equal(new PortableDisk().Space(Path.GetTempPath()).TotalBytes, new OsDisk().Space(Path.GetTempPath()).TotalBytes);
    }
}
