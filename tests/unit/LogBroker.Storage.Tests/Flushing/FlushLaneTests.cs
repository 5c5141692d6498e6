using System.Threading.Channels;
using LogBroker.Protocol;

namespace LogBroker.Storage.Tests;

/// <summary>Small flushes do not wait for large ones, and a log's marks stay in order (J8 of docs/internals/storage.md).</summary>
public sealed class FlushLaneTests
{
    private const int Large = 5 << 20;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static MatrixTheoryData<string, bool> CallsAndJournals => new(["sync_file_range", "fdatasync"], [true, false]);

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(CallsAndJournals))]
    public async Task Other_logs_become_durable_while_a_large_sync_is_held(string heldCall, bool hasJournal)
    {
        JournalNode node = Start(hasJournal);
        var marks = new Marks(node.Logs);
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var release = new ManualResetEventSlim();
        string heldFile = node.TailOf(0);
        node.Disk.BeforeSync = (call, path) =>
        {
            if (call == heldCall && path == heldFile && Thread.CurrentThread.Name != "journal")
            {
                held.TrySetResult();
                release.Wait();
            }
        };

        using var flushes = new FlushQueue(node.Env, withThread: true);
        try
        {
            Write(0, Large);
            await held.Task.WaitAsync(Token);
            Write(0, 90);

            // The journal's checkpoint needs the held file too, so these also fill the journal.
            for (int i = 0; i < 30; i++)
            {
                Write(1, 90);
                Assert.Equal((1, node.Logs[1].Bounds.End), await marks.Next());
            }

            Write(2, Large);
            Assert.Equal((2, node.Logs[2].Bounds.End), await marks.Next());
            Assert.Contains(flushes.Bulk.Threads, thread => thread.HasWork);
        }
        finally
        {
            release.Set();
        }

        while (await marks.Next() != (0, node.Logs[0].Bounds.End))
        {
            // The held sync may have covered only the large append.
        }

        Assert.Null(node.Failure.Cause);

        void Write(int log, int bytes)
        {
            node.Append(log, bytes);
            flushes.Request(node.Logs[log]);
        }
    }

    [Fact]
    public void A_failed_write_back_ends_the_process_and_no_later_sync_hides_it()
    {
        JournalNode node = Start(hasJournal: false);
        int durable = node.Durable(0);
        node.Append(0, Large);
        node.Disk.Fault = (call, path) => call == "sync_file_range" ? new DiskFailedException(call, path, 5, "input/output error") : null;
        Assert.Throws<DiskFailedException>(node.Flush);
        Assert.NotNull(node.Failure.Cause);

        node.Disk.Fault = null;
        Assert.Throws<DiskFailedException>(() => node.Logs[0].Close());
        Assert.Equal(durable, node.Durable(0));
    }

    [Fact]
    public void A_log_that_grows_large_while_it_waits_leaves_the_small_lane()
    {
        JournalNode node = Start(hasJournal: true);
        node.Append(0);
        node.Flushes.Request(node.Logs[0]);
        node.Append(0, Large);

        Assert.Equal(0, node.Flushes.Small.RunGroupCommit());
        Assert.Equal(1, node.Flushes.Bulk.RunAll());
        Assert.False(node.Logs[0].IsDirty);
    }

    [Theory]
    [InlineData(100, 100)]
    [InlineData(300, 256)]
    public void New_files_leave_the_small_lane_until_the_bulk_lane_has_many(int logs, int passedOn)
    {
        var node = new JournalNode(logs);
        node.Open();
        foreach (PartitionLog log in node.Logs)
        {
            Assert.Null(log.AppendMarker(new Epoch(1), 0));
            node.Flushes.Request(log);
        }

        Assert.Equal(logs - passedOn, node.Flushes.Small.RunGroupCommit());
        Assert.Equal(passedOn, node.Flushes.Bulk.RunAll());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_the_small_flushes_of_other_logs_slow_a_bulk_load(bool hasJournal)
    {
        JournalNode node = Start(hasJournal);
        node.Time.Advance(TimeSpan.FromSeconds(2));
        int pieces = 0;
        node.Disk.BeforeSync = (call, _) => pieces += call == "sync_file_range" ? 1 : 0;

        Assert.Equal(0, PiecesOf(log: 0, bytes: 300_000));
        PiecesOf(log: 0, bytes: 90);
        Assert.Equal(0, PiecesOf(log: 0, bytes: 300_000));
        PiecesOf(log: 1, bytes: 90);
        Assert.NotEqual(0, PiecesOf(log: 0, bytes: 300_000));

        int PiecesOf(int log, int bytes)
        {
            pieces = 0;
            node.Append(log, bytes);
            node.Flush();
            return pieces;
        }
    }

    [Theory]
    [InlineData(100_000, 0, 9, 1)]
    [InlineData(100_000, 0, 8, 0)]
    [InlineData(100_000, 1, 9, 0)]
    [InlineData(60_000, 0, 9, 0)]
    public void A_small_flush_takes_the_bulk_lane_only_under_a_bulk_load_while_many_logs_wait(
        int earlierBytes, int secondsLater, int waitingLogs, int expectedBulkLogs)
    {
        JournalNode node = Start(hasJournal: false, logs: waitingLogs + 1);
        node.Append(waitingLogs);
        node.Flushes.Request(node.Logs[waitingLogs]);
        node.Append(waitingLogs, earlierBytes); // the flush grows after its request
        node.Flush();
        node.Time.Advance(TimeSpan.FromSeconds(secondsLater));

        for (int log = 0; log <= waitingLogs; log++)
        {
            node.Append(log);
            node.Flushes.Request(node.Logs[log]);
        }

        Assert.Equal(expectedBulkLogs, node.Flushes.Bulk.LogCount);
        Assert.Equal(waitingLogs + 1, node.Flushes.RunFlush());
    }

    [Fact]
    public void A_log_that_never_stops_growing_is_still_synced()
    {
        JournalNode node = Start(hasJournal: true, entryBytesMax: 512);
        int durable = node.Durable(0);
        for (int step = 0; step < 300; step++)
        {
            node.Append(0, valueBytes: 5_000);
            node.Flushes.Request(node.Logs[0]);
            Assert.True(node.Flushes.Bulk.RunStep());
        }

        Assert.True(node.Durable(0) > durable);
    }

    [Theory]
    [InlineData(60_000, 90)]
    [InlineData(1_000_000, 150_000)]
    public void The_smallest_flush_of_a_lane_does_not_wait_for_all_others(int otherBytes, int ownBytes)
    {
        JournalNode node = Start(hasJournal: false, logs: 20);
        for (int log = 0; log < 20; log++)
        {
            node.Append(log, log < 19 ? otherBytes : ownBytes);
            node.Flushes.Request(node.Logs[log]);
        }

        _ = node.Flushes.Small.RunGroupCommit();
        _ = node.Flushes.Bulk.RunStep();
        Assert.False(node.Logs[19].IsDirty);
        Assert.InRange(node.Logs.Count(log => log.IsDirty), 10, 19);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_thread_that_may_wait_loads_cold_bytes_through_the_pacer(bool mayWait)
    {
        JournalNode node = Start(hasJournal: true);
        node.Append(0, Large);
        node.Flush();
        PartitionLog log = node.Logs[0];
        log.RaiseHighWatermark(log.Bounds.End);
        node.Disk.IsInMemory = false;
        var pieces = new List<long>();
        node.Disk.WasLoaded = (_, bytes) => pieces.Add(bytes);

        await Task.Factory.StartNew(Read, Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Assert.Equal(mayWait, pieces.Sum() >= Large);
        Assert.All(pieces, bytes => Assert.InRange(bytes, 1, node.Env.Pacer.PieceBytes));

        void Read()
        {
            if (mayWait)
            {
                DiskPacer.PaceReadsOfThisThread();
            }

            log.Read(Offset.Zero, log.Bounds.End, 2 * Large).Value.Dispose();
        }
    }

    private static JournalNode Start(bool hasJournal, int logs = 3, int entryBytesMax = JournalSettings.EntryBytesMaxDefault)
    {
        var node = new JournalNode(logs)
        {
            Config = new TopicConfig { SegmentBytesMax = 8 << 20 },
            Settings = JournalNode.Small with { SyncsBeforeStart = hasJournal ? 0 : int.MaxValue, EntryBytesMax = entryBytesMax },
        };
        node.Open();
        for (int log = 0; log < logs; log++)
        {
            node.BeginEpoch(log);
        }

        node.AppendToAll(times: 6);
        Assert.Equal(hasJournal, node.Directory.Meta.Journal is not null);
        return node;
    }

    private sealed class Marks : IFlushListener
    {
        private readonly Channel<(int Log, Offset End)> _marks = Channel.CreateUnbounded<(int, Offset)>();

        public Marks(PartitionLog[] logs) => Array.ForEach(logs, log => log.FlushListener = this);

        public void Flushed(PartitionLog log, FlushMark mark) => _marks.Writer.TryWrite((log.Id.Index, mark.Position.Offset));

        public ValueTask<(int Log, Offset End)> Next() => _marks.Reader.ReadAsync(Token);
    }
}
