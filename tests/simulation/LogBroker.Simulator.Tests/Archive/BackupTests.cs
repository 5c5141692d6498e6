using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>The backups of compacted partitions, while compaction changes their logs. Rules: docs/internals/archive.md.</summary>
public sealed class BackupTests
{
    private static readonly TopicPartition Table = new("table", 0);

    [Fact]
    public void A18_TheBackupOfATableThatKeepsChangingStaysAsSmallAsTheTable()
    {
        using var s = new ArchiveScript(nodes: 1);
        s.Script.Create(Table.Topic, 1, Pairs(Compacted));
        for (int round = 0; round < 30; round++)
        {
            s.Write(Table, 5, i => $"key {i}");
            s.Script.Run(1_500);
        }

        s.Script.Run(25_000);
        string table = s.FolderOf(Table.Topic);
        Assert.InRange(s.Store.Objects.Where(o => o.Key.Contains(table, StringComparison.Ordinal)).Sum(o => o.Value.Length), 5_000, 35_000);
    }

    [Fact]
    public void A18_TheBackupOfAnIdleTableShrinksWithTheTable()
    {
        using ArchiveScript s = WithUncompactedBackup();
        Assert.Null(s.Alter("min.compaction.lag.ms=0").Error);
        s.Script.Run(25_000);

        string[] keys = BackupKeys(s);
        Assert.InRange(keys.Sum(key => s.Store.Objects[key].Length), 1_000, 5_000);
        s.Script.Run(25_000);
        Assert.Equal(keys, BackupKeys(s));
    }

    [Fact]
    public void A18_AnIdleTableKeepsItsOldBackupUntilTheNewOneIsComplete()
    {
        using ArchiveScript s = WithUncompactedBackup();
        Assert.Null(s.Call(T, b => b.DeleteRecords(T, new Offset(1), false, default)).Error); // the new backup begins with a start marker
        s.Script.Run(1_000);
        string[] old = BackupKeys(s);
        s.Store.Refuses = (operation, _) => operation == "put";
        Assert.Null(s.Alter("min.compaction.lag.ms=0").Error);
        s.Script.Run(25_000);
        Assert.Equal(old, BackupKeys(s));

        s.Store.Refuses = null;
        s.Until(() => !BackupKeys(s).Intersect(old).Any());
        Assert.Equal([29], RestoredOffsets(s));
    }

    [Fact]
    public void A18_RecordsThatAreDeletedWhileTheirBackupIsReplacedAreNotRestored()
    {
        using ArchiveScript s = WithUncompactedBackup();
        s.Store.Refuses = (operation, _) => operation == "put";
        Assert.Null(s.Alter("min.compaction.lag.ms=0").Error);
        s.Until(() => s.Status(T).Problem.Length > 0);
        Assert.Null(s.Call(T, b => b.DeleteRecords(T, new Offset(30), false, default)).Error);

        s.Store.Refuses = null;
        s.Script.Run(35_000);
        Assert.Empty(RestoredOffsets(s));
    }

    [Fact]
    public void A18_AKeyStaysDeletedThoughANewLeaderNeverSawItsTombstone()
    {
        using var lost = new ArchiveScript();
        lost.Script.Create(Table.Topic, 1, Pairs(Compacted));
        lost.Write(Table, 2, i => i == 0 ? "first" : "deleted");
        lost.UntilUploaded();
        lost.Store.Refuses = (operation, _) => operation == "put";
        Assert.Null(lost.TryWrite(Table, "deleted", null).Error);
        WriteUntil(lost, () => !lost.Read(Table).Any(record => KeyOf(record) == "deleted"));
        lost.MoveToNewNode(Table);
        lost.Store.Refuses = null;
        lost.UntilUploaded();

        using var s = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        Assert.Null(s.Restore(new()).Error);
        s.UntilUploaded();
        Assert.Equal(["first", "kept"], s.Read(Table).Select(KeyOf).Distinct());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void R57_ABackupKeepsTheRecordsOfASegmentThatAllReplicasLost(int nodes)
    {
        using var s = new ArchiveScript(nodes, isChecked: false);
        s.Script.Create(Table.Topic, 1, Pairs("cleanup.policy=compact min.compaction.lag.ms=86400000"));
        s.Write(Table, 150, i => $"key {i}");
        s.UntilUploaded();
        string table = s.FolderOf(Table.Topic);
        string[] Keys() => [.. s.Store.Objects.Keys.Where(key => key.Contains(table, StringComparison.Ordinal))];
        string[] before = Keys();

        int[] all = [.. Enumerable.Range(1, nodes)];
        new AccidentScript(s.Script).Restart(all, node => node.LoseFile(SimFiles.SegmentsOf(node, Table.Topic)[0]));
        s.Until(() => s.Status(Table).Problem.Contains("has lost its segments", StringComparison.Ordinal));
        s.Script.Run(25_000);
        Assert.Equal(before, Keys());
    }

    [Fact]
    public void A7_AStaleDirectoryLeavesANewerBackupUnchangedAfterCompactionHasRemovedTheDifference()
    {
        using var friday = new ArchiveScript(nodes: 1);
        friday.Script.Create(Table.Topic, 1, Pairs(Compacted));
        friday.Write(Table, 2, i => $"monday {i}");
        friday.UntilUploaded();
        SimDiskCopy monday = friday.Script.Node(1).Copy();
        friday.CrashLeader(Table); // both histories continue in the same leader epoch
        friday.Write(Table, 3, i => $"friday {i}");
        friday.UntilUploaded();
        string[] keys = [.. friday.Store.Objects.Keys];

        using var s = new ArchiveScript(nodes: 1, friday.Store.Objects);
        s.Script.Node(1).Kill(LossMode.KeepAll);
        s.Script.Node(1).Restore(monday, isSnapshot: true);
        s.Script.Node(1).Start();
        bool IsRefused() => s.Status(Table).Problem.Contains("of another history", StringComparison.Ordinal);
        s.Until(IsRefused);
        WriteUntil(s, () => s.Offsets(Table, 2) is [> 4, ..]);
        s.CrashLeader(Table);
        s.Until(IsRefused);
        Assert.Equal(keys, s.Store.Objects.Keys.Where(key => !IsNote(key)));
    }

    /// <summary>Only the node that had found the difference remembered it, so another leader continued the backup.</summary>
    [Fact]
    public void A7_ALeaderThatCannotSeeTheDifferenceObeysTheNoteInTheStore()
    {
        using var friday = new ArchiveScript(nodes: 3, isChecked: false);
        friday.Script.Create(Table.Topic, 1, Pairs(Compacted));
        friday.Write(Table, 2, i => $"monday {i}");
        friday.UntilUploaded();
        Dictionary<SimNode, SimDiskCopy> monday = friday.Cluster.InService.ToDictionary(node => node, node => node.Copy());
        var nodes = new AccidentScript(friday.Script);
        nodes.Restart([1, 2, 3], _ => { }); // both histories continue in the same leader epoch
        friday.Write(Table, 3, i => $"friday {i}");
        friday.UntilUploaded();
        string table = friday.FolderOf(Table.Topic);
        string[] Keys() => [.. friday.Store.Objects.Keys.Where(key => key.Contains(table, StringComparison.Ordinal) && !IsNote(key))];
        string[] before = Keys();

        nodes.Restart([1, 2, 3], node => node.Restore(monday[node]));
        friday.Until(() => friday.Status(Table).HasOtherHistory);
        Assert.Contains(friday.Store.Objects.Keys, key => key.Contains(table, StringComparison.Ordinal) && IsNote(key));
        WriteUntil(friday, () => friday.Offsets(Table, 2) is [> 4, ..]);
        friday.Script.Run(5_000); // the followers compact too
        friday.CrashLeader(Table);
        friday.Until(() => friday.Status(Table).HasOtherHistory);
        Assert.Contains("an earlier leader found", friday.Status(Table).Problem);
        Assert.Equal(before, Keys());

        friday.ResolveHistories();
        friday.UntilUploaded();
        string own = $"{friday.Cluster.Newest!.ClusterId}/";
        Assert.DoesNotContain(friday.Store.Objects.Keys, key => key.StartsWith(own, StringComparison.Ordinal) && IsNote(key));
    }

    [Fact]
    public void A7_ALeaderWhoseLogHasTheLastBatchOfABackupDeletesItsNote()
    {
        using var s = new ArchiveScript(nodes: 1);
        s.Script.Create(Table.Topic, 1, Pairs("cleanup.policy=compact"));
        s.Write(Table, 2, i => $"key {i}");
        s.UntilUploaded();
        string stored = s.Store.Objects.Keys.Last(key => key.Contains(s.FolderOf(Table.Topic), StringComparison.Ordinal));
        s.Store.Objects[stored[..(stored.LastIndexOf('/') + 1)] + ArchiveKeys.OtherHistoryName] = [];
        s.CrashLeader(Table);
        s.Until(() => s.Status(Table) is { IsListed: true, Problem: "" });
        Assert.DoesNotContain(s.Store.Objects.Keys, IsNote);
    }

    private static bool IsNote(string key) => key.EndsWith(ArchiveKeys.OtherHistoryName, StringComparison.Ordinal);

    /// <summary>The topic "t" and its backup have 30 records of one key, which compaction may not remove yet.</summary>
    private static ArchiveScript WithUncompactedBackup()
    {
        var s = new ArchiveScript(nodes: 1);
        s.Script.Create(T.Topic, 1, Pairs($"{Compacted} cleanup.policy=compact,delete min.compaction.lag.ms=86400000"));
        s.Write(T, 29, _ => "key");
        s.Script.Run(1_500); // the next record closes the segment
        s.Write(T, 1, _ => "key");
        s.UntilUploaded();
        return s;
    }

    private static string[] BackupKeys(ArchiveScript s) =>
        [.. s.Store.Objects.Keys.Where(key => key.Contains(s.FolderOf(T.Topic), StringComparison.Ordinal))];

    private static long[] RestoredOffsets(ArchiveScript lost)
    {
        using var s = new ArchiveScript(nodes: 1, lost.Store.Objects, seed: 2);
        Assert.Null(s.Restore(new()).Error);
        s.UntilUploaded();
        return s.Offsets(T, s.Status(T).StartOffset);
    }

    /// <summary>Overwrites the key "kept", so that segments roll and are compacted.</summary>
    private static void WriteUntil(ArchiveScript s, Func<bool> holds) => s.Until(() =>
    {
        s.Write(Table, 1, _ => "kept");
        s.Script.Run(1_000);
        return holds();
    });

    private static string KeyOf(LogRecord record) => Encoding.UTF8.GetString(record.Key!.Value.Span);
}
