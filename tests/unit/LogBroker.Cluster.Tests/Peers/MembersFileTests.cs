using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Cluster.Tests;

/// <summary>The member list that an added node loads at startup.</summary>
public sealed class MembersFileTests : IDisposable
{
    private static readonly NodeId Founder = new(1);
    private static readonly NodeId Self = new(4);

    private readonly SimDisk _disk;
    private readonly SimStateStore _state;
    private readonly DataDirectory _directory;
    private readonly ClusterMembers _members = new(
        new ClusterId(Guid.NewGuid()),
        [new BootstrapVoter(Founder, new DirectoryId(Guid.NewGuid()))],
        [new ClusterNode(Founder, "[::1]:7071"), new ClusterNode(Self, "four:7071")],
        [new RemovedDirectory(new NodeId(2), new DirectoryId(Guid.NewGuid()))],
        812);

    public MembersFileTests()
    {
        var machine = new SimMachine();
        _disk = new SimDisk(machine);
        _directory = DataDirectory.Open(_disk, "/data", new DataDirectoryOptions(Self) { Joins = true }).Value;
        _state = new SimStateStore(machine);
        _ = _directory.Attach(_state);
        MembersFile.Write(_disk, _directory, _members);
    }

    [Fact]
    public void The_member_list_applies_once_the_directory_belongs_to_its_cluster()
    {
        Assert.Null(Load());
        _directory.Join(_members.Cluster, _members.BootstrapVoters);
        ClusterMembers read = Load()!;
        Assert.True(read.HasSameNodes(_members));
        Assert.Equal(812, read.Version);
    }

    [Fact]
    public void A_file_with_any_byte_changed_loads_the_stored_members_or_the_bootstrap_members()
    {
        _directory.Join(_members.Cluster, _members.BootstrapVoters);
        using IDiskFile file = _disk.Open(MembersFile.PathOf(_directory), DiskAccess.ReadWrite);
        var text = new byte[file.Length];
        _ = file.Read(0, text);
        ClusterMembers bootstrap = KnownNodes.OfBootstrap(_members.Cluster, _members.BootstrapVoters);
        for (int at = 0; at < text.Length; at++)
        {
            file.Write(at, [(byte)(text[at] ^ (1 << (at % 8)))]);
            ClusterMembers read = Load()!;
            Assert.True(read.Version == 812 ? read.HasSameNodes(_members) : read.HasSameNodes(bootstrap), $"byte {at}");
            file.Write(at, [text[at]]);
        }
    }

    [Fact]
    public void After_a_cluster_restore_any_member_list_in_the_metadata_log_is_newer()
    {
        _directory.Join(_members.Cluster, _members.BootstrapVoters);
        Restore();
        Assert.Equal(1, Load()!.Version);
    }

    [Fact]
    public void Each_restore_counts_once_also_when_a_crash_leaves_its_signal()
    {
        _directory.Join(_members.Cluster, _members.BootstrapVoters);
        Restore();
        Assert.Equal(1, Load()!.Restores);
        Restore();
        Assert.Equal(2, Load()!.Restores);

        // As after a crash that follows the write of the member list.
        _state.Write(new StateBatch().Put(StateKey.OfNode("restoring"u8), [0, 0, 0, 2]), sync: true);
        Restore();
        Assert.Equal(2, Load()!.Restores);
    }

    public void Dispose() => _directory.Dispose();

    private void Restore()
    {
        _disk.Open("/data/restored.signal", DiskAccess.CreateNew).Dispose();
        ClusterMembers? memberList = Load();
        Assert.True(RestoredCluster.RestoreIfSignaled(_disk, _directory, _state, ref memberList));
    }

    private ClusterMembers? Load()
    {
        Assert.Null(MemberListSync.Load(_disk, _directory, NullLogger.Instance, out ClusterMembers? memberList));
        return memberList;
    }
}
