using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A simulated cluster is restored from the store of another. Rules: docs/internals/archive.md.</summary>
public sealed class RestoreTests
{
    private const long Gap = 1_000_000_000;
    private const long GapWithoutObjects = 1_000_000_000_000;

    private static readonly TopicPartition Table = new("table", 0);
    private static readonly TopicPartition Plain = new("plain", 0);
    private static readonly string Golden = Path.Combine(RepositoryRoot.Path, "tests", "golden", "archive-v1");

    [Theory]
    [InlineData(3, 3)]
    [InlineData(3, 1)]
    [InlineData(1, 3)]
    public void A19_TopicsRecordsTablesOffsetsAndAclsAreRestored(int nodesBefore, int nodesAfter)
    {
        using ArchiveScript lost = Filled(nodesBefore);
        using var s = new ArchiveScript(nodesAfter, lost.Store.Objects, seed: 2);
        RestoreClusterResponse planned = s.Restore(new() { ValidateOnly = true }).Value;
        Assert.Null(s.Cluster.Newest!.Topics.Find(T.Topic));
        Assert.Equal(planned, AssertRestores(s));
        Assert.Equal(nodesAfter < nodesBefore, planned.Source.Losses.Any(l => l.Contains("fewer replicas", StringComparison.Ordinal)));
    }

    [Fact]
    public void A19_LimitsAreRestoredAndStopNoTopic()
    {
        var limits = new PrefixLimits(PrefixLimits.AllTopics) { PartitionsMax = 0, ReplicasMin = 3 };
        using ArchiveScript lost = Filled(nodes: 1, limits: limits);
        using var s = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        SetLimits(s, new PrefixLimits(T.Topic) { PartitionsMax = 0 });
        Assert.True(s.Restore(new()).IsOk);
        var restored = s.Leader(ClusterLog).Node.Broker!;
        Assert.NotNull(restored.Topics.Find(T.Topic));
        Assert.Equal([limits, new PrefixLimits(T.Topic) { PartitionsMax = 0 }], restored.Cluster.TopicLimits.All);
    }

    [Fact]
    public void A19_AMirroredAclIsRestoredWithItsSourceAndItsFeature()
    {
        using ArchiveScript lost = Filled(nodes: 1, aclSource: "east");
        using var s = new ArchiveScript(nodes: 3, lost.Store.Objects, seed: 2);
        AssertRestores(s);
        var restored = s.Leader(ClusterLog).Node.Broker!;
        Assert.Equal(["east"], Assert.Single(restored.Access.State.MirrorSources).Value);
        Assert.Contains(ClusterFeature.MirroredAcls, restored.Features.InUse);
    }

    /// <summary>With LOGBROKER_RECORD_ARCHIVE=1 it writes the store instead; do that only for a new version of the format.</summary>
    [Fact]
    public void AStoreOfTheFirstFormatIsRestored()
    {
        if (Environment.GetEnvironmentVariable("LOGBROKER_RECORD_ARCHIVE") == "1")
        {
            using ArchiveScript lost = Filled(nodes: 1);
            Directory.CreateDirectory(Golden);
            File.WriteAllLines(
                Path.Combine(Golden, "objects.txt"),
                lost.Store.Objects.Select(o => $"{o.Key} {Convert.ToBase64String(o.Value)}".TrimEnd()));
        }

        var objects = File.ReadLines(Path.Combine(Golden, "objects.txt")).Select(line => line.Split(' '))
            .ToDictionary(parts => parts[0], parts => Convert.FromBase64String(parts.ElementAtOrDefault(1) ?? ""));
        using var s = new ArchiveScript(nodes: 1, new(objects, StringComparer.Ordinal), seed: 2);
        AssertRestores(s);
    }

    [Fact]
    public void A19_ADrillBesideTheRunningClusterChangesNothingOfItAndCannotTakeItOver()
    {
        using ArchiveScript running = Filled(nodes: 1);
        using var drill = new ArchiveScript(nodes: 1, running.Store.Objects, seed: 2);
        AssertRestores(drill);
        running.Write(T, 10);
        running.Script.Create("newer");
        running.UntilOnlyArchived(T);
        running.UntilUploaded();
        string prefix = $"{running.Cluster.Newest!.ClusterId}/";
        string[] Keys() => [.. running.Store.Objects.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))];
        string[] before = Keys();

        drill.CrashLeader(T);
        Assert.Equal([.. Range(5, 15), 20 + Gap], drill.Offsets(T, 5));
        Assert.Contains("has changed since", drill.Restore(new() { TakeOver = true }).Error!.Message);
        Assert.True(drill.Call(T, b => b.DeleteRecords(T, new Offset(18), false, default)).IsOk);
        drill.Script.Request(b => b.DeleteTopic(T.Topic, null, false, default));
        drill.Script.Run(30_000);
        Assert.Equal(before, Keys());
        Assert.Equal(Range(5, 25), running.Offsets(T, 5));
    }

    [Fact]
    public void A19_AClusterThatTookOverItsSourceCanItselfBeRestoredAndDeletesFromBothOrigins()
    {
        using ArchiveScript first = Filled(nodes: 1);
        using var second = new ArchiveScript(nodes: 1, first.Store.Objects, seed: 2);
        AssertRestores(second);
        second.UntilUploaded();
        using var third = new ArchiveScript(nodes: 1, first.Store.Objects, seed: 3);
        Assert.Contains("backups of 2 clusters", third.Restore(new()).Error!.Message);
        Assert.True(second.Restore(new() { TakeOver = true }).Value.Source.IsTakenOver);
        second.UntilUploaded();

        Assert.Equal($"{second.Cluster.Newest!.ClusterId}", third.Restore(new() { TakeOver = true, Gap = 10 }).Value.Source.ClusterId);
        third.Write(T, 1);
        Assert.Equal([.. Range(5, 15), 20 + Gap, 21 + Gap + 10], third.Offsets(T, 5));
        third.UntilOnlyArchived(T);
        Assert.Empty(third.Verify().Faults);
        Assert.True(third.Call(T, b => b.DeleteRecords(T, Offset.None, false, default)).IsOk);
        third.Until(() => third.ArchivedKeys().Length == 0);
    }

    [Fact]
    public void A19_ARestoreWhoseControllerDiesAtAnyMomentIsRepeatedToTheSameResult()
    {
        using ArchiveScript lost = Filled(nodes: 1);
        for (int records = 1; records <= 9; records += 2)
        {
            using var s = new ArchiveScript(nodes: 3, new(lost.Store.Objects, StringComparer.Ordinal), seed: 2);
            s.Until(() => s.Cluster.Registered.Count() == 3 && s.Leader(ClusterLog).Node.Broker!.Nodes.Count == 3);
            s.Script.Run(1_000);
            (SimNode controller, Offset end) = s.Leader(ClusterLog);
            _ = s.Begin(controller, b => b.Archive.Restore(new RestoreClusterRequest { Url = s.Store.Url }, default));
            s.Script.RunUntil(() => s.Leader(ClusterLog).End >= end + records);
            s.CrashLeader(ClusterLog);
            AssertRestores(s);
        }
    }

    [Fact]
    public void A19_ACompactedTopicRefusesProducersUntilItIsLoadedAndAnyLeaderResumesTheLoad()
    {
        using ArchiveScript lost = Filled(nodes: 3);
        using var s = new ArchiveScript(nodes: 3, lost.Store.Objects, seed: 2);
        string table = lost.FolderOf(Table.Topic);
        s.Store.Refuses = (operation, key) => operation == "get" && key.Contains(table, StringComparison.Ordinal);
        Assert.True(s.Restore(new()).IsOk);
        Assert.Contains("is being restored", s.TryWrite(Table, "k", "v").Error!.Message);
        s.CrashLeader(Table);
        s.Store.Refuses = null;
        AssertRestores(s);
    }

    [Fact]
    public void A19_ATopicKeepsTheRetentionThatItsClustersDefaultsOrItsQueuesGaveIt()
    {
        using var lost = new ArchiveScript(nodes: 1);
        lost.RestartWith(defaults => defaults with { RetentionMs = -1 });
        lost.Script.Create("kept", 1, Pairs("remote.storage.enable=true"));
        lost.Script.Create("jobs", 1, Pairs("remote.storage.enable=true retention.ms=1000 retention.queues=wait"));
        lost.Script.Request(
            b => b.Queues.Change(new QueueChange("work", QueueChangeMode.CreateOrUpdate) { AddTopics = ["jobs"] }, default));
        var jobs = new TopicPartition("jobs", 0);
        lost.Write(jobs, 3);
        lost.UntilUploaded();

        using var s = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        Assert.True(s.Restore(new()).IsOk);
        Assert.Equal(-1, s.Cluster.Newest!.Topics.Find("kept")!.Config.RetentionMs);
        Assert.Equal(1_000, s.Cluster.Newest!.Topics.Find("jobs")!.Config.RetentionMs);
        s.Script.Run(30_000);
        Assert.Equal([0, 1, 2], s.Offsets(jobs));
    }

    [Fact]
    public void A19_AClusterThatIsLostBeforeItsFirstBackupsIsRestoredFromThoseOfItsSource()
    {
        using ArchiveScript first = Filled(nodes: 1);
        using var second = new ArchiveScript(nodes: 1, first.Store.Objects, seed: 2);
        string table = first.FolderOf(Table.Topic);
        second.Store.Refuses = (operation, key) => operation == "put" && key.Contains(table, StringComparison.Ordinal);
        Assert.True(second.Restore(new() { TakeOver = true }).IsOk);
        second.Until(() => second.Status(ClusterLog) is { IsListed: true } status && status.ArchivedEndOffset == status.HighWatermark);

        using var third = new ArchiveScript(nodes: 1, first.Store.Objects, seed: 3);
        RestoreClusterResponse report = third.Restore(new()).Value;
        Assert.Equal($"{second.Cluster.Newest!.ClusterId}", report.Source.ClusterId);
        Assert.Equal(["early", "late"], report.Groups.Select(group => group.Group));
        third.Until(() => third.Leader(Table).End.Value == 5 + (2 * Gap));
        Assert.Contains(third.Read(Table), record => Text(record.Value) == "4");
    }

    [Fact]
    public void A19_ARepeatListsTheGroupsUntilTheClientHasStoredThem()
    {
        using ArchiveScript lost = Filled(nodes: 1);
        using var s = new ArchiveScript(nodes: 3, lost.Store.Objects, seed: 2);
        Assert.Contains("no restore has finished", s.Restore(new() { GroupsStored = true }).Error!.Message);
        Assert.Equal(2, s.Restore(new()).Value.Groups.Count);
        Assert.Equal(2, s.Restore(new()).Value.Groups.Count);

        Assert.True(s.Restore(new() { GroupsStored = true }).IsOk);
        s.CrashLeader(ClusterLog);
        Assert.Empty(s.Restore(new() { TakeOver = true }).Value.Groups);
        Assert.Empty(s.Restore(new()).Value.Groups);
    }

    [Fact]
    public void A19_AMissingObjectOfABackupIsReported()
    {
        using var lost = new ArchiveScript(nodes: 1);
        lost.Script.Create(Table.Topic, 1, Pairs("cleanup.policy=compact"));
        for (int round = 0; round < 3; round++)
        {
            lost.Write(Table, 1, _ => $"key {round}");
            lost.UntilUploaded();
        }

        string table = lost.FolderOf(Table.Topic);
        lost.Store.Objects.Remove(lost.Store.Objects.Keys.Where(key => key.Contains(table, StringComparison.Ordinal)).ElementAt(1));
        using var s = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        Assert.StartsWith(
            "The backup of partition table/0 lacks offsets 1 to 1, so it is restored only up to offset 1",
            s.Restore(new()).Value.Source.Losses[0]);
    }

    [Fact]
    public void A19_ASourceThatHasOnlyTakenRecordsSinceADrillIsNotTakenOver()
    {
        using ArchiveScript running = Filled(nodes: 1);
        using var drill = new ArchiveScript(nodes: 1, running.Store.Objects, seed: 2);
        AssertRestores(drill);
        running.Write(T, 1);
        running.UntilUploaded();
        Assert.Contains("has changed since", drill.Restore(new() { TakeOver = true }).Error!.Message);
    }

    [Fact]
    public void A20_AnArchivedPartitionWithoutObjectsSkipsTheLargerGap()
    {
        using var lost = new ArchiveScript(nodes: 1);
        lost.Script.Create(T.Topic, 1, Pairs(Tiered));
        lost.UntilUploaded();

        using var s = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        Assert.Null(s.Restore(new()).Error);
        Assert.Equal(new Offset(GapWithoutObjects), s.TryWrite(T, null, "new").BaseOffset);
        s.UntilOnlyArchived(T);
        Assert.Equal([GapWithoutObjects], s.Offsets(T, 0));
    }

    /// <summary>A simulated metadata batch has 64 KiB. A real one overflows at about 8,000 partitions with five replicas.</summary>
    [HeavyFact]
    public void A19_ATopicWhoseOffsetsAndPlacementsExceedOneMetadataBatchIsRestored()
    {
        const int Partitions = 2_200;
        using var lost = new ArchiveScript(nodes: 1);
        lost.Script.Create(Plain.Topic, Partitions);
        lost.UntilUploaded();

        using var s = new ArchiveScript(nodes: 3, lost.Store.Objects, seed: 2);
        Assert.Null(s.Restore(new()).Error);
        s.CrashLeader(ClusterLog);
        Assert.Equal(new Offset(GapWithoutObjects), s.TryWrite(Plain with { Partition = Partitions - 1 }, null, "new").BaseOffset);
    }

    [Fact]
    public void A20_AGroupThatARecoveryHasRewoundIsRestoredAtTheRewoundOffset()
    {
        using ArchiveScript lost = Filled(nodes: 1);
        var partition = new PartitionId(lost.Cluster.Newest!.Topics.Find(T.Topic)!.Id, 0);
        SimNode node = lost.Leader(ClusterLog).Node;
        var recovered = new MetadataRecord.PartitionRecovered(partition, [node.Id], 0, new LogPosition(new Epoch(2), new Offset(12)));
        Assert.Null(lost.Await(lost.Begin(node, b => b.Cluster.Metadata.Change([recovered], b.Self.WallClockMs))));
        lost.UntilUploaded();

        using var s = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        Assert.Equal(["early 8", "late 12"], s.Restore(new()).Value.Groups.Select(g => $"{g.Group} {g.Offsets[0].Offset_}"));
    }

    [Fact]
    public void ARestoreReportsAWrongUrlAnEmptyStoreAndAClusterThatIsNotEmpty()
    {
        using ArchiveScript lost = Filled(nodes: 1);
        Assert.Contains("no backup of another cluster", lost.Restore(new()).Error!.Message);
        using var s = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        Assert.Contains("the archive of this cluster is s3://simulated", s.Restore(new() { Url = "/etc" }).Error!.Message);
        Assert.Contains("gap -1", s.Restore(new() { Gap = -1 }).Error!.Message);
        s.Script.Create("own");
        string url = $"{s.Store.Url}/{lost.Cluster.Newest!.ClusterId}/";
        Assert.Contains("it has the topic \"own\"", s.Restore(new() { Url = url }).Error!.Message);
        Assert.DoesNotContain(ClusterFeature.Archive, s.Cluster.Newest!.Features.InUse);
    }

    /// <summary>Offsets 5 to 19 of "t" are archived, "table" has two of three keys left, and the group "late" is at the end.</summary>
    private static ArchiveScript Filled(int nodes, string? aclSource = null, PrefixLimits? limits = null)
    {
        ArchiveScript s = new ArchiveScript(nodes).WithArchivedRecords(20);
        Assert.True(s.Call(T, b => b.DeleteRecords(T, new Offset(5), false, default)).IsOk);
        s.Script.Create(Plain.Topic);
        s.Write(Plain, 2);
        s.Script.Create(Table.Topic, 1, Pairs(Compacted));
        foreach ((string key, string? value) in new[] { ("a", "1"), ("b", "2"), ("c", "3"), ("a", "4"), ("b", null) })
        {
            Assert.Null(s.TryWrite(Table, key, value).Error);
            s.Script.Run(700);
        }

        foreach ((string group, long offset) in new[] { ("early", 8L), ("late", 20L) })
        {
            s.Script.Request(b => b.Groups.FindCoordinator(group, default));
            s.Script.Request(b => b.Groups.Commit(new OffsetCommit(group, "", -1, [new OffsetToStore(T, offset, -1, "note")]), default));
        }

        var rule = new AccessRule("User:ann", AccessOperation.Read, AccessResource.Topic, "t");
        var added = new AccessChange.OfRule(rule, true) { MirrorSource = aclSource };
        s.Script.Request(b => new ValueTask<Result<AccessChange[]>>(b.Access.Change(_ => [added], default)));
        if (limits is not null)
        {
            SetLimits(s, limits);
        }

        s.UntilUploaded();
        return s;
    }

    /// <summary>Restores what <see cref="Filled"/> has made, and writes one more record to "t".</summary>
    private static RestoreClusterResponse AssertRestores(ArchiveScript s)
    {
        Result<RestoreClusterResponse> restored = s.Restore(new());
        Assert.Null(restored.Error);
        RestoreClusterResponse report = restored.Value;
        Assert.Equal(["plain None", "t Archived", "table Loaded"], report.Topics.Select(topic => $"{topic.Name} {topic.Records}"));
        Assert.Equal((5, 20), (report.Topics[1].Partitions[0].StartOffset, report.Topics[1].Partitions[0].EndOffset));
        long next = report.Topics[1].Partitions[0].NextOffset;
        Assert.Equal(
            ["early 8 note", $"late {next} note"], report.Groups.Select(g => $"{g.Group} {g.Offsets[0].Offset_} {g.Offsets[0].Metadata}"));
        Assert.Contains(report.Source.Losses, loss => loss.EndsWith("are empty: plain.", StringComparison.Ordinal));

        Assert.Equal(new Offset(5), s.Find(LogQueryKind.AfterStart).Value.Offset);
        Assert.Equal(new Offset(next), s.TryWrite(T, null, "new").BaseOffset);
        List<LogRecord> records = s.Read(T, 5);
        Assert.Equal([.. Range(5, 15).Select(i => $"{i} {i}"), $"{next} new"], records.Select(r => $"{r.Offset} {Text(r.Value)}"));
        Assert.Equal(new Offset(GapWithoutObjects), s.TryWrite(Plain, null, "new").BaseOffset);

        s.Until(() => s.Status(Table) is { Topic: "table", Kind: PartitionArchive.Types.Kind.Backup });
        IEnumerable<LogRecord> table = s.Read(Table).GroupBy(record => Text(record.Key), (_, all) => all.Last());
        Assert.Equal(
            ["2 c=3", "3 a=4"], table.Where(r => r.Value is not null).Select(r => $"{r.Offset} {Text(r.Key)}={Text(r.Value)}").Order());
        Assert.Equal(new Offset(5 + Gap), s.TryWrite(Table, "d", "5").BaseOffset);
        Assert.Equal(1, s.Leader(ClusterLog).Node.Broker!.Access.State.Rules.Count);
        Assert.InRange(s.Leader(ClusterLog).Node.Broker!.Cluster.Metadata.State.NextProducerId.Value, Gap, long.MaxValue);
        return report;
    }

    private static string Text(ReadOnlyMemory<byte>? bytes) => Encoding.UTF8.GetString(bytes.GetValueOrDefault().Span).Trim();

    private static void SetLimits(ArchiveScript s, PrefixLimits limits) =>
        s.Script.Request<bool>(async b => await b.TopicLimits.Change(limits, validateOnly: false, default) is { } error ? error : true);
}
