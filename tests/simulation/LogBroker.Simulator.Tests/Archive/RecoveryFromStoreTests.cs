using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Nodes 2 and 3 are lost, and the store has more than node 1, which was down. Rules: docs/internals/archive.md.</summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class RecoveryFromStoreTests
{
    private const string Kept = "remote.storage.enable=true retention.ms=-1";

    private static readonly TopicPartition Table = new("table", 0);
    private static readonly TopicPartition Later = new("later", 0);

    [Fact]
    public async Task A21_RecordsTablesTopicsAndOffsetsAreRecoveredFromTheStore()
    {
        using ArchiveScript s = LoseMajority();
        using var store = new SimObjectStore { Objects = s.Store.Objects };
        RecoveryPreview plan = (await Request(s).WithStore(store, TestContext.Current.CancellationToken)).Value;
        Assert.Equal(
            ["t FromArchive 30", "table FromArchive 15"],
            plan.Partitions.Where(p => !TopicName.IsInternal(p.Name.Topic))
                .Select(p => $"{p.Name.Topic} {p.Outlook} {p.StoredEnd}").Order());
        s.Script.Node(1).Start();
        AssertHasAll(s);

        Rejoin(s);
        foreach (TopicPartition partition in new[] { T, Table, Later })
        {
            s.CrashLeader(partition);
        }

        s.UntilUploaded();
        Assert.Equal(Range(0, 31), s.Offsets(T));
        Assert.Equal(16, s.Read(Table).Count);
    }

    [Fact]
    public void A21_ASurvivorThatCrashesAtAnyStepGetsTheSameResult()
    {
        for (int operations = 5, step = 0; ; operations += 23, step++)
        {
            using ArchiveScript s = LoseMajority();
            Request(s);
            SimNode survivor = s.Script.Node(1);
            survivor.Start();
            survivor.KillInOperation(operations, Enum.GetValues<LossMode>()[step % Enum.GetValues<LossMode>().Length]);
            s.Until(() => survivor.State == SimNodeState.Down || survivor.Broker is { NotReady: null });
            if (survivor.State != SimNodeState.Down)
            {
                Assert.InRange(step, 5, int.MaxValue);
                return;
            }

            survivor.Start();
            AssertHasAll(s);
        }
    }

    [Fact]
    public void A21_TwoLaggingSurvivorsContinueFromTheEndOfTheArchive()
    {
        using ArchiveScript s = LoseMajority(nodes: 5, survivors: 2);
        foreach (int node in new[] { 1, 2 })
        {
            Request(s, node, survivors: 2);
            s.Script.Node(node).Start();
        }

        AssertHasAll(s);
        Rejoin(s, survivors: 2);
    }

    [Fact]
    public void A21_ALeaderThatLacksTheRecordOfTheRecoveryDoesNotTakeItsBackupForAnotherHistory()
    {
        using var s = new ArchiveScript(nodes: 5, objects: new(StringComparer.Ordinal));
        s.Script.Request(b => b.CreateTopic(
            new CreateTopicCommand(Table.Topic, 1, 5, Pairs("cleanup.policy=compact"), Table.Topic, false), default));
        ProducerIdentity producer = s.Script.Request(b => b.InitProducer(null, default));
        s.Script.Converge();
        s.Script.Node(1).Kill(LossMode.LoseUnsynced);
        s.Script.Node(2).Kill(LossMode.LoseUnsynced);
        Assert.Null(s.TryWrite(Table, s.Script.Batch(1, producer, sequence: 0, key: "k")).Error);
        s.Until(() => s.Status(Table).ArchivedEndOffset == 1);
        KillAll(s, survivors: 2);
        foreach (int node in new[] { 1, 2 })
        {
            Request(s, node, survivors: 2);
            s.Script.Node(node).Start();
        }

        // The metadata needs both survivors, and the table only the first.
        s.Script.RunUntil(() => s.Script.Node(1).Broker?.Hosted.Find(Table.Topic)?.Partitions[0].Replica?.View.Serves == true);
        SimNode other = s.Script.Node(2);
        other.Kill(LossMode.LoseUnsynced);
        s.Until(() => s.Status(Table).Problem.Length > 0);
        Assert.False(s.Status(Table).HasOtherHistory);

        other.Start();
        Assert.Equal(new Offset(1), s.TryWrite(Table, "new", "new").BaseOffset);
        s.Until(() => s.Status(Table) is { ArchivedEndOffset: 2, Problem: "" });
    }

    /// <summary>The recovery took the topic for one without objects, and gave the offsets of stored records to new ones.</summary>
    [Theory]
    [InlineData("retention.ms=-1", Kept)]
    [InlineData("retention.ms=-1", "cleanup.policy=compact")]
    [InlineData(null, Kept)]
    [InlineData(null, "cleanup.policy=compact")]
    public void A26_NoObjectIsStoredThatARecoveryWouldNotFind(string? createdWith, string stored)
    {
        using var s = new ArchiveScript(objects: new(StringComparer.Ordinal));
        void Create(string config) => s.Script.Request(b => b.CreateTopic(
            new CreateTopicCommand(T.Topic, 1, 3, Pairs(config), T.Topic, false), default));
        if (createdWith is not null)
        {
            Create(createdWith);
        }

        s.Until(() => s.Cluster.Registered.Count() == 3);
        s.Until(() => s.Status(ClusterLog) is { IsListed: true } log && log.ArchivedEndOffset == log.HighWatermark);
        s.Script.Node(1).Kill(LossMode.LoseUnsynced);
        string metadata = $"/{MetadataPartition.TopicId}/";
        s.Store.Refuses = (operation, key) => operation == "put" && key.Contains(metadata, StringComparison.Ordinal);
        if (createdWith is null)
        {
            Create(stored);
        }
        else
        {
            s.Until(() => s.Alter(stored).IsOk);
        }

        s.Write(T, 5, i => $"key {i}");
        s.Script.Run(30_000);
        s.Until(() => s.Status(T).Problem.Contains("waits until the backup of the metadata", StringComparison.Ordinal));
        Assert.DoesNotContain(s.Store.Objects.Keys, key => key.Contains(s.FolderOf(T.Topic), StringComparison.Ordinal));

        s.Store.Refuses = null;
        s.Until(() => s.Status(T).ArchivedEndOffset == 5);
        KillAll(s, survivors: 1);
        Request(s);
        s.Script.Node(1).Start();
        Assert.Equal(Range(0, 5), s.Offsets(T));
    }

    [Fact]
    public void A21_ARecoveryWaitsForAnUnavailableStore()
    {
        using ArchiveScript s = LoseMajority();
        Request(s);
        s.Store.IsUnmounted = true;
        s.Script.Node(1).Start();
        int requests = s.Store.Requests["list"];
        s.Until(() => s.Store.Requests["list"] > requests + 5);
        Assert.NotNull(s.Script.Node(1).Broker!.NotReady);

        s.Store.IsUnmounted = false;
        AssertHasAll(s);
    }

    [Fact]
    public void A21_WithoutTheArchiveItsRecordsAreKeptAsAnotherHistory()
    {
        using ArchiveScript s = LoseMajority();
        Request(s);
        s.Store.IsUnmounted = true;
        s.Script.Node(1).Start();
        s.Script.Run(3_000);
        s.Script.Node(1).Stop();
        s.Until(() => s.Script.Node(1).State == SimNodeState.Down);
        string[] keys = [.. s.Store.Objects.Keys];

        Request(s, withoutArchive: true);
        s.Script.Node(1).Start();
        Assert.Equal(new Offset(10), s.TryWrite(T, null, "new").BaseOffset);
        Assert.Equal(new Offset(5), s.TryWrite(Table, "new", "new").BaseOffset);
        s.Store.IsUnmounted = false;
        s.Until(() => s.Status(T).HasOtherHistory && s.Status(Table).HasOtherHistory && s.Status(ClusterLog).HasOtherHistory);
        s.Script.Run(60_000);
        Assert.Subset(s.Store.Objects.Keys.ToHashSet(), keys.ToHashSet());

        s.ResolveHistories();
        s.UntilUploaded();
        Assert.Equal(Range(0, 11), s.Offsets(T));
    }

    [Fact]
    public void A21_ASurvivorOfAnotherHistoryKeepsItsRecords()
    {
        using ArchiveScript s = LoseMajority();
        Request(s, withoutArchive: true);
        s.Script.Node(1).Start();
        Assert.Equal(new Offset(10), s.TryWrite(T, null, "new").BaseOffset);
        s.Until(() => s.Status(T).HasOtherHistory);
        s.Script.Node(1).Stop();
        s.Until(() => s.Script.Node(1).State == SimNodeState.Down);

        Request(s);
        s.Script.Node(1).Start();
        s.Until(() => s.Status(T).HasOtherHistory);
        Assert.Equal("new", Encoding.UTF8.GetString(Assert.Single(s.Read(T, 10)).Value!.Value.Span));
    }

    [Fact]
    public void A21_ASurvivorThatHasMoreThanTheStoreKeepsItsFiles()
    {
        using var s = new ArchiveScript(nodes: 3, objects: new(StringComparer.Ordinal));
        s.Script.Create(T.Topic, 1, Pairs(Kept));
        s.Write(T, 10);
        s.UntilUploaded();
        s.Store.IsUnmounted = true;
        s.Write(T, 5);
        s.Script.Run(1_000);
        KillAll(s, survivors: 1);
        s.Store.IsUnmounted = false;

        Request(s);
        s.Script.Node(1).Start();
        s.Until(() => s.Status(T) is { ArchivedEndOffset: 15, LocalStartOffset: 0, Problem: "" });
    }

    /// <summary>Uploads failed once all objects were deleted (redpanda#8945), and a restart moved the start (KAFKA-15351).</summary>
    [Theory]
    [InlineData(20)]
    [InlineData(30)]
    public void A21_TheStoresStartHoldsAndUploadsContinueEvenIfAllObjectsWereDeleted(long start)
    {
        using ArchiveScript s = LoseMajority(last: lost =>
        {
            Assert.Null(lost.Call(T, b => b.DeleteRecords(T, new Offset(start), false, default)).Error);
            lost.Script.Run(1_000);
        });
        Request(s);
        s.Script.Node(1).Start();
        Assert.Equal(new Offset(30), s.TryWrite(T, null, "new").BaseOffset);
        s.CrashLeader(T);

        s.Until(() => s.Status(T) is { ArchivedEndOffset: 31, Problem: "" });
        Assert.Equal(new Offset(start), s.Find(LogQueryKind.AfterStart).Value.Offset);
        Assert.Equal(Range(start, 31 - (int)start), s.Offsets(T, start));
    }

    /// <summary>The survivors have 10 of 30 records of "t", 5 of 15 keys of "table", no topic "later", and an old offset of "g".</summary>
    private static ArchiveScript LoseMajority(int nodes = 3, int survivors = 1, Action<ArchiveScript>? last = null)
    {
        var s = new ArchiveScript(nodes, objects: new(StringComparer.Ordinal));
        void Create(TopicPartition partition, string config) => s.Script.Request(b => b.CreateTopic(
            new CreateTopicCommand(partition.Topic, 1, nodes, Pairs(config), partition.Topic, false), default));
        void Commit(long offset)
        {
            s.Script.Request(b => b.Groups.FindCoordinator("g", default));
            s.Script.Request(b => b.Groups.Commit(new OffsetCommit("g", "", -1, [new OffsetToStore(T, offset, -1, "")]), default));
        }

        Create(T, Kept);
        Create(Table, "cleanup.policy=compact");
        s.Write(T, 10);
        s.Write(Table, 5, i => $"early {i}");
        Commit(3);
        s.UntilUploaded();
        s.Script.Run(1_000);
        foreach (SimNode survivor in s.Cluster.InService.Take(survivors))
        {
            survivor.Kill(LossMode.LoseUnsynced);
        }

        Create(Later, Kept);
        s.Write(Later, 4);
        s.Write(T, 20);
        ProducerIdentity producer = s.Script.Request(b => b.InitProducer(null, default));
        for (int i = 0; i < 10; i++)
        {
            Assert.Null(s.TryWrite(Table, s.Script.Batch(1, producer, sequence: i, key: $"late {i}")).Error);
        }

        if (nodes == 3)
        {
            Commit(25);
        }

        s.Script.Run(1_000);
        s.UntilUploaded();
        last?.Invoke(s);
        KillAll(s, survivors);
        return s;
    }

    private static void KillAll(ArchiveScript s, int survivors)
    {
        foreach (SimNode lost in s.Cluster.InService.Skip(survivors).ToArray())
        {
            s.Cluster.TakeOutOfService(lost, LossMode.LoseUnsynced);
            lost.Wipe(disk: true, store: true);
        }

        foreach (SimNode survivor in s.Cluster.InService.Where(node => node.State != SimNodeState.Down))
        {
            survivor.Kill(LossMode.LoseUnsynced);
        }
    }

    private static RecoveryPreview Request(ArchiveScript s, int node = 1, int survivors = 1, bool withoutArchive = false)
    {
        OfflineRecovery recovery = s.Recovery(node);
        RecoveryPreview plan = recovery.Preview([.. s.Cluster.Founders.Skip(survivors)], survivors: null, default).Value;
        Assert.Null(recovery.Request(plan, new Guid(s.Cluster.Random.Next(), 0, 0, new byte[8]), withoutArchive));
        return plan;
    }

    private static void Rejoin(ArchiveScript s, int survivors = 1)
    {
        foreach (NodeId lost in s.Cluster.Founders.Skip(survivors))
        {
            s.Cluster.TakeIntoService(s.Cluster.Node(lost));
        }

        s.Until(() => s.Script.Node(1).Broker!.Cluster.Metadata.State.Partitions.All(partition => partition.Target is null));
    }

    /// <summary>Also writes one more record to each topic, which must reach the store.</summary>
    private static void AssertHasAll(ArchiveScript s)
    {
        Assert.Equal(Range(0, 30), s.Offsets(T));
        Assert.Equal(Range(0, 4), s.Offsets(Later));
        Assert.Equal(15, s.Read(Table).DistinctBy(record => Encoding.UTF8.GetString(record.Key!.Value.Span)).Count());
        Assert.Equal(new Offset(30), s.TryWrite(T, null, "new").BaseOffset);
        Assert.Equal(new Offset(15), s.TryWrite(Table, "new", "new").BaseOffset);
        s.Until(() => s.Status(T).ArchivedEndOffset == 31 && s.Status(Table).ArchivedEndOffset == 16);
        s.UntilUploaded();
        Assert.Empty(s.Verify().Faults);
        if (s.Cluster.Founders.Count == 3)
        {
            Assert.Equal(25, Assert.Single(s.Script.Request(b => b.Groups.FetchCommitted("g", [T], default))).Offset);
        }
    }
}
