using LogBroker.Protocol;

namespace LogBroker.Storage.Tests;

/// <summary>Regression: when <c>journal/</c> was a link, startup emptied its target.</summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class ForeignFileTests : IDisposable
{
    private static readonly DataDirectoryOptions Options = new(new NodeId(1));
    private static readonly TopicId Id = new(Guid.NewGuid());

    private readonly string _root = Directory.CreateTempSubdirectory("logbroker-foreign-").FullName;

    public ForeignFileTests()
    {
        Directory.CreateDirectory(Target + "/postgres");
        File.WriteAllText(Target + "/postgres/table", "precious");
        File.WriteAllText(Target + "/server.log", "precious");
    }

    private string Data => _root + "/data";

    private string Target => _root + "/fast";

    [Theory]
    [InlineData(false, "/fast")]
    [InlineData(false, "/unmounted")]
    [InlineData(true, "/fast")]
    public void A_journal_that_is_a_link_is_refused_by_name_and_nothing_changes(bool isPortable, string target)
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        using (DataDirectory directory = Open(new MemoryStateStore()))
        {
            directory.MarkCleanShutdown();
        }

        Directory.CreateSymbolicLink(Data + "/journal", _root + target);
        string[] before = Directory.GetFileSystemEntries(Data);
        BrokerError? refusal = DataDirectory.Open(isPortable ? new PortableDisk() : new OsDisk(), Data, Options).Error;
        Assert.StartsWith(Data + "/journal is a link or a mount point", refusal?.Message);
        Assert.Equal(before, Directory.GetFileSystemEntries(Data));
        AssertTargetIsAsItWas();
    }

    [Fact]
    public void A_mount_point_is_distinguished_from_a_directory()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        Assert.True(new OsDisk().IsLinkOrMountPoint("/proc"));
        Assert.False(new OsDisk().IsLinkOrMountPoint(Target));
        Assert.False(new OsDisk().IsLinkOrMountPoint(Data));
    }

    [Fact]
    public void Deleting_a_topic_removes_only_its_own_files_from_a_linked_directory()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        var state = new MemoryStateStore();
        using DataDirectory directory = Open(state);
        directory.CreatePartition("orders", Id, 1);
        Directory.CreateSymbolicLink(directory.PathOf("orders", Id, 0), Target);
        File.WriteAllText(SegmentName.PathOf(Target, Offset.Zero, SegmentName.Log), "records");
        directory.DeleteTopic("orders", Id, state);
        AssertTargetIsAsItWas();
    }

    [Fact]
    public void Emptying_the_tables_removes_only_their_files_from_a_linked_directory()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        using (DataDirectory directory = Open(new MemoryStateStore()))
        {
            Directory.CreateSymbolicLink(Data + "/tables", Target);
            directory.OpenTableStore().Dispose();
        }

        Open(new MemoryStateStore()).Dispose();
        AssertTargetIsAsItWas();
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private DataDirectory Open(IStateStore state)
    {
        DataDirectory directory = DataDirectory.Open(new OsDisk(), Data, Options).Value;
        directory.Attach(state);
        return directory;
    }

    private void AssertTargetIsAsItWas() => Assert.Equal(
        ["server.log", "table"], Directory.GetFiles(Target, "*", SearchOption.AllDirectories).Select(Path.GetFileName).Order());
}
