using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace LogBroker.Storage.Tests;

/// <summary>A deleted file is truncated in steps only if nothing else uses it. Runs on the real file system.</summary>
public sealed class FileShorteningTests : IDisposable
{
    private const int StepBytes = 64 * 1024;
    private const int FileBytes = 4 * StepBytes;

    private readonly string _root;
    private readonly OsDisk _disk;
    private readonly IDiskFile _file;

    public FileShorteningTests()
    {
        Platform.RequireLinux("it uses file leases and sendfile");
        _root = Directory.CreateTempSubdirectory("logbroker-shortening-").FullName;
        _disk = new OsDisk();
        _file = _disk.Open(_root + "/segment", DiskAccess.CreateNew);
        _file.Write(0, Enumerable.Range(0, FileBytes).Select(_ => (byte)Random.Shared.Next()).ToArray());
        _file.Sync();
    }

    public void Dispose()
    {
        _file.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public void A_deleted_file_is_shortened_in_steps_that_skip_its_sparse_tail()
    {
        RequireShortening();
        _file.SetLength(1L << 30);
        _disk.DeleteFile(_file.Path);
        Assert.InRange(Shorten(), 3, 4);
        Assert.InRange(_file.Length, 1, StepBytes);
    }

    [Fact]
    public void A_file_that_is_not_deleted_stays_whole() => RequireUntouched();

    /// <summary>RocksDB's scheduler once truncated the files of checkpoints (facebook/rocksdb 4093).</summary>
    [Fact]
    public void A_file_with_a_hard_link_in_a_backup_stays_whole()
    {
        ProgramRun.Capture(new ProcessStartInfo("ln", [_file.Path, _root + "/backup"]));
        _disk.DeleteFile(_file.Path);
        RequireUntouched();
        Assert.Equal(FileBytes, new FileInfo(_root + "/backup").Length);
    }

    [Fact]
    public void A_file_that_a_backup_is_reading_stays_whole()
    {
        using IDiskFile backup = _disk.Open(_file.Path, DiskAccess.ReadOnly);
        _disk.DeleteFile(_file.Path);
        RequireUntouched();
    }

    [Fact]
    public void A_file_that_is_mapped_through_a_closed_descriptor_stays_whole()
    {
        IDiskFile reader = _disk.Open(_file.Path, DiskAccess.ReadOnly);
        using IDiskMapping mapping = reader.Map(FileBytes);
        reader.Dispose();
        _disk.DeleteFile(_file.Path);
        RequireUntouched();
    }

    [Fact]
    public void Bytes_that_sendfile_has_queued_in_a_socket_do_not_change()
    {
        RequireShortening();
        long stepBytes = new DeletionSettings().StepBytes;
        byte[] bytes = [.. Enumerable.Repeat((byte)1, (int)stepBytes + 1_000)];
        _file.Write(0, bytes);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var sender = new TcpClient();
        sender.Connect((IPEndPoint)listener.LocalEndpoint);
        using TcpClient receiver = listener.AcceptTcpClient();
        Assert.Equal(8_192, _file.Send(sender.Client.SafeHandle, 0, 8_192));

        _disk.DeleteFile(_file.Path);
        FileShortening.Shorten(_disk, _file, new DeletionSettings(), _ => { });
        Assert.InRange(_file.Length, 1, stepBytes);
        var received = new byte[8_192];
        receiver.GetStream().ReadExactly(received);
        Assert.Equal(bytes[..8_192], received);
    }

    [Fact]
    public void With_pages_above_4_KiB_a_deleted_file_stays_whole_until_it_is_closed()
    {
        _disk.DeleteFile(_file.Path);
        FileShortening.Shorten(_disk, _file, new DeletionSettings { StepBytes = StepBytes, PageBytes = 64 * 1024 }, _ => { });
        Assert.Equal(FileBytes, _file.Length);
    }

    private void RequireShortening() => Assert.SkipWhen(
        Environment.SystemPageSize != 4096 || new DriveInfo(_root).DriveFormat.StartsWith("overlay", StringComparison.Ordinal),
        "Files are shortened only with pages of 4 KiB, and not on overlayfs.");

    private void RequireUntouched()
    {
        Assert.Equal(0, Shorten());
        Assert.Equal(FileBytes, _file.Length);
    }

    private int Shorten()
    {
        int steps = 0;
        FileShortening.Shorten(_disk, _file, new DeletionSettings { StepBytes = StepBytes }, _ => steps++);
        return steps;
    }
}
