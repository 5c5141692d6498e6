using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

public sealed class ColdRangeTests
{
    [Fact]
    public void A_closed_segment_counts_as_cold_until_it_is_read()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        for (int i = 0; i < 20; i++)
        {
            world.Append(TestBatches.Of(4, valueBytes: 100));
        }

        world.Commit();
        Assert.True(world.Log.SegmentCount > 1);
        Assert.True(world.Log.IsProbablyCold(Offset.Zero, 1000));
        using LogSlice slice = world.Log.Read(Offset.Zero, new Offset(long.MaxValue), 1).Value;
        Assert.False(world.Log.IsProbablyCold(slice.NextOffset, 1000));
    }

    /// <summary>Regression: a follower that caught up from a cold disk was served a few pages at a time.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Reading_a_cold_segment_triggers_read_ahead(bool isFollower)
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        for (int i = 0; i < 20; i++)
        {
            world.Append(TestBatches.Of(4, valueBytes: 100));
        }

        world.Commit();
        world.Log.Close();
        world.Disk.IsInMemory = false;
        world.Restart(LossMode.KeepAll);
        world.Log.RaiseHighWatermark(world.Log.Bounds.End);
        var readAheads = new List<(string Path, long At, long Bytes)>();
        world.Disk.WillBeNeeded = (path, at, bytes) => readAheads.Add((path, at, bytes));
        using LogSlice slice = isFollower
            ? world.Log.ReadEntries(new LogPosition(new Epoch(1), new Offset(4)), 1_000).Value
            : world.Log.Read(new Offset(4), new Offset(long.MaxValue), 1_000).Value;
        (string file, long first, long count) = Assert.Single(readAheads);
        Assert.EndsWith("00000.log", file, StringComparison.Ordinal);
        Assert.True(first > 0 && count >= 1_000, $"{count} bytes from {first} on");
    }

    /// <summary>Regression: a system call filter made every range look cached, so reads of cold ranges blocked all other work.</summary>
    [Fact]
    public void Without_residency_information_only_the_active_segment_counts_as_cached()
    {
        var world = new LogWorld();
        world.Disk.IsInMemory = null;
        world.BeginEpoch(1);
        for (int i = 0; i < 20; i++)
        {
            world.Append(TestBatches.Of(4, valueBytes: 100));
        }

        world.Commit();
        world.Log.Close();
        world.Restart(LossMode.KeepAll);
        world.Log.RaiseHighWatermark(world.Log.Bounds.End);
        using LogSlice slice = world.Log.Read(Offset.Zero, new Offset(4), 10_000).Value;
        world.Log.Read(slice.NextOffset, new Offset(8), 10_000).Value.Dispose();
        Assert.True(world.Log.IsProbablyCold(slice.NextOffset, 1));
        Assert.False(world.Log.IsProbablyCold(world.Log.Bounds.HighWatermark - 1, 1_000));
    }

    [Fact]
    public void A_cached_active_segment_and_the_log_end_are_not_cold()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(2));
        world.Commit();
        Assert.False(world.Log.IsProbablyCold(Offset.Zero, 1000));
        Assert.False(world.Log.IsProbablyCold(world.Log.Bounds.HighWatermark, 1000));
    }

    [Fact]
    public void Newly_written_bytes_are_resident_on_a_real_disk_and_hints_change_nothing()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        string directory = System.IO.Directory.CreateTempSubdirectory("logbroker-cold-").FullName;
        try
        {
            using IDiskFile file = new OsDisk().Open(Path.Combine(directory, "a"), DiskAccess.CreateNew);
            byte[] bytes = new byte[3 * 1024 * 1024];
            new Random(3).NextBytes(bytes);
            file.Write(0, bytes);
            var pacer = new DiskPacer(TimeProvider.System, 512 * 1024);
            file.Prefetch(0, bytes.Length, pacer);
            file.Prefetch(bytes.Length - 10, 1 << 20, pacer);
            file.Load(bytes.Length - 10, 1 << 20);
            Assert.NotEqual(false, file.IsInMemory(0, bytes.Length));
            Assert.NotEqual(false, file.IsInMemory(bytes.Length - 1, 1 << 20));
            byte[] read = new byte[bytes.Length];
            Assert.Equal(read.Length, file.Read(0, read));
            Assert.Equal(bytes, read);
        }
        finally
        {
            System.IO.Directory.Delete(directory, recursive: true);
        }
    }
}
