using LogBroker.Protocol;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>An archive of many pages, with one record in each object. Rules: docs/internals/archive.md.</summary>
public sealed class LongArchiveTests
{
    private const int Records = 60;
    private const int PageObjects = 5;
    private const long ListIntervalMs = 300_000;

    [Fact]
    public void A23_AReaderListsEachPageOnceAndTheCacheKeepsOnlyTheLast()
    {
        using ArchiveScript s = Filled();
        Assert.InRange(ListingsOf(s, () => Assert.Equal(Range(0, Records), s.Offsets(T))), 10, 12);
        Assert.Equal(0, ListingsOf(s, () => s.Read(T, Records - (2 * PageObjects))));
        Assert.InRange(ListingsOf(s, () => s.Fetch(T, PageObjects, waitMs: 500)), 1, 2);
    }

    [Fact]
    public void A23_ADownloadIsReadAfterItsPageWasEvicted()
    {
        using ArchiveScript s = Filled();
        for (int page = 1; page <= 7; page++)
        {
            Assert.NotEmpty(s.Fetch(T, page * PageObjects, waitMs: 500).Bytes);
        }

        s.Store.Holds = (operation, _) => operation == "list";
        Assert.NotEmpty(s.Fetch(T, PageObjects, waitMs: 500).Bytes);
    }

    [Fact]
    public void A23_TimesAreFoundInPagesAndAllObjectsAreVerified()
    {
        using ArchiveScript s = Filled();
        s.CrashLeader(T);
        foreach (long timestampMs in Range(0, Records))
        {
            Assert.Equal(timestampMs, s.Find(LogQueryKind.Timestamp, timestampMs).Value.Offset.Value);
        }

        Assert.Equal((Records, Records), (s.Status(T).Objects, s.Verify().Objects));
        string damaged = s.ArchivedKeys()[23];
        s.Store.Objects[damaged][70] ^= 1;
        Assert.Equal([damaged], s.Verify().Faults.Select(fault => fault.Key));
    }

    [Fact]
    public void A11_AnObjectThatIsLostFromAPageIsReportedAndItsNeighboursAreRead()
    {
        using ArchiveScript s = Filled();
        s.Store.Objects.Remove(s.ArchivedKeys()[23]);
        s.Until(() => s.Fetch(T, 23, waitMs: 500).Error?.Code == ErrorCode.PartitionQuarantined);
        Assert.Contains("offsets 23 to 23", s.Status(T).Problem);
        Assert.Equal(Range(24, Records - 24), s.Offsets(T, 24));
    }

    [Fact]
    public void A23_RetentionAndTrimmingEndWithinAPageAndDeleteEveryObjectBefore()
    {
        using ArchiveScript s = Filled();
        long keptBytes = s.ArchivedKeys()[33..].Sum(key => s.Store.Objects[key].Length);
        Assert.True(s.Alter($"retention.bytes={keptBytes}").IsOk);
        s.Until(() => s.ArchivedKeys().Length == Records - 33);
        Assert.Equal((33, keptBytes), (s.Status(T).StartOffset, s.Status(T).ArchivedBytes));

        Assert.True(s.Call(T, b => b.DeleteRecords(T, new Offset(49), false, default)).IsOk);
        s.Until(() => s.ArchivedKeys().Length == Records - 49);
        Assert.Equal(Range(49, Records - 49), s.Offsets(T, 49));
        Assert.InRange(s.Cluster.Scheduler.NowTicks, 0, TestKit.SimScheduler.Ms(ListIntervalMs));
    }

    [Fact]
    public void A24_AFailedUploadListsOnlyTheEnd()
    {
        using ArchiveScript s = Filled();
        s.CrashLeader(T);
        s.Until(() => s.Status(T).IsListed);
        int uploads = 0;
        s.Store.Refuses = (operation, _) => operation == "put" && ++uploads == 1;
        long listedBefore = s.Store.ObjectsListed;
        s.Write(T, 1);
        s.UntilOnlyArchived(T);
        Assert.InRange(s.Store.ObjectsListed - listedBefore, 1, PageObjects);
        Assert.Equal(Range(0, Records + 1), s.Offsets(T));
    }

    [Fact]
    public void A24_UploadsContinueDuringTheHourlyListing()
    {
        using ArchiveScript s = Filled();
        s.CrashLeader(T);
        s.Until(() => s.Status(T).IsListed);
        s.Store.Objects.Remove(s.ArchivedKeys()[23]);
        s.Store.Holds = (operation, _) => operation == "list";
        s.Script.Run(ListIntervalMs + 1_000);
        Assert.Equal(1, s.Store.Held);
        s.Write(T, 3 * PageObjects);
        s.UntilOnlyArchived(T);

        s.Store.Release();
        s.Until(() => s.Status(T).Problem.Contains("offsets 23 to 23", StringComparison.Ordinal));
        Assert.Equal(s.ArchivedKeys().Length, s.Status(T).Objects);
        Assert.Equal(Range(24, Records - 24 + (3 * PageObjects)), s.Offsets(T, 24));
    }

    private static ArchiveScript Filled() => new ArchiveScript(nodes: 1, with: settings => settings with
    {
        StoresBackups = false,
        ObjectBytesMax = 1_500,
        CacheBytesMax = 64_000,
        Paging = new ObjectPaging(PageObjects, KeptObjects: 2),
        ListIntervalMs = ListIntervalMs,
    }).WithArchivedRecords(Records);

    private static int ListingsOf(ArchiveScript s, Action action)
    {
        int before = s.Store.Requests["list"];
        action();
        return s.Store.Requests["list"] - before;
    }
}
