using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Whole brokers whose metadata log is trimmed. Rules: docs/internals/replication.md and docs/internals/archive.md.</summary>
public sealed class SnapshotTests
{
    private static readonly TopicPartition Other = new("other", 0);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void TheMetadataLogAndSnapshotDoNotGrowWithHistory(int nodes)
    {
        const int PartBytes = 40;
        using ArchiveScript s = Start(nodes, partBytes: PartBytes);
        Trim(s, times: 3);
        int early = Controller(s).Snapshot!.Bytes;
        Trim(s, times: 12);
        MetadataLog metadata = Controller(s);
        Assert.InRange(metadata.Snapshot!.Bytes, 0, early * 1.2);
        Assert.InRange(metadata.Applied.Value - metadata.Replica.Log.Bounds.LogStart.Value, 0, early * 1.2 / PartBytes);

        RestartAll(s);
        s.Write(T, 1);
        Assert.Equal(Range(0, 4), s.Offsets(T));
    }

    /// <summary>KAFKA-14616, automq#1357. A node that crashes after its reset starts without metadata, and hosts nothing.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void R53_AnAbsentNodeDeletesWhatWasDeletedOrMovedMeanwhile(bool crashesAfterReset)
    {
        using ArchiveScript s = Start(nodes: 3);
        TopicId moved = s.Script.Create(Other.Topic).Id;
        TopicId deleted = Controller(s).State.Catalog.Find(T.Topic)!.Id;
        s.Script.Converge();
        SimNode absent = s.Script.Node(3);
        absent.Kill(LossMode.KeepAll);
        s.Script.Request(b => b.DeleteTopic(T.Topic, null, false, default));
        s.Script.Create(T.Topic);
        s.Script.Request<MovePlan>(b => new(b.Moves.Reassign([new WantedNodes(Other, [new NodeId(1)])], false, default)));
        Trim(s, times: 3);
        Assert.Contains(deleted, Controller(s).State.Deleted.Keys);
        Assert.True(HasFiles(absent, T, deleted) && HasFiles(absent, Other, moved));

        if (crashesAfterReset)
        {
            KillAfterReset(s, absent);
        }

        absent.Start();
        s.Until(() => !HasFiles(absent, T, deleted) && !HasFiles(absent, Other, moved));
        s.Write(T, 1);
        s.Script.Converge();
        Assert.Equal([0], s.Offsets(T));
        Trim(s, times: 2);
        Assert.DoesNotContain(deleted, Controller(s).State.Deleted.Keys);
    }

    [Fact]
    public void AWipedNodeAndANewNodeBeginAtTheSnapshot()
    {
        using ArchiveScript s = Start(nodes: 3);
        Trim(s, times: 2);
        SimNode wiped = s.Script.Node(2);
        wiped.Kill(LossMode.KeepAll);
        wiped.Wipe(disk: true, store: true);
        s.Cluster.Checks.Exempt(wiped.Id);
        wiped.Start();
        s.Script.Converge();
        Assert.NotNull(wiped.Broker!.Topics.Find(T.Topic));

        s.MoveToNewNode(T);
        Assert.Equal(Range(0, 3), s.Offsets(T));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void R51_AControllerThatCrashesInASnapshotTrimsNothing(int nodes)
    {
        using ArchiveScript s = Start(nodes, partBytes: 10); // several times as many parts as are in flight together
        Trim(s, times: 1);
        for (int parts = 1; parts <= 9; parts++)
        {
            MetadataLog metadata = Controller(s);
            SnapshotRange whole = metadata.Snapshot!;
            while (metadata.BytesAfterSnapshot < whole.Bytes)
            {
                Assert.True(s.Alter($"retention.bytes={1_000_000 + metadata.Applied.Value}").IsOk);
            }

            Offset before = metadata.Applied;
            s.Script.RunUntil(() => metadata.Applied > before + parts);
            Assert.Equal(whole, metadata.Snapshot);
            s.CrashLeader(ClusterLog);
            s.Until(() => Controller(s).Replica.Log.Bounds.LogStart > whole.Start);
            Assert.True(Controller(s).Snapshot!.Start > before + parts);
            Trim(s, times: 1);
        }

        RestartAll(s);
        Assert.Equal(Range(0, 3), s.Offsets(T));
    }

    [Fact]
    public void R54_ACoordinatorStillLearnsThatAForgottenTopicIsDeleted()
    {
        using ArchiveScript s = Start(nodes: 3);
        TopicId deleted = s.Script.Create(Other.Topic).Id;
        s.Script.Request(b => b.DeleteTopic(Other.Topic, null, false, default));
        Trim(s, times: 3);
        SimNode node = s.Cluster.InService.First(other => other != s.Leader(ClusterLog).Node);
        Assert.DoesNotContain(deleted, MetadataOf(node).State.Deleted.Keys);
        s.Until(() => IsDeleted(deleted));

        // A topic that is only newer than this node's metadata is not deleted.
        foreach (SimNode other in s.Cluster.InService.Except([node]))
        {
            s.Cluster.Network.Cut(other.Id, node.Id, resets: false);
        }

        TopicId newer = s.Script.Create(Other.Topic).Id;
        for (int check = 0; check < 100; check++)
        {
            Assert.False(IsDeleted(newer));
            s.Script.Run(100);
        }

        Assert.Null(node.Broker!.Topics.Find(newer));

        bool IsDeleted(TopicId topic) => s.Await(s.Begin(node, b => Task.FromResult(b.Cluster.IsDeleted(topic))));
    }

    [Fact]
    public void A18_TheBackupCanBeRestoredAtEveryMomentOfATrim()
    {
        using ArchiveScript lost = Start(nodes: 1);
        Register(lost, "kept");
        int deletedId = Register(lost, "deleted");
        Change(lost, new() { Subject = "deleted", Delete = new() });
        Change(lost, new() { Subject = "deleted", Delete = new() { Permanent = true } });
        lost.UntilUploaded();

        // The log start passes the backup's end, so a new backup must begin at the snapshot.
        lost.Store.Refuses = (_, _) => true;
        Trim(lost, times: 3);
        int newerId = Register(lost, "newer");
        List<SortedDictionary<string, byte[]>> moments = [];
        lost.Store.Refuses = (_, _) =>
        {
            if (moments.Count == 0 || moments[^1].Count != lost.Store.Objects.Count)
            {
                moments.Add(new(lost.Store.Objects, StringComparer.Ordinal));
            }

            return false;
        };
        lost.UntilUploaded();

        Assert.InRange(moments.Count, 2, 20);
        foreach (SortedDictionary<string, byte[]> objects in moments.Append(lost.Store.Objects))
        {
            using var restored = new ArchiveScript(nodes: 1, objects, seed: 2);
            Assert.Null(restored.Restore(new()).Error);
            SchemaCatalog schemas = restored.Cluster.Newest!.Schemas.Catalog;
            Assert.NotNull(restored.Cluster.Newest.Topics.Find(T.Topic));
            Assert.Single(schemas.Subject("kept").Versions);
            Assert.True(objects != lost.Store.Objects || (schemas.Find(newerId) is not null && schemas.Retired.Contains(deletedId)));
        }
    }

    /// <summary>Node 1 was reset and lacks the snapshot. The other survivor has older metadata, or the store has the snapshot.</summary>
    [Theory]
    [InlineData(2, false)]
    [InlineData(1, true)]
    public void R52_ASurvivorWithHalfASnapshotIsNotChosen(int survivors, bool usesStore)
    {
        using ArchiveScript s = Start(nodes: 5, isChecked: false, storesBackups: usesStore);
        s.Script.Request<MovePlan>(b => new(b.Moves.Reassign([new WantedNodes(T, [new(1), new(2), new(3)])], false, default)));
        s.Until(() => s.Cluster.InService.All(node => node.Broker!.Topics.Find(T.Topic)!.TargetOf(0) is null));
        s.Script.Run(1_000);
        s.Script.Node(1).Kill(LossMode.KeepAll);
        s.Script.Node(2).Kill(LossMode.KeepAll);
        s.Script.Create(Other.Topic);
        Trim(s, times: 2);
        s.UntilUploaded();
        KillAfterReset(s, s.Script.Node(1));

        NodeId[] staying = [.. Enumerable.Range(1, survivors).Select(id => new NodeId(id))];
        NodeId[] lost = [.. s.Cluster.Founders.Except(staying)];
        Array.ForEach(lost, node => s.Cluster.TakeOutOfService(s.Cluster.Node(node), LossMode.KeepAll));
        foreach (NodeId node in staying)
        {
            OfflineRecovery recovery = s.Recovery(node.Value);
            RecoveryPreview preview = recovery.Preview(lost, staying, TestContext.Current.CancellationToken).Value;
            Assert.Null(recovery.Request(preview, new Guid(node.Value, 0, 0, new byte[8])));
            s.Cluster.Node(node).Start();
        }

        s.Until(() => s.Cluster.InService.All(node => node.Broker is { NotReady: null }));
        Assert.Equal(Range(0, 3), s.Offsets(T));
        Assert.Equal(usesStore, s.Cluster.Newest!.Topics.Find(Other.Topic) is not null);
    }

    /// <summary>The state store has the log start, and the votes of the snapshot's partitions.</summary>
    [Fact]
    public void ASingleNodeThatLostItsStateStoreServesItsTopics()
    {
        using ArchiveScript s = Start(nodes: 1, isChecked: false);
        Trim(s, times: 2);
        s.Script.Node(1).Kill(LossMode.KeepAll);
        s.Script.Node(1).Wipe(disk: false, store: true);
        s.Script.Node(1).Start();
        s.Write(T, 1);
        Assert.Equal(Range(0, 4), s.Offsets(T));
    }

    [Fact]
    public void R52_ASingleNodeWithoutAWholeSnapshotDoesNotStart()
    {
        using ArchiveScript s = Start(nodes: 1, isChecked: false);
        Trim(s, times: 1);
        SimNode node = s.Script.Node(1);
        MetadataLog metadata = Controller(s);
        Assert.True(s.Await(s.Begin(node, _ => metadata.Replica.LogStart.DeleteRecords(metadata.Snapshot!.Start + 1, false))).IsOk);
        node.Kill(LossMode.KeepAll);
        node.MayDie = true;
        node.Start();
        s.Until(() => node.Refusal is not null);
        Assert.Contains("no whole snapshot", node.Refusal!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void ASingleNodeWithATrimmedLogGrowsIntoACluster()
    {
        var moves = new MoveScript(nodes: 1, spares: 2, prepare: cluster =>
        {
            cluster.IsStandalone = true;
            cluster.Settings = cluster.Settings with { MetadataSnapshotBytes = 1 };
        });
        moves.Until(() => MetadataOf(moves.Node(1)).Replica.Log.Bounds.LogStart > Offset.Zero, "the log is trimmed");
        moves.Node(1).Stop();
        moves.UntilStep(() => moves.Node(1).State == SimNodeState.Down);
        moves.Cluster.IsStandalone = false;
        moves.Node(1).Start();
        moves.Add(2, 3);
        moves.Reassign(1, 2, 3);
        moves.End("{1,2,3}");
    }

    [Fact]
    public void ThePreviewOfARecoveryReadsTheSnapshot()
    {
        using ArchiveScript s = Start(nodes: 3);
        SimNode survivor = s.Script.Node(1);
        survivor.Kill(LossMode.KeepAll);
        Trim(s, times: 2);
        survivor.Start();
        s.Script.Converge();
        survivor.Kill(LossMode.KeepAll);
        RecoveryPreview preview = s.Recovery(1).Preview([new(2), new(3)], null, TestContext.Current.CancellationToken).Value;
        Assert.Contains(preview.Partitions, partition => partition.Name == T);
    }

    /// <summary>A cluster with three records in <see cref="T"/>, whose snapshots have many parts.</summary>
    private static ArchiveScript Start(
        int nodes, long snapshotBytes = 1, bool isChecked = true, bool storesBackups = true, int partBytes = 40)
    {
        var s = new ArchiveScript(
            nodes,
            isChecked ? null : new(StringComparer.Ordinal),
            with: archive => archive with { StoresBackups = storesBackups, ObjectBytesMax = 600, BlockBytes = 300 },
            prepare: cluster =>
            {
                cluster.Settings = cluster.Settings with { MetadataSnapshotBytes = snapshotBytes, MetadataSnapshotPartBytes = partBytes };
                cluster.FetchBytesMax = 1;
            });
        s.Script.Create(T.Topic);
        s.Write(T, 3);
        return s;
    }

    private static MetadataLog MetadataOf(SimNode node) => node.Broker!.Cluster.Metadata;

    private static MetadataLog Controller(ArchiveScript s) => MetadataOf(s.Leader(ClusterLog).Node);

    private static bool HasFiles(SimNode node, TopicPartition partition, TopicId id) =>
        node.Disk.PeekHasDirectory($"/data/topics/{DataDirectory.NameOf(partition.Topic, id)}/{partition.Partition}");

    private static void Churn(ArchiveScript s)
    {
        s.Script.Create("passing");
        s.Script.Request(b => b.DeleteTopic("passing", null, false, default));
    }

    /// <summary>Creates and deletes topics until the given number of snapshots were written, and the log begins at the last.</summary>
    private static void Trim(ArchiveScript s, int times)
    {
        for (int i = 0; i < times; i++)
        {
            Offset before = Controller(s).Applied;
            do
            {
                Churn(s);
            }
            while (Controller(s) is { Snapshot: { } last } metadata && last.Start < before && metadata.BytesAfterSnapshot < last.Bytes);

            s.Until(() => Controller(s).Replica.Log.Bounds.LogStart >= before);
        }
    }

    private static void KillAfterReset(ArchiveScript s, SimNode node)
    {
        Offset start = Controller(s).Replica.Log.Bounds.LogStart;
        node.Start();
        s.Script.RunUntil(() => node.Broker?.Cluster.MetadataIfBootstrapped?.Replica.Log.Bounds.Flushed > start);
        Assert.True(MetadataOf(node).Replica.Log.Bounds.End < Controller(s).Snapshot!.End);
        node.Kill(LossMode.KeepAll);
    }

    private static void RestartAll(ArchiveScript s)
    {
        foreach (SimNode node in s.Cluster.InService)
        {
            node.Kill(LossMode.LoseUnsynced);
            node.Start();
        }

        s.Until(() => s.Cluster.InService.All(node => node.Broker is { NotReady: null }));
    }

    private static int Register(ArchiveScript s, string subject)
    {
        var key = Google.Protobuf.ByteString.CopyFromUtf8(subject.PadRight(16));
        var schema = new SchemaBody { Format = (int)SchemaFormat.Avro, Text = subject, Guid = key, Key = key, NormalizedKey = key };
        var register = new RegistryCommand.Types.Register { Schema = schema, CheckedCompatibility = (int)SchemaCompatibility.Backward };
        return Change(s, new() { Subject = subject, Register = register }).Id;
    }

    private static RegistryOutcome Change(ArchiveScript s, RegistryCommand command) =>
        s.Script.Request<RegistryOutcome>(b => new(b.Schemas.Change(command, default)));
}
