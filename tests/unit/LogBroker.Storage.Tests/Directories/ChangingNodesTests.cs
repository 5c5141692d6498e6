using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>
/// The data directory when cluster membership changes: which node may open it, its format, and deleted replicas (R39).
/// </summary>
public sealed class ChangingNodesTests
{
    private static readonly NodeId Self = new(1);
    private static readonly DataDirectoryOptions SingleNode = new(Self);
    private static readonly DataDirectoryOptions OfOne = SingleNode with { Voters = [Self] };
    private static readonly DataDirectoryOptions OfThree = SingleNode with { Voters = [Self, new(2), new(3)] };
    private static readonly DataDirectoryOptions Joining = SingleNode with { Joins = true };
    private static readonly TopicId Topic = new(Guid.Parse("01234567-89ab-cdef-0123-456789abcdef"));
    private static readonly PartitionId Moved = new(Topic, 1);

    [Fact]
    public void The_format_version_rises_once_and_only_on_request()
    {
        var node = new Node();
        Assert.Equal(1, node.Start(SingleNode).Meta.FormatVersion);
        DataDirectory directory = node.Start(SingleNode);
        MetaFile before = directory.Meta;
        Assert.Equal(1, before.FormatVersion);
        Parallel.For(0, 4, _ => directory.RaiseFormatTo(MetaFile.TransactionsFormatVersion));
        long operations = node.Machine.Operations;
        directory.RaiseFormatTo(MetaFile.TransactionsFormatVersion);
        Assert.Equal(operations, node.Machine.Operations);
        Assert.Equal(before with { FormatVersion = 4 }, node.Start(SingleNode).Meta);
    }

    [Fact]
    public void A_node_that_joined_later_starts_with_any_member_list_but_not_as_a_single_node()
    {
        var node = new Node();
        DataDirectory directory = node.Start(Joining);
        Assert.False(directory.Meta.IsBootstrapped || directory.Meta.IsSingleNode);
        BootstrapVoter[] founders = [new(new NodeId(7), new DirectoryId(Guid.NewGuid()))];
        directory.Join(new ClusterId(Guid.NewGuid()), founders);
        foreach (DataDirectoryOptions options in (DataDirectoryOptions[])[Joining, OfOne, OfThree])
        {
            Assert.Equal(founders, node.Start(options).Meta.BootstrapVoters);
        }

        Assert.Contains("--join", node.Refusal(SingleNode), StringComparison.Ordinal);
    }

    [Fact]
    public void A_single_node_cannot_join_another_cluster()
    {
        var node = new Node();
        MetaFile before = node.Start(SingleNode).Meta;
        Assert.Contains("--cluster 1@HOST:PORT", node.Refusal(OfThree), StringComparison.Ordinal);
        Assert.Contains("empty data directory", node.Refusal(OfOne with { Joins = true }), StringComparison.Ordinal);
        Assert.Equal(before, node.Start(SingleNode).Meta);
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void Converting_a_single_node_to_a_cluster_of_one_survives_a_crash_at_any_operation(LossMode mode)
    {
        int crashes = 0;
        for (bool isDone = false; !isDone;)
        {
            var node = new Node();
            MetaFile singleNode = node.Start(SingleNode).Meta;
            isDone = node.Survives(++crashes, mode, () => node.Start(OfOne));
            MetaFile meta = node.Start(OfOne).Meta;
            Assert.Equal((singleNode.ClusterId, false, 1), (meta.ClusterId, meta.IsSingleNode, meta.FormatVersion));
            Assert.Equal([new BootstrapVoter(Self, singleNode.DirectoryId)], meta.BootstrapVoters);
            Assert.Equal(singleNode.DirectoryId, meta.DirectoryId);
            Assert.Contains("start with --cluster 1@HOST:PORT", node.Refusal(SingleNode), StringComparison.Ordinal);
        }

        Assert.InRange(crashes, 6, 30);
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Reordered)]
    public void R39_a_recreated_replica_inherits_no_state_from_the_deleted_one(LossMode mode)
    {
        int crashes = 0;
        for (bool isDone = false; !isDone;)
        {
            var node = new Node();
            DataDirectory directory = node.Start(OfThree);
            LogPosition end = node.Write(directory, Moved);
            node.State.Write(
                new StateBatch().Put(StateKey.Of(Moved, StateKind.HardState), [1]).Put(StateKey.Of(Moved, StateKind.ReplicaIdentity), [2]),
                sync: true);
            isDone = node.Survives(++crashes, mode, () => directory.DeletePartition("orders", Topic, Moved.Index, node.State));

            directory = node.Start(OfThree);
            bool isThere = directory.ListPartitions().Count > 0;
            Assert.False(isThere && isDone);
            Assert.True(isThere || node.KindsOf(Moved) is [StateKind.ReplicaIdentity]);
            Assert.DoesNotContain(node.Disk.AllFiles, f => f.Contains("~deleted", StringComparison.Ordinal));
            using (PartitionLog log = node.OpenLog(directory, Moved))
            {
                Assert.Equal(isThere ? end : LogPosition.Zero, log.Bounds.Appended);
            }

            directory.DeletePartition("orders", Topic, Moved.Index, node.State);
            Assert.Equal([StateKind.ReplicaIdentity], node.KindsOf(Moved));
            Assert.Empty(node.Disk.List(directory.TopicsPath));
        }

        Assert.InRange(crashes, 8, 40);
    }

    [Fact]
    public void Deleting_a_replica_leaves_the_other_partitions_of_its_topic()
    {
        var node = new Node();
        DataDirectory directory = node.Start(OfThree);
        var stays = new PartitionId(Topic, 10);
        LogPosition end = node.Write(directory, stays);
        StateKind?[] kinds = node.KindsOf(stays);
        _ = node.Write(directory, Moved);
        directory.DeletePartition("orders", Topic, Moved.Index, node.State);
        Assert.Equal(kinds, node.KindsOf(stays));
        directory = node.Start(OfThree);
        Assert.Equal(stays.Index, Assert.Single(directory.ListPartitions()).Index);
        using PartitionLog log = node.OpenLog(directory, stays);
        Assert.Equal(end, log.Bounds.Appended);
    }

    /// <summary>A simulated machine with a data directory.</summary>
    private sealed class Node
    {
        public Node()
        {
            Disk = new SimDisk(Machine);
            State = new SimStateStore(Machine);
        }

        public SimMachine Machine { get; } = new();

        public SimDisk Disk { get; }

        public SimStateStore State { get; }

        /// <summary>Starts after a power cut.</summary>
        public DataDirectory Start(DataDirectoryOptions options)
        {
            DataDirectory directory = Open(options).Value;
            _ = directory.Attach(State);
            return directory;
        }

        public string? Refusal(DataDirectoryOptions options) => Open(options).Error?.Message;

        /// <summary>Runs a step with a crash at the given operation. Returns true if the step finished before that operation.</summary>
        public bool Survives(int operation, LossMode mode, Action step)
        {
            Machine.CrashAt = Machine.Operations + operation;
            Exception? thrown = Record.Exception(step);
            Assert.True(thrown is null or SimulatedCrashException, thrown?.ToString());
            Machine.Restart(mode, new Random(operation));
            return thrown is null;
        }

        public StateKind?[] KindsOf(PartitionId id) => [.. State.Scan(StateKey.OfPartition(id)).Select(e => StateKey.KindOf(e.Key))];

        public PartitionLog OpenLog(DataDirectory directory, PartitionId id)
        {
            var space = new DiskSpaceGuard(Disk, directory.Path, 0);
            var env = new LogEnvironment(Disk, State, new RecordedFailure(), space, new StorageMetrics(), TimeProvider.System);
            string path = directory.CreatePartition("orders", id.Topic, id.Index);
            LogOpening opening = PartitionLog.Open(env, id, path, new TopicConfig { SegmentBytesMax = 1024 }, new LogOpenOptions(1));
            Assert.Null(opening.CloseReason);
            return opening.Log!;
        }

        /// <summary>Writes a log of two segments after a reset, closes it, and returns its end.</summary>
        public LogPosition Write(DataDirectory directory, PartitionId id)
        {
            PartitionLog log = OpenLog(directory, id);
            log.Reset(new LogPosition(new Epoch(3), new Offset(50)), TestVoterSets.Of(3));
            Assert.Null(log.Append([TestBatches.Of(5, 100), TestBatches.Of(5, 100)], new Epoch(3), 1).Error);
            log.Close();
            return log.Bounds.Appended;
        }

        private Result<DataDirectory> Open(DataDirectoryOptions options)
        {
            long? crashAt = Machine.CrashAt;
            Machine.Restart(LossMode.LoseUnsynced, new Random(0));
            Machine.CrashAt = crashAt;
            return DataDirectory.Open(Disk, "/data", options);
        }
    }
}
