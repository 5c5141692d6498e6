using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// A node runs on a stale copy of its directory ("Monday"), while the store has later records ("Tuesday"). Rules:
/// docs/internals/archive.md.
/// </summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class OldHistoryTests
{
    private const string Kept = "remote.storage.enable=true retention.ms=-1";

    private static readonly TopicPartition Table = new("table", 0);

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A14_TheLogStartOfAnOldHistoryDeletesNoNewRecord(bool isOfEarlierRelease, bool isStoreOutAtFirst)
    {
        using ArchiveScript tuesday = WithMonday(out SimDiskCopy monday, T, Kept);
        tuesday.Write(T, 10);
        Trim(tuesday, T, 20);
        tuesday.Until(() => tuesday.ArchivedKeys().Length == 0);
        string marker = Assert.Single(tuesday.ArchivedKeys("start-00000000000000000020"));
        Assert.Matches("^00000000000000000020-[0-9]{10}-[0-9a-f]{8}\n$", Encoding.ASCII.GetString(tuesday.Store.Objects[marker]));
        if (isOfEarlierRelease)
        {
            tuesday.Store.Objects[marker] = [];
        }

        using ArchiveScript s = StartFrom(monday, tuesday, isStoreOutAtFirst);
        s.Write(T, 15);
        s.Store.IsUnmounted = false;
        s.Until(() => s.Status(T) is { Problem: "", ArchivedEndOffset: 25 });
        s.CrashLeader(T);
        s.Until(() => s.Status(T) is { Problem: "", IsListed: true });
        Assert.Equal(Range(0, 25), s.Offsets(T));
        Assert.Empty(s.Verify().Faults);
        Assert.DoesNotContain(marker, s.Store.Objects.Keys);
    }

    [Fact]
    public void A14_RecordsThatOnlyTheOtherHistoryDeletedFromTheArchiveStayDeleted()
    {
        using ArchiveScript tuesday = new ArchiveScript(nodes: 1).WithArchivedRecords(10);
        SimDiskCopy monday = tuesday.Script.Node(1).Copy();
        tuesday.Write(T, 10);
        Trim(tuesday, T, 20);
        tuesday.Until(() => tuesday.ArchivedKeys().Length == 0);

        using ArchiveScript s = StartFrom(monday, tuesday);
        s.Write(T, 15);
        s.UntilOnlyArchived(T);
        Assert.Equal(new Offset(10), s.Find(LogQueryKind.AfterStart).Value.Offset);
        Assert.Equal(Range(10, 15), s.Offsets(T, 10));
        Assert.Empty(s.Verify().Faults);
    }

    [Fact]
    public void A14_ATrimMadeAfterTheDirectoryWasCopiedAppliesToTheCopy()
    {
        using ArchiveScript tuesday = WithMonday(out SimDiskCopy monday, T, Kept);
        Trim(tuesday, T, 4);

        using ArchiveScript s = StartFrom(monday, tuesday);
        s.Until(() => s.Status(T) is { Problem: "", LocalStartOffset: 4 });
    }

    [Fact]
    public void A18_AnOldStartInABackupHidesNoNewRecord()
    {
        using ArchiveScript tuesday = WithMonday(out SimDiskCopy monday, Table, "cleanup.policy=compact,delete");
        tuesday.Write(Table, 10, i => $"tuesday {i}");
        tuesday.UntilUploaded();
        Trim(tuesday, Table, 20);
        tuesday.Until(() => tuesday.Store.Objects.Keys.Any(key => key.EndsWith("start-00000000000000000020", StringComparison.Ordinal)));

        using ArchiveScript s = StartFrom(monday, tuesday, isStoreOut: true);
        s.Write(Table, 15, i => $"wednesday {i}");
        s.Store.IsUnmounted = false;
        s.Until(() => s.Status(Table) is { Problem: "", ArchivedEndOffset: 25 });
        Assert.Equal(Keys(s, Table), KeysAfterRestore(s, "", Table));
    }

    [Fact]
    public void A18_AnUnfinishedBackupOfAnotherHistoryIsNoCopyAndStopsNoUpload()
    {
        using var tuesday = new ArchiveScript(nodes: 1);
        tuesday.Script.Create(Table.Topic, 1, Pairs(Compacted));
        tuesday.UntilUploaded();
        SimDiskCopy monday = tuesday.Script.Node(1).Copy();
        string table = tuesday.FolderOf(Table.Topic);
        bool IsOfTable(string key, string suffix) =>
            key.Contains(table, StringComparison.Ordinal) && key.EndsWith(suffix, StringComparison.Ordinal);
        tuesday.Store.Refuses = (operation, key) => operation == "put" && IsOfTable(key, ".log");
        tuesday.Write(Table, 40, i => $"tuesday {i}");
        tuesday.Until(() => tuesday.Store.Objects.Keys.Any(key => IsOfTable(key, ".part")));
        Assert.Equal(0, tuesday.Status(Table).ArchivedEndOffset);
        Assert.Empty(KeysAfterRestore(tuesday, "", Table));
        Assert.DoesNotContain(new StoredRecords(tuesday.Store).All(), record => record.Key == Convert.ToHexString("tuesday 0"u8));

        using ArchiveScript s = StartFrom(monday, tuesday);
        s.Write(Table, 40, i => $"wednesday {i}");
        s.Until(() => s.Status(Table) is { Problem: "", ArchivedEndOffset: 40 });
        Assert.Equal(Keys(s, Table), KeysAfterRestore(s, "", Table));
        Assert.Contains(new StoredRecords(s.Store).All(), record => record.Key == Convert.ToHexString("wednesday 0"u8));
    }

    [Fact]
    public void A7_ABackupIsNotContinuedThoughCompactionHasRemovedTheDifferenceBeforeTheFirstListing()
    {
        using ArchiveScript tuesday = WithMonday(out SimDiskCopy monday, Table, Compacted);
        tuesday.Write(Table, 3, i => $"tuesday {i}");
        tuesday.UntilUploaded();

        using ArchiveScript s = StartFrom(monday, tuesday, isStoreOut: true);
        s.Until(() =>
        {
            s.Write(Table, 1, _ => "kept");
            s.Script.Run(1_000);
            return s.Offsets(Table, 10) is [> 13, ..];
        });
        s.Store.IsUnmounted = false;
        s.Until(() => s.Status(Table).HasOtherHistory);
    }

    [Fact]
    public void A22_BothHistoriesCanBeRestoredAfterTheyAreResolved()
    {
        using ArchiveScript tuesday = WithMonday(out SimDiskCopy monday, T, Kept);
        var added = new TopicPartition("added", 0);
        foreach ((TopicPartition partition, string config) in new[] { (added, Kept), (Table, Compacted) })
        {
            tuesday.Script.Create(partition.Topic, 1, Pairs(config));
            tuesday.Write(partition, 3, i => $"tuesday {i}");
        }

        tuesday.Write(T, 10, i => $"tuesday {i}");
        tuesday.UntilUploaded();

        using ArchiveScript s = StartFrom(monday, tuesday);
        s.Write(T, 15, i => $"wednesday {i}");
        s.Until(() => s.Status(T).HasOtherHistory && s.Status(ClusterLog).HasOtherHistory);
        Assert.Contains("logbroker archive resolve", s.Status(T).Problem);
        Assert.Equal(ErrorCode.OutcomeUnknown, s.Call(T, b => b.DeleteRecords(T, new Offset(1), false, default)).Error?.Code);

        string kept = s.ResolveHistories();
        s.UntilUploaded();
        Assert.Empty(s.Verify().Faults);
        Assert.Equal(0, s.Await(s.Begin(s.Leader(T).Node, b => b.Archive.ListUnknownObjects(default))).Value.Count);
        Assert.Equal(25, Keys(s, T).Length);
        Assert.Equal(Keys(s, T), KeysAfterRestore(s, "", T));
        Assert.Equal(Keys(tuesday, T).TakeLast(10), KeysAfterRestore(s, kept, T).TakeLast(10));
        Assert.Equal(Keys(tuesday, added), KeysAfterRestore(s, kept, added));
        Assert.Equal(Keys(tuesday, Table), KeysAfterRestore(s, kept, Table));
    }

    [Theory]
    [InlineData("put")]
    [InlineData("delete")]
    public void A22_AResolutionThatFailsAtAnyRequestLosesNoObject(string operation)
    {
        using ArchiveScript tuesday = WithMonday(out SimDiskCopy monday, T, Kept);
        tuesday.Write(T, 40);
        tuesday.UntilUploaded();
        byte[][] objects = [.. tuesday.ArchivedKeys().Select(key => tuesday.Store.Objects[key])];

        using ArchiveScript s = StartFrom(monday, tuesday);
        s.Until(() => s.Status(T).HasOtherHistory);
        int requests = 0;
        s.Store.Refuses = (refused, _) => refused == operation && ++requests % 4 == 0;
        s.ResolveHistories();
        s.Store.Refuses = null;
        s.UntilUploaded();
        Assert.All(objects, content => Assert.Contains(s.Store.Objects.Values, content.SequenceEqual));
    }

    [Fact]
    public void A22_ResolvingKeepsTheSharedPrefixOfAnObjectWithRecordsOfBothHistories()
    {
        using ArchiveScript other = new ArchiveScript(nodes: 1, with: settings => settings with { ObjectBytesMax = 1_000_000 });
        other.Script.Create(T.Topic, 1, Pairs($"{Kept} segment.bytes=1048576"));
        other.Write(T, 10);
        other.UntilUploaded();
        SortedDictionary<string, byte[]> early = new(other.Store.Objects, StringComparer.Ordinal);
        SimDiskCopy monday = other.Script.Node(1).Copy();
        other.Write(T, 10);
        other.Until(() => other.ArchivedKeys() is [var only] && only.Contains("0-00000000000000000020-", StringComparison.Ordinal));

        // This copy has deleted its first ten records locally, which a replica of the other history had not.
        using var s = new ArchiveScript(nodes: 1, early);
        s.Script.Node(1).Kill(LossMode.KeepAll);
        s.Script.Node(1).Restore(monday, isSnapshot: true);
        s.Script.Node(1).Start();
        Assert.True(s.Alter("local.retention.ms=1000 segment.ms=1000").IsOk);
        s.UntilOnlyArchived(T);
        s.Store.Objects.Remove(Assert.Single(s.ArchivedKeys()));
        s.Store.Objects[other.ArchivedKeys()[0]] = other.Store.Objects[other.ArchivedKeys()[0]];
        s.CrashLeader(T);
        s.Until(() => s.Status(T).HasOtherHistory);

        s.ResolveHistories();
        s.Write(T, 2);
        s.UntilUploaded();
        Assert.Equal(Range(0, 12), s.Offsets(T));
        Assert.Empty(s.Verify().Faults);
    }

    [Fact]
    public void A22_ARequestCannotWriteIntoAnotherCluster()
    {
        using var other = new ArchiveScript(nodes: 1, seed: 2);
        other.UntilUploaded();
        using var s = new ArchiveScript(nodes: 1, other.Store.Objects);
        s.Script.Create(T.Topic, 1, Pairs(Kept));
        s.UntilUploaded();
        int changes = s.Store.Changes;
        foreach (string id in new[] { other.Cluster.Newest!.ClusterId.ToString(), s.Cluster.Newest!.ClusterId.ToString(), "../x" })
        {
            foreach (bool copiesMetadata in new[] { true, false })
            {
                var request = new SetAsideHistoryRequest { Topic = T.Topic, KeptClusterId = id, CopiesMetadata = copiesMetadata };
                BrokerError? error = s.Await(s.Begin(s.Leader(T).Node, b => b.Archive.SetAsideHistory(request, default))).Error;
                Assert.Equal(ErrorCode.InvalidArgument, error?.Code);
            }
        }

        Assert.Equal(changes, s.Store.Changes);
    }

    /// <summary>A node with ten uploaded records, and the copy of its directory. It has restarted, as the copy will.</summary>
    private static ArchiveScript WithMonday(out SimDiskCopy monday, TopicPartition partition, string config)
    {
        var s = new ArchiveScript(nodes: 1);
        s.Script.Create(partition.Topic, 1, Pairs(config));
        s.Write(partition, 10, i => $"monday {i}");
        s.UntilUploaded();
        s.Script.Run(2_000);
        s.UntilUploaded();
        monday = s.Script.Node(1).Copy();
        s.CrashLeader(partition);
        return s;
    }

    private static ArchiveScript StartFrom(SimDiskCopy monday, ArchiveScript tuesday, bool isStoreOut = false)
    {
        var s = new ArchiveScript(nodes: 1, new(tuesday.Store.Objects, StringComparer.Ordinal));
        s.Store.IsUnmounted = isStoreOut;
        s.Script.Node(1).Kill(LossMode.KeepAll);
        s.Script.Node(1).Restore(monday, isSnapshot: true);
        s.Script.Node(1).Start();
        return s;
    }

    private static void Trim(ArchiveScript s, TopicPartition partition, long before) =>
        Assert.Null(s.Call(partition, b => b.DeleteRecords(partition, new Offset(before), false, default)).Error);

    private static string[] Keys(ArchiveScript s, TopicPartition partition)
    {
        long start = s.Call(partition, b => b.FindOffset(partition, new LogQuery(LogQueryKind.AfterStart, 0), default)).Value.Offset.Value;
        return [.. s.Read(partition, start).Select(record => $"{record.Offset} {Encoding.UTF8.GetString(record.Key!.Value.Span)}")];
    }

    private static string[] KeysAfterRestore(ArchiveScript lost, string clusterId, TopicPartition partition)
    {
        using var s = new ArchiveScript(nodes: 1, new(lost.Store.Objects, StringComparer.Ordinal), seed: 3);
        Assert.Null(s.Restore(new() { Url = $"{s.Store.Url}/{clusterId}", Gap = 0 }).Error);
        s.Until(() => s.Status(partition) is { IsListed: true, Kind: not PartitionArchive.Types.Kind.Restoring });
        return Keys(s, partition);
    }
}
