using LogBroker.Protocol;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Segments go missing on every replica before the partition is recorded as archived. The archive took that for a deletion, and deleted
/// their last copies (A6 in docs/internals/archive.md).
/// </summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class MissingSegmentTests
{
    private const int Records = 120;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A6_UploadedRecordsAreKeptAndServedAgain(int nodes)
    {
        using ArchiveScript s = WithUploadsUpTo(nodes, offset: 90);
        LoseFirstSegment(s, nodes);
        s.Store.Refuses = null;
        s.Until(() => s.Status(T) is { Problem: "", StartOffset: 0, LocalStartOffset: > 0, ArchivedEndOffset: Records });
        Assert.Equal(Range(0, Records), s.Offsets(T));
        Assert.Empty(s.Verify().Faults);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A6_RecordsThatWereNeverUploadedAreReportedUntilATrim(int nodes)
    {
        using ArchiveScript s = WithUploadsUpTo(nodes, offset: 5);
        string[] uploaded = s.ArchivedKeys();
        LoseFirstSegment(s, nodes);
        s.Store.Refuses = null;
        bool IsReported() => s.Status(T) is { ArchivedEndOffset: Records } status
            && status.Problem.Contains("were never uploaded", StringComparison.Ordinal);
        s.Until(IsReported);
        s.CrashLeader(T);
        s.Until(IsReported);
        Assert.Subset(s.ArchivedKeys().ToHashSet(), uploaded.ToHashSet());

        var localStart = new Offset(s.Status(T).LocalStartOffset);
        Assert.Null(s.Call(T, b => b.DeleteRecords(T, localStart, false, default)).Error);
        s.Until(() => s.Status(T).Problem == "" && s.Cluster.Newest!.Topics.Find(T.Topic)!.Archive.Partitions.Contains(0));
    }

    /// <summary>The archive is switched on for a log of several segments. The store refuses objects that begin after an offset.</summary>
    private static ArchiveScript WithUploadsUpTo(int nodes, long offset)
    {
        var s = new ArchiveScript(nodes, isChecked: false);
        s.Script.Create(T.Topic, 1, Pairs("retention.ms=-1 segment.bytes=65536"));
        s.Write(T, Records);
        s.Script.Run(2_000);
        s.Store.Refuses = (operation, key) => operation == "put" && key.Contains("/log-", StringComparison.Ordinal)
            && ObjectName.Parse(key.Split('/')[^1])?.First.Value > offset;
        Assert.True(s.Alter("remote.storage.enable=true").IsOk);
        s.Until(() => s.Status(T).ArchivedEndOffset > offset);
        return s;
    }

    private static void LoseFirstSegment(ArchiveScript s, int nodes) =>
        new AccidentScript(s.Script).LoseSegment([.. Enumerable.Range(1, nodes)], 0);
}
