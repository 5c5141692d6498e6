using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Fault 43: the test for holes. <c>FileSystemTests</c> has file systems that lack them.</summary>
public sealed class HoleProbeTests
{
    private const string Leftover = "/data/" + HoleProbe.FileName;

    private readonly SimDisk _disk = new(new SimMachine());

    public HoleProbeTests() => _disk.CreateDirectory("/data");

    [Fact]
    public void The_file_of_an_interrupted_probe_stops_neither_a_first_start_nor_the_next_probe()
    {
        using (IDiskFile file = _disk.Open(Leftover, DiskAccess.CreateNew))
        {
            file.Write(0, "left"u8);
        }

        using DataDirectory directory = DataDirectory.Open(_disk, "/data", new DataDirectoryOptions(new NodeId(1))).Value;
        Assert.Null(HoleProbe.Run(_disk, "/data"));
        Assert.False(_disk.FileExists(Leftover));
    }

    [Theory]
    [InlineData("open")]
    [InlineData("ftruncate")]
    public void A_failed_probe_counts_as_no_holes_and_leaves_no_file(string failing)
    {
        _disk.Fault = (operation, path) => operation == failing ? new DiskFullException(operation, path, LinuxErrno.Enospc) : null;
        Assert.Contains("no space left", HoleProbe.Run(_disk, "/data"), StringComparison.Ordinal);
        Assert.Empty(_disk.AllFiles);
    }
}
