using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.TransactionScript;
using static LogBroker.Simulator.TransactionProtocol;

namespace LogBroker.Simulator.Tests;

/// <summary>Reads of committed records across aborts, failovers and compaction.</summary>
[Guarantee("A transaction is atomic")]
public sealed class CommittedReadTests
{
    [Fact]
    public void A_deletion_waits_for_an_open_transaction_and_reports_why()
    {
        var s = new TransactionScript();
        s.Script.Run(60_000); // until the preferred replica leads again
        SimNode leader = s.Script.Cluster.Nodes.First(node => s.Replica(A, node.Id.Value).Serves);
        TransactionalClient producer = s.Producer(Version2);
        s.Write(producer, A, "a");
        var done = new TaskCompletionSource<Result<Offset>>();
        leader.Call(async broker => done.SetResult(await broker.DeleteRecords(A, new Offset(1), false, default)));
        Assert.Contains("wait for the open transaction", s.Await(done.Task).Error?.Message);
        s.End(producer, commits: true);
        s.AssertHas(A, "a");
    }

    /// <summary>KAFKA-5376, kop#1283.</summary>
    [Fact]
    public void X15_A_waiting_fetch_gets_no_aborted_record()
    {
        var s = new TransactionScript();
        TransactionalClient producer = s.Producer(Version2);
        Task<byte[]> fetch = s.Fetch(A, 2, Offset.Zero, 1 << 20, waitMs: 10_000);
        s.Write(producer, A, "aborted");
        Assert.False(fetch.IsCompleted);
        s.End(producer, commits: false);
        Assert.Empty(ValuesOf(s.Await(fetch)));
        Assert.True(new RecordBatch(s.Await(fetch)).IsEmpty);
    }

    /// <summary>librdkafka#2993, librdkafka#3369.</summary>
    [Fact]
    public void X16_Small_fetches_from_every_offset_pass_interleaved_aborts()
    {
        var s = new TransactionScript();
        TransactionalClient[] producers = [s.Producer(Version1, "x"), s.Producer(Version2, "y"), s.Producer(Sdk, "z")];
        var committed = new List<long>();
        for (int round = 0; round < 3; round++)
        {
            foreach (int i in new[] { 0, 1, 2, 1, 0 })
            {
                long offset = s.Model(A).CommittedEnd.Value;
                committed.AddRange(i == round ? [offset] : []);
                s.Write(producers[i], A, $"{offset}");
            }

            Assert.All(producers, (producer, i) => s.Succeed(producer.End(commits: i == round)));
            s.AssertHas(A, [.. committed.Select(offset => $"{offset}")]);
        }

        for (long from = 0; from < s.Model(A).CommittedEnd.Value; from++)
        {
            Assert.Equal(committed.Where(offset => offset >= from).Select(offset => $"{offset}"), s.Read(A, 2, from, bytesMax: 1));
        }
    }

    /// <summary>redpanda#7458, redpanda#10819.</summary>
    [Fact]
    public void X17_A_wiped_replica_leads_with_the_same_records()
    {
        var s = new TransactionScript();
        TransactionalClient producer = s.Producer(Version2);
        s.Write(producer, A, "aborted");
        s.End(producer, commits: false);
        s.Write(producer, A, "committed");
        s.Succeed(producer.End(commits: true));
        Assert.Equal(4, LatestOf(s));
        s.Script.Node(2).Kill(LossMode.LoseUnsynced);
        Assert.Equal(4, LatestOf(s));
        s.Script.Node(2).Wipe(disk: true, store: true);
        s.Script.Cluster.Checks.Exempt(new NodeId(2));
        s.Script.Node(2).Start();
        s.Script.Converge();
        s.Lead(A, 2);
        Assert.Equal(4, LatestOf(s));
        s.AssertHas(A, "committed");
    }

    /// <summary>KAFKA-13727, KAFKA-8351, KAFKA-14055.</summary>
    [Fact]
    public void X18_Compaction_that_stops_inside_an_aborted_transaction_exposes_none_of_its_records()
    {
        const string KeyOfMarkers = "\0\0\0\u0001";
        var s = new TransactionScript(Compacted);
        (TransactionalClient producer, TransactionalClient other) = (s.Producer(Version2), s.Producer(Version2, "other"));
        s.Write(producer, A, "kept", KeyOfMarkers);
        s.End(producer, commits: true);
        s.Write(producer, A, "aborted", KeyOfMarkers);
        s.Script.Run(1_500);
        s.Write(other, A, "open");
        s.Write(producer, A, "aborted too", KeyOfMarkers);
        s.Succeed(producer.End(commits: false));
        s.Script.RunUntil(() => s.Replica(A, 2).Live!.Log.CleanedUpto.Value == 3);
        Assert.Equal(["kept"], s.Read(A, 2));
        s.End(other, commits: true);
        s.Script.Run(10_000);
        s.AssertHas(A, "kept", "open");
    }

    /// <summary>A trim made the replicas forget an abort, and compaction then wrote its deleted record as committed.</summary>
    [Fact]
    public void T21_Compaction_does_not_commit_an_abort_that_a_trim_has_passed()
    {
        var s = new TransactionScript(new(Compacted) { ["cleanup.policy"] = "compact,delete", ["segment.ms"] = "30000" });
        TransactionalClient producer = s.Producer(Version2);
        s.Write(producer, A, "aborted");
        s.End(producer, commits: false);
        s.Write(producer, A, "kept");
        s.End(producer, commits: true);
        s.Script.Request(b => b.DeleteRecords(A, new Offset(2), false, default));
        Assert.True(s.Script.Cluster.RunUntil(() => s.Replica(A, 2).Live!.Log.CleanedUpto.Value > 2, SimScheduler.Ms(60_000)));
        Assert.Equal(["kept"], s.Read(A, 2, from: 2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void T22_The_last_marker_of_a_log_stays_and_an_aborted_record_does_not(bool commits)
    {
        var s = new TransactionScript(Compacted);
        TransactionalClient producer = s.Producer(Version2);
        s.Write(producer, A, "first");
        s.End(producer, commits: true);
        s.Write(producer, A, null, "first");
        s.End(producer, commits);
        s.Script.Run(200_000);

        PartitionLog log = s.Replica(A, 2).Live!.Log;
        using LogSlice last = log.Read(new Offset(3), log.Bounds.HighWatermark, bytesMax: 1).Value;
        Assert.Equal((4, 3, true), (log.CleanedUpto.Value, last.BaseOffset.Value, last.HasRecords));
        using LogSlice before = log.Read(new Offset(2), log.Bounds.HighWatermark, bytesMax: 1).Value;
        Assert.False(before.HasRecords);
        Assert.Equal(commits ? [] : ["first"], s.Read(A, 2));
    }

    /// <summary>Redpanda's report on Kafka 3.9 to 4.2, June 2026. A tombstone waits for the replica too.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X19_A_replica_that_is_away_misses_neither_marker_nor_tombstone(bool commits)
    {
        var s = new TransactionScript(Compacted);
        TransactionalClient producer = s.Producer(Version2);
        s.Write(producer, A, "deleted");
        s.End(producer, commits: true);
        s.Write(producer, A, "first");
        s.Script.Converge();
        s.Script.Node(3).Kill(LossMode.KeepAll);
        s.End(producer, commits);
        s.Write(producer, A, null, "deleted");
        s.End(producer, commits: true);
        void Tick()
        {
            s.Write(producer, A, "tick");
            s.End(producer, commits: true);
            s.Script.Run(2_000);
        }

        Assert.All(Enumerable.Range(0, 10), _ => Tick());
        Assert.Contains("tombstone", s.Read(A, 2));
        s.Script.Node(3).Start();
        for (int i = 0; i < 100 && s.Read(A, 2).Contains("tombstone"); i++)
        {
            Tick();
        }

        Assert.DoesNotContain("tombstone", s.Read(A, 2));
        Assert.All([1, 2, 3], node => Assert.Equal(commits ? ["first"] : [], s.Read(A, node).Except(["tick", "tombstone"])));
    }

    /// <summary>KAFKA-5522, KAFKA-6190.</summary>
    [Fact]
    public void X24_Searches_by_time_and_tables_end_at_the_last_stable_offset()
    {
        var s = new TransactionScript(Compacted);
        TransactionalClient producer = s.Producer(Version2);
        s.Write(producer, A, "value", "key");
        FoundOffset ByTime() => s.Script.Request(b => b.FindOffset(A, new LogQuery(LogQueryKind.Timestamp, 1_000), default));
        Assert.Equal(-1, ByTime().TimestampMs);
        s.End(producer, commits: true);
        Assert.Equal(1_000, ByTime().TimestampMs);
        TableGetResult table = s.Script.Request(b => b.GetTable(new TableGet(A, ["key"u8.ToArray()]) { Linearizable = true }, default));
        Assert.Equal("value"u8.ToArray(), table.Entries[0].Value.ToArray());
    }

    private static long LatestOf(TransactionScript s) =>
        s.Script.Request(b => b.FindOffset(A, new LogQuery(LogQueryKind.BeforeEnd, 0), default)).Offset.Value;
}
