using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Objects that the metadata marks for removal are deleted, and the mark is then dropped. Rules: docs/internals/archive.md.
/// </summary>
public sealed class RemovalTests
{
    private const long HourMs = 1_200;
    private const long DayMs = 24 * HourMs;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A15_ARemovalIsForgottenAfterItsFinalListingAndARestartDoesNotListItAgain(int nodes)
    {
        using ArchiveScript s = Start(nodes).WithArchivedRecords(20);
        string late = s.ArchivedKeys()[0];
        Delete(s);
        s.Script.Run(DayMs / 2);
        Assert.Empty(s.ArchivedKeys());
        Assert.Single(Removals(s));

        s.Store.Objects[late] = [1];
        s.Until(() => Removals(s).Length == 0);
        Assert.Empty(s.ArchivedKeys());

        int listings = 0;
        s.Store.Refuses = (_, key) => key.Contains(late.Split('/')[1], StringComparison.Ordinal) && ++listings < 0;
        s.CrashLeader(ClusterLog);
        s.Script.Run(2 * HourMs);
        Assert.Equal((0, 0), (listings, Removals(s).Length));
    }

    [Fact]
    public void A15_ALongArchiveIsDeletedInSeveralListings()
    {
        using ArchiveScript s = new ArchiveScript(nodes: 1, with: settings => settings with { ListIntervalMs = 3600_000 });
        string key = s.WithArchivedRecords(1).ArchivedKeys()[0];
        for (int i = 0; i < 9_000; i++)
        {
            s.Store.Objects[$"{key}.{i}.log"] = [];
        }

        int listings = s.Store.Requests["list"];
        Delete(s);
        s.Until(() => s.ArchivedKeys().Length == 0);
        Assert.Equal(3, s.Store.Requests["list"] - listings);
    }

    [Fact]
    public void A15_ARemovalIsKeptWhileObjectsRemainOrANodeIsDown()
    {
        using ArchiveScript s = Start(nodes: 3).WithArchivedRecords(5);
        string late = s.ArchivedKeys()[0];
        s.Store.Refuses = (operation, key) => operation == "delete" && key == late;
        Delete(s);
        s.Script.Run(DayMs + HourMs);
        Assert.Single(Removals(s));

        SimNode away = s.Cluster.InService.First(node => node != s.Leader(ClusterLog).Node);
        away.Kill(LossMode.KeepAll);
        s.Script.Run(10_000);
        s.Store.Refuses = null;
        s.Script.Run(2 * HourMs);
        Assert.Empty(s.ArchivedKeys());
        Assert.Single(Removals(s));

        s.Store.Objects[late] = [1];
        away.Start();
        s.Until(() => Removals(s).Length == 0);
        Assert.Empty(s.ArchivedKeys());
    }

    [Fact]
    public void A15_AClusterWithoutAStoreForgetsItsDeletedTablesAndUsesNoFeatureForIt()
    {
        using var s = new ArchiveScript(nodes: 1, with: _ => new ArchiveSettings { ListIntervalMs = HourMs });
        s.Script.Create(T.Topic, 1, Pairs(Compacted));
        Delete(s);
        Assert.Single(Removals(s));
        s.Until(() => Removals(s).Length == 0);
        Assert.DoesNotContain(ClusterFeature.Archive, State(s).FeaturesInUse);
        Assert.Empty(s.Store.Requests);
    }

    [Fact]
    public void A19_ARestoredTopicThatWasDeletedLongAgoLeavesTheSourceWhenThatIsTakenOver()
    {
        using ArchiveScript lost = Start(nodes: 1).WithArchivedRecords(20);
        lost.UntilUploaded();
        using ArchiveScript s = Start(nodes: 1, lost.Store.Objects);
        Assert.Null(s.Restore(new()).Error);
        Delete(s);
        s.Script.Run(DayMs + HourMs);
        Assert.NotEmpty(s.ArchivedKeys());

        Assert.Null(s.Restore(new() { TakeOver = true }).Error);
        s.Until(() => Removals(s).Length == 0);
        Assert.Empty(s.ArchivedKeys());
    }

    [Fact]
    public void A25_TheBackupsOfAFormerTableAreDeletedAfterADayOnceNoRestoreNeedsThem()
    {
        using ArchiveScript s = WithTable(out Func<string[]> backups);
        s.Store.Refuses = (operation, _) => operation == "put";
        Assert.True(s.Alter("cleanup.policy=delete").IsOk);
        s.Script.Run(DayMs + HourMs);
        Assert.NotEmpty(backups());

        s.Store.Refuses = null;
        s.Until(() => Removals(s).Length == 0);
        Assert.Empty(backups());
        Assert.Equal(Range(0, 5), s.Offsets(T));
    }

    [Fact]
    public void A25_ATopicThatIsCompactedAgainGetsANewBackupAndKeepsIt()
    {
        using ArchiveScript lost = WithTable(out Func<string[]> backups);
        string[] old = backups();
        Assert.True(lost.Alter("cleanup.policy=delete").IsOk);
        lost.Script.Run(DayMs / 2);
        Assert.Equal(old, backups());
        Assert.True(lost.Alter("cleanup.policy=compact").IsOk);
        lost.Until(() => Removals(lost).Length == 0);
        Assert.Empty(backups().Intersect(old));

        using ArchiveScript s = Start(nodes: 1, lost.Store.Objects);
        Assert.Null(s.Restore(new()).Error);
        s.UntilUploaded();
        Assert.Equal(Range(0, 5), s.Offsets(T));
    }

    [Fact]
    public void A25_TheDelayBeforeBackupsAreDeletedCountsFromTheLastChange()
    {
        using ArchiveScript s = WithTable(out Func<string[]> backups);
        Assert.True(s.Alter("cleanup.policy=delete").IsOk);
        Assert.True(s.Alter("cleanup.policy=compact").IsOk);
        s.Script.Run(DayMs / 2);
        Assert.True(s.Alter("cleanup.policy=delete").IsOk);
        s.Script.Run(DayMs - HourMs);
        Assert.NotEmpty(backups());
        s.Until(() => backups().Length == 0);
    }

    private static ArchiveScript Start(int nodes, SortedDictionary<string, byte[]>? objects = null) =>
        new(nodes, objects, seed: objects is null ? 1UL : 2UL, settings => settings with { ListIntervalMs = HourMs });

    private static ArchiveScript WithTable(out Func<string[]> backups)
    {
        ArchiveScript s = Start(nodes: 1);
        s.Script.Create(T.Topic, 1, Pairs(Compacted));
        s.Write(T, 5, i => $"key {i}");
        s.UntilUploaded();
        string table = $"/{s.Cluster.Newest!.Topics.Find(T.Topic)!.Id}/backup/";
        backups = () => [.. s.Store.Objects.Keys.Where(key => key.Contains(table, StringComparison.Ordinal))];
        return s;
    }

    private static void Delete(ArchiveScript s) => s.Script.Request(b => b.DeleteTopic(T.Topic, null, false, default));

    private static MetadataState State(ArchiveScript s) => s.Leader(ClusterLog).Node.Broker!.Cluster.Metadata.State;

    private static ArchiveRemoval[] Removals(ArchiveScript s) => [.. State(s).Archive.Removals];
}
