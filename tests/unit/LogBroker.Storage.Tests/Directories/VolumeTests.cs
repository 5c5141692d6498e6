using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>A data directory at the root of a volume, beside the files that file systems, NAS devices and Kubernetes put there.</summary>
public sealed class VolumeTests
{
    private static readonly DataDirectoryOptions Node1 = new(new NodeId(1));
    private static readonly TopicId Id = new(Guid.Parse("01234567-89ab-cdef-0123-456789abcdef"));
    private readonly SimDisk _disk = new(new SimMachine());
    private readonly MemoryStateStore _state = new();

    public static TheoryData<string> NamesOfVolumes =>
    [
        "lost+found", ".snapshot", ".snapshots", ".zfs", ".Trash-1000", ".Trashes", ".nfs000000000000002a00000001", "..data",
        "..2026_01_01_00_00_00.123456789", "@eaDir", "@Recycle", "#recycle", "#snapshot", "System Volume Information", "$RECYCLE.BIN",
        "aquota.user", ".DS_Store", ".bash_history",
    ];

    [Theory]
    [MemberData(nameof(NamesOfVolumes))]
    public void A_data_directory_is_created_and_used_beside_the_system_files_of_a_volume(string name)
    {
        _disk.CreateDirectory("/data");
        _disk.CreateDirectory($"/data/{name}");
        using (DataDirectory first = Open().Value)
        {
            Assert.Equal(StateCondition.New, first.Attach(_state));
            first.CreatePartition("orders", Id, 0);

            // NAS devices index every directory, including those of topics.
            _disk.CreateDirectory($"/data/topics/{name}");
            _disk.CreateDirectory($"/data/topics/{name}/0");
            _disk.CreateDirectory($"/data/topics/orders~01234567/{name}");
        }

        using DataDirectory second = Open().Value;
        Assert.Equal(StateCondition.Intact, second.Attach(_state));
        Assert.Equal("orders~01234567", Assert.Single(second.ListPartitions()).TopicDirectory);
        second.DeleteTopic("orders", Id, _state);
        Assert.Empty(second.ListPartitions());
        Assert.True(_disk.DirectoryExists($"/data/{name}"));
    }

    [Fact]
    public void An_interrupted_first_start_on_a_volume_is_resumed()
    {
        _disk.CreateDirectory("/data");
        _disk.CreateDirectory("/data/topics");
        _disk.CreateDirectory("/data/topics/lost+found");
        Assert.True(Open().IsOk);
    }

    [Theory]
    [InlineData("important.txt")]
    [InlineData("lost+found.txt")]
    [InlineData("clean-shutdown")]
    public void A_refused_directory_stays_as_it_is(string name)
    {
        _disk.CreateDirectory("/data");
        _disk.CreateDirectory("/data/lost+found");
        _disk.Open($"/data/{name}", DiskAccess.CreateNew).Dispose();
        string message = Open().Error!.Message;
        Assert.Contains(name, message, StringComparison.Ordinal);
        Assert.DoesNotContain("\"lost+found\"", message, StringComparison.Ordinal);
        Assert.Equal([$"/data/{name}"], _disk.AllFiles);
    }

    [Fact]
    public void The_copied_directory_of_another_node_is_refused_and_left_unchanged()
    {
        using (DataDirectory first = Open().Value)
        {
            first.Attach(_state);
        }

        _disk.DeleteFile("/data/LOCK");
        Assert.False(DataDirectory.Open(_disk, "/data", new DataDirectoryOptions(new NodeId(2))).IsOk);
        Assert.Equal(["/data/meta.json"], _disk.AllFiles);
    }

    /// <summary>squashfs and autofs return EINVAL, a read-only file system EROFS, and some network file systems ENOTSUP.</summary>
    [Theory]
    [InlineData(22, true)]
    [InlineData(30, true)]
    [InlineData(95, true)]
    [InlineData(5, false)]
    public void A_parent_directory_that_cannot_be_synced_prevents_a_start_only_on_a_disk_failure(int errno, bool starts)
    {
        _disk.CreateDirectory("/mnt");
        _disk.Fault = (call, path) => call == "fsync" && path == "/mnt" ? new DiskFailedException(call, path, errno, "no") : null;
        Assert.Equal(starts, DataDirectory.Open(_disk, "/mnt/volume", Node1).IsOk);
    }

    [Fact]
    public void A_data_directory_that_cannot_be_synced_is_refused()
    {
        _disk.Fault = (call, path) =>
            call == "fsync" && path == "/data" ? new DiskFailedException(call, path, 22, "Invalid argument") : null;
        Assert.Contains("fsync /data", Open().Error!.Message, StringComparison.Ordinal);
    }

    private Result<DataDirectory> Open() => DataDirectory.Open(_disk, "/data", Node1);
}
