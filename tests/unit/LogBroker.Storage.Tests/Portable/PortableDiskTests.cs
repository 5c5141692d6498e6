namespace LogBroker.Storage.Tests;

/// <summary>What the portable disk does beyond the contract, and how it gets around the rules of Windows.</summary>
public sealed class PortableDiskTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("logbroker-portable-").FullName;

    [Fact]
    public void Zeros_at_the_end_are_read_but_not_stored()
    {
        using IDiskFile file = new PortableDisk().Open(_root + "/a", DiskAccess.CreateNew);
        file.SetLength(1L << 30);
        file.Write(0, "abc"u8);
        byte[] read = [9, 9, 9, 9, 9];

        Assert.Equal(5, file.Read(1, read));
        Assert.Equal("bc\0\0\0"u8.ToArray(), read);
        Assert.Equal(2, file.Read((1L << 30) - 2, read));
        Assert.Equal((1L << 30, 3), (file.Length, new FileInfo(_root + "/a").Length));
    }

    [Fact]
    public void Parts_of_every_size_are_written_in_order()
    {
        byte[][] parts = [.. ((int[])[10, 300_000, 0, 200_000, 200_000, 7]).Select((n, i) => Enumerable.Repeat((byte)i, n).ToArray())];
        using (IDiskFile file = new PortableDisk().Open(_root + "/a", DiskAccess.CreateNew))
        {
            file.Write(0, [.. parts.Select(part => (ReadOnlyMemory<byte>)part)]);
        }

        Assert.Equal(parts.SelectMany(part => part).ToArray(), File.ReadAllBytes(_root + "/a"));
    }

    [Fact]
    public void The_locks_of_both_disks_exclude_each_other()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        using (IDisposable? held = new OsDisk().TryLock(_root + "/LOCK"))
        {
            Assert.Null(new PortableDisk().TryLock(_root + "/LOCK"));
        }

        using IDisposable? portable = new PortableDisk().TryLock(_root + "/LOCK");
        Assert.NotNull(portable);
        Assert.Null(new OsDisk().TryLock(_root + "/LOCK"));
    }

    [Fact]
    public void A_write_without_free_space_throws_a_disk_full_error()
    {
        Platform.RequireLinux("it writes to /dev/full");
        using IDiskFile full = new PortableDisk().Open("/dev/full", DiskAccess.ReadWrite);
        Assert.Throws<DiskFullException>(() => full.Write(0, "x"u8));
    }

    [Theory]
    [InlineData(0x8007_0070, typeof(DiskFullException), LinuxErrno.Enospc)]
    [InlineData(0x8007_0004, typeof(DiskBusyException), LinuxErrno.Emfile)]
    [InlineData(0x8007_0091, typeof(DiskFailedException), LinuxErrno.Enotempty)]
    [InlineData(0x8007_045D, typeof(DiskFailedException), LinuxErrno.Eio)]
    [InlineData(0x8013_1620, typeof(DiskFailedException), 0)]
    public void Windows_errors_map_to_their_Linux_equivalents(uint result, Type expected, int errno)
    {
        DiskException failure = PortableErrors.Failure("pwrite", "a", new IOException("refused", unchecked((int)result)));
        Assert.Equal((expected, errno), (failure.GetType(), failure.Errno));
    }

    [Theory]
    [InlineData(28, LinuxErrno.Enospc)]
    [InlineData(35, LinuxErrno.Eagain)]
    [InlineData(66, LinuxErrno.Enotempty)]
    [InlineData(39, 0)]
    public void Errors_of_macOS_get_the_numbers_of_Linux(int given, int errno) => Assert.Equal(errno, PortableErrors.OfMacOS(given));

    [Theory]
    [InlineData(@"C:\Users\Zoë\data\/topics/con.orders~0a1b2c3d/0", @"\\?\C:\Users\Zoë\data\topics\con.orders~0a1b2c3d\0")]
    [InlineData(@"C:\data\..\other", @"C:\data\..\other")]
    [InlineData(@"C:\", @"C:\")]
    [InlineData("data/topics", "data/topics")]
    public void Only_plain_full_paths_become_extended_length_paths_on_Windows(string path, string literal) =>
        Assert.Equal(literal, WindowsNames.ToExtendedLengthPath(path));

    [Fact]
    public void A_file_that_a_scanner_holds_for_a_moment_is_renamed()
    {
        int refusals = 3;
        var disk = new PortableDisk(new WindowsNames((from, to) =>
        {
            if (refusals-- > 0)
            {
                throw new IOException("sharing violation", unchecked((int)0x8007_0020));
            }

            File.Move(from, to);
        }));
        File.WriteAllText(_root + "/a", "bytes");

        disk.Rename(_root + "/a", _root + "/b");

        Assert.Equal("bytes", File.ReadAllText(_root + "/b"));
    }

    [Theory]
    [InlineData(1, "old")]
    [InlineData(2, "old")]
    [InlineData(3, "new")]
    [InlineData(4, "new")]
    public void A_crash_at_any_step_of_a_replacement_leaves_the_old_file_or_the_new_one(int lastStep, string expected)
    {
        string segments = Directory.CreateDirectory(_root + "/topics/0").FullName;
        File.WriteAllText(segments + "/0.log", "old");
        File.WriteAllText(segments + "/0.cleaned", "new");
        int steps = 0;
        var dying = new PortableDisk(new WindowsNames((from, to) =>
        {
            try
            {
                StrictWindowsDiskContractTests.Move(from, to);
            }
            finally
            {
                ObjectDisposedException.ThrowIf(++steps == lastStep, "the process");
            }
        }));
        Assert.Throws<ObjectDisposedException>(() => dying.Rename(segments + "/0.cleaned", segments + "/0.log"));

        using IDisposable? started = new PortableDisk(new WindowsNames(PortableDisk.Move)).TryLock(_root + "/LOCK");

        Assert.Equal(expected, File.ReadAllText(segments + "/0.log"));
        Assert.Equal(expected == "old" ? ["0.cleaned", "0.log"] : ["0.log"], Directory.GetFiles(segments).Select(Path.GetFileName).Order());
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
