using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>The contract of every <see cref="IDisk"/> implementation.</summary>
public abstract class DiskContractTests : IDisposable
{
    protected abstract IDisk Disk { get; }

    protected abstract string Root { get; }

    [Fact]
    public void Bytes_written_are_read_and_a_read_stops_at_the_end()
    {
        using IDiskFile file = Disk.Open(Root + "/a", DiskAccess.CreateNew);
        file.Write(3, "hello"u8);
        var read = new byte[20];
        Assert.Equal(8, file.Read(0, read));
        Assert.True(read.AsSpan(0, 8).SequenceEqual("\0\0\0hello"u8));
        Assert.Equal(0, file.Read(8, read));
        Assert.Equal(0, file.Read(100, read));
        Assert.Equal(8, file.Length);
        file.SyncData();
        file.Sync();
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(3, 10)]
    [InlineData(40, 1_000)]
    [InlineData(2_500, 300)]
    [InlineData(3_000, 100)]
    [InlineData(5, 100_000)]
    [InlineData(2, 600_000)]
    public void The_parts_of_a_gather_write_are_written_consecutively(int count, int bytes)
    {
        using IDiskFile file = Disk.Open(Root + "/a", DiskAccess.CreateNew);
        var parts = new ReadOnlyMemory<byte>[count];
        for (int i = 0; i < count; i++)
        {
            var part = new byte[bytes];
            new Random(i).NextBytes(part);
            parts[i] = part;
        }

        file.Write(5, parts);
        var read = new byte[bytes];
        for (int i = 0; i < count; i++)
        {
            Assert.Equal(bytes, file.Read(5 + ((long)i * bytes), read));
            Assert.True(read.AsSpan().SequenceEqual(parts[i].Span));
        }

        Assert.Equal(5 + ((long)count * bytes), file.Length);
    }

    /// <summary>Each write begins inside the last page of the one before, which was dropped from memory.</summary>
    [Fact]
    public void Write_backs_and_evictions_change_no_byte()
    {
        using IDiskFile file = Disk.Open(Root + "/a", DiskAccess.CreateNew);
        var bytes = new byte[4 * 300_003];
        new Random(1).NextBytes(bytes);
        for (int at = 0; at < bytes.Length; at += 300_003)
        {
            file.Write(at, [bytes.AsMemory(at, 3), bytes.AsMemory(at + 3, 300_000)]);
            file.WriteBack(at, 100_000);
            file.SyncData();
            file.Evict(at + 300_003);
        }

        var read = new byte[bytes.Length + 1];
        Assert.Equal(bytes.Length, file.Read(0, read));
        Assert.True(read.AsSpan(..^1).SequenceEqual(bytes));
    }

    [Fact]
    public void Extending_a_file_adds_zeros_and_truncating_it_discards_data()
    {
        using IDiskFile file = Disk.Open(Root + "/a", DiskAccess.CreateNew);
        file.SetLength(1 << 20);
        Assert.Equal(-1, file.FindData(0));
        file.Write(100_000, "x"u8);
        Assert.InRange(file.FindData(0), 90_000, 100_000);
        Assert.Equal(100_000, file.FindData(100_000));
        Assert.Equal(-1, file.FindData(200_000));
        file.SetLength(100_000);
        file.SetLength(1 << 20);
        var read = new byte[10];
        Assert.Equal(10, file.Read(100_000, read));
        Assert.True(read.AsSpan().IndexOfAnyExcept((byte)0) < 0);
    }

    [Fact]
    public void Creating_fails_for_an_existing_file_and_opening_fails_for_a_missing_one()
    {
        Disk.Open(Root + "/a", DiskAccess.CreateNew).Dispose();
        Assert.Throws<DiskFailedException>(() => Disk.Open(Root + "/a", DiskAccess.CreateNew));
        Assert.Throws<DiskFailedException>(() => Disk.Open(Root + "/b", DiskAccess.ReadWrite));
        Assert.Throws<DiskFailedException>(() => Disk.Open(Root + "/b", DiskAccess.ReadOnly));
        Assert.True(Disk.FileExists(Root + "/a"));
        Assert.False(Disk.FileExists(Root + "/b"));
        Assert.False(Disk.DirectoryExists(Root + "/a"));
    }

    [Fact]
    public void Names_are_listed_in_order_renamed_over_others_and_removed()
    {
        Disk.CreateDirectory(Root + "/d");
        Disk.CreateDirectory(Root + "/d");
        using (IDiskFile b = Disk.Open(Root + "/d/b", DiskAccess.CreateNew))
        {
            b.Write(0, "new"u8);
        }

        Disk.Open(Root + "/d/a", DiskAccess.CreateNew).Dispose();
        Disk.CreateDirectory(Root + "/d/c");
        Assert.Equal([new("a", false), new("b", false), new("c", true)], Disk.List(Root + "/d"));
        Disk.Rename(Root + "/d/b", Root + "/d/a");
        using (IDiskFile a = Disk.Open(Root + "/d/a", DiskAccess.ReadOnly))
        {
            Assert.Equal(3, a.Length);
        }

        Assert.Throws<DiskFailedException>(() => Disk.DeleteDirectory(Root + "/d"));
        Disk.DeleteFile(Root + "/d/a");
        Disk.DeleteFile(Root + "/d/a");
        Disk.DeleteDirectory(Root + "/d/c");
        Disk.SyncDirectory(Root + "/d");
        Disk.DeleteDirectory(Root + "/d");
        Assert.False(Disk.DirectoryExists(Root + "/d"));
        Assert.Throws<DiskReadException>(() => Disk.List(Root + "/d"));
    }

    [Fact]
    public void A_deleted_file_stays_usable_until_it_is_closed()
    {
        IDiskFile file = Disk.Open(Root + "/a", DiskAccess.CreateNew);
        file.SetLength(10_000);
        file.Write(0, "still here"u8);
        Disk.DeleteFile(Root + "/a");
        var read = new byte[10];
        Assert.Equal(10, file.Read(0, read));
        Assert.True(read.AsSpan().SequenceEqual("still here"u8));
        file.Dispose();
        Assert.False(Disk.FileExists(Root + "/a"));
    }

    [Fact]
    public void An_open_file_is_renamed_over_another_and_both_stay_usable()
    {
        using IDiskFile old = Disk.Open(Root + "/a", DiskAccess.CreateNew);
        using IDiskFile next = Disk.Open(Root + "/b", DiskAccess.CreateNew);
        old.Write(0, "old"u8);
        Disk.Rename(Root + "/b", Root + "/a");
        next.Write(0, "newer"u8);
        using IDiskFile named = Disk.Open(Root + "/a", DiskAccess.ReadOnly);
        Assert.Equal((3, 5), (old.Read(0, new byte[10]), named.Read(0, new byte[10])));
        Assert.Equal([new("a", false)], Disk.List(Root));
    }

    [Fact]
    public void A_directory_with_an_open_file_is_renamed()
    {
        Disk.CreateDirectory(Root + "/d");
        Disk.CreateDirectory(Root + "/d/0");
        using IDiskFile file = Disk.Open(Root + "/d/0/a", DiskAccess.CreateNew);
        Disk.Rename(Root + "/d", Root + "/e");
        Assert.Equal([new("e", true)], Disk.List(Root));
        Assert.True(Disk.FileExists(Root + "/e/0/a"));
    }

    [Fact]
    public void A_lock_is_exclusive_until_it_is_released()
    {
        IDisposable? first = Disk.TryLock(Root + "/LOCK");
        Assert.NotNull(first);
        Assert.Null(Disk.TryLock(Root + "/LOCK"));
        first.Dispose();
        using IDisposable? second = Disk.TryLock(Root + "/LOCK");
        Assert.NotNull(second);
    }

    [Fact]
    public void The_creation_time_of_a_directory_is_stable_and_differs_from_that_of_a_later_one()
    {
        Disk.CreateDirectory(Root + "/one");
        long birth = Disk.CreationTimeOf(Root + "/one");
        long other = birth;
        for (int i = 0; other == birth && birth != 0 && i < 20_000; i++) // file systems count by ticks of the kernel
        {
            Disk.CreateDirectory(Root + "/one/" + i);
            other = Disk.CreationTimeOf(Root + "/one/" + i);
        }

        Assert.True(birth == 0 || other != birth);
        Assert.Equal(birth, Disk.CreationTimeOf(Root + "/one"));
        Assert.Equal(0, Disk.CreationTimeOf(Root + "/none"));
    }

    [Fact]
    public void Free_space_is_positive_and_at_most_the_total()
    {
        DiskSpace space = Disk.Space(Root);
        Assert.InRange(space.FreeBytes, 1, space.TotalBytes);
    }

    public virtual void Dispose() => GC.SuppressFinalize(this);
}

public abstract class RealDiskContractTests(IDisk disk) : DiskContractTests
{
    protected override IDisk Disk => disk;

    protected override string Root { get; } = Directory.CreateTempSubdirectory("logbroker-disk-").FullName;

    public override void Dispose()
    {
        Directory.Delete(Root, recursive: true);
        base.Dispose();
        GC.SuppressFinalize(this);
    }
}

public sealed class OsDiskContractTests() : RealDiskContractTests(LinuxDisk())
{
    private static OsDisk LinuxDisk()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        return new OsDisk();
    }
}

public sealed class PortableDiskContractTests() : RealDiskContractTests(new PortableDisk());

/// <summary>The portable disk as on Windows, with every file taken to be open.</summary>
public sealed class StrictWindowsDiskContractTests() : RealDiskContractTests(new PortableDisk(new WindowsNames(Move)))
{
    internal static void Move(string from, string to)
    {
        if (Directory.Exists(from) || File.Exists(to))
        {
            throw new UnauthorizedAccessException("access is denied");
        }

        File.Move(from, to);
    }
}

public sealed class SimDiskContractTests : DiskContractTests
{
    public SimDiskContractTests() => Disk.CreateDirectory(Root);

    protected override IDisk Disk { get; } = new SimDisk(new SimMachine());

    protected override string Root => "/root";
}
