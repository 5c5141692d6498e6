using System.Collections.Concurrent;
using System.Diagnostics;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>The log on the disk of the machine, with the real flush thread and concurrent readers.</summary>
/// <remarks>Runs alone, because garbage collections caused by parallel tests add to a thread's count of allocated bytes.</remarks>
[CollectionDefinition(nameof(OsLogTests), DisableParallelization = true)]
[Collection(nameof(OsLogTests))]
public sealed class OsLogTests : IDisposable, IFlushListener
{
    private static readonly PartitionId Id = new(new TopicId(Guid.Parse("0f0f0f0f-3333-4444-5555-666677778888")), 3);
    private readonly string _root = Directory.CreateTempSubdirectory("logbroker-log-").FullName;
    private readonly MemoryStateStore _state = new();
    private readonly RecordedFailure _failure = new();
    private readonly BlockingCollection<FlushMark> _marks = [];
    private readonly LogEnvironment _env;

    public OsLogTests() => _env = new LogEnvironment(
        new OsDisk(), _state, _failure, new DiskSpaceGuard(new OsDisk(), _root, 0), new StorageMetrics(), TimeProvider.System);

    [Fact]
    public void Group_commits_on_the_flush_thread_make_appends_durable_and_concurrent_readers_see_them()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        using var flushes = new FlushQueue(_env, withThread: true);
        PartitionLog log = Open(new TopicConfig { SegmentBytesMax = 128 * 1024 });
        Assert.Null(log.AppendMarker(new Epoch(1), 1));
        Task<long>[] readers = [.. Enumerable.Range(0, 2).Select(_ => Task.Run(() => ReadUntil(log, 4_000)))];
        for (int i = 0; i < 400; i++)
        {
            AppendOutcome outcome = log.Append([TestBatches.Of(10, 100, fill: i)], new Epoch(1), 1);
            Assert.Null(outcome.Error);
            flushes.Request(log);
            while (_marks.TryTake(out FlushMark mark))
            {
                Complete(log, mark);
            }
        }

        while (log.Bounds.Flushed < log.Bounds.End)
        {
            Assert.True(_marks.TryTake(out FlushMark mark, TimeSpan.FromSeconds(30)));
            Complete(log, mark);
        }

        Assert.All(readers, r => Assert.Equal(4_000, r.GetAwaiter().GetResult()));
        Assert.True(log.SegmentCount > 3);
        log.Close();
        PartitionLog again = Open(new TopicConfig { SegmentBytesMax = 128 * 1024 });
        Assert.Equal(4_000, again.Bounds.End.Value);
        again.RaiseHighWatermark(again.Bounds.End);
        Assert.Equal(4_000, ReadUntil(again, 4_000));
        again.Dispose();
        Assert.Null(_failure.Cause);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(299)]
    public void A_scrub_finds_a_flipped_bit_and_the_repair_leaves_a_hard_link_as_it_was(int batch)
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        var config = new TopicConfig { SegmentBytesMax = 2 << 20 }; // longer than one read, and no multiple of a block once closed
        PartitionLog log = Open(config);
        Assert.Null(log.AppendMarker(new Epoch(1), 1));
        for (int i = 0; i < 300; i++)
        {
            Assert.Null(log.Append([TestBatches.Of(1, 10_001, fill: i)], new Epoch(1), 1).Error);
        }

        log.Close();
        log = Open(config);
        Assert.Null(TestRepair.Scrub(log));
        ReadOnlyMemory<byte> copies = log.AsCopySource().Read(new LogPosition(new Epoch(1), new Offset(batch))).Batches;
        string path = SegmentName.PathOf(_root, log.SegmentStartOf(new Offset(batch)), SegmentName.Log);
        byte[] bytes = File.ReadAllBytes(path);
        int at = bytes.AsSpan().IndexOf(copies.Span[..100]) + 5_000;
        using (var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite) { Position = at })
        {
            file.WriteByte(bytes[at] ^= 1);
        }

        using (Process link = Process.Start("ln", [path, _root + "/backup"]))
        {
            link.WaitForExit();
        }

        TestRepair.Scrub(log)!.Quarantine();
        log.CloseForRepair();
        SegmentRepair repair = new ClosedLog(_env, Id, _root, config, nowMs: 1).BeginRepair((LogDamage)log.CloseReason!, new Epoch(1))!;
        repair.Advance();
        Assert.True(repair.TryTakeCopies(copies));
        repair.Advance();
        repair.Install(new StateBatch(), Offset.Zero);

        using PartitionLog repaired = Open(config);
        Assert.Null(TestRepair.Scrub(repaired));
        Assert.Equal(300, repaired.Bounds.End.Value);
        Assert.True(bytes.AsSpan().SequenceEqual(File.ReadAllBytes(_root + "/backup")));
    }

    [Fact]
    public void A_scrub_with_direct_IO_loads_nothing_into_the_page_cache()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        using PartitionLog log = Open(new TopicConfig { SegmentBytesMax = 1 << 20 });
        Assert.Null(log.AppendMarker(new Epoch(1), 1));
        Assert.Null(log.Append([TestBatches.Of(50, 10_000)], new Epoch(1), 1).Error);
        log.Close();
        using PartitionLog reopened = Open(new TopicConfig { SegmentBytesMax = 1 << 20 });
        using IDiskFile file = _env.Disk.Open(_root + "/00000000000000000000.log", DiskAccess.ReadOnly);
        using (IDiskFile probe = _env.Disk.Open(file.Path, DiskAccess.ReadOnly))
        {
            Assert.SkipUnless(probe.TryBypassCache(), "the file system refuses direct I/O");
        }

        file.Evict(file.Length);
        Assert.SkipWhen(PageCache.PagesOf(file.Path) > 0, "the file system keeps the file in memory");
        Assert.Null(TestRepair.Scrub(reopened));
        Assert.Equal(0, PageCache.PagesOf(file.Path));
    }

    [Fact]
    public void A_closed_segment_takes_only_its_bytes_and_the_active_one_is_sparse()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        PartitionLog log = Open(new TopicConfig { SegmentBytesMax = 1 << 20 });
        Assert.Null(log.AppendMarker(new Epoch(1), 1));
        Assert.Null(log.Append([TestBatches.Of(1, 1_000)], new Epoch(1), 1).Error);
        string path = _root + "/00000000000000000000.log";
        Assert.Equal(1 << 20, new FileInfo(path).Length);
        log.Close();
        Assert.InRange(new FileInfo(path).Length, 1_000, 1_300);
        Assert.True(File.Exists(_root + "/00000000000000000000.index"));
    }

    [Fact]
    public void A_segment_that_exceeds_its_size_limit_is_read_whole()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        PartitionLog log = Open(new TopicConfig { SegmentBytesMax = 64 * 1024 });
        Assert.Null(log.AppendMarker(new Epoch(1), 1));
        Assert.Null(log.Append([TestBatches.Of(300, 1_000)], new Epoch(1), 1).Error);
        Commit(log);
        using LogSlice slice = log.Read(Offset.Zero, new Offset(1_000), 10).Value;
        Assert.Equal(300, LogWorld.Records(slice).Count);
        log.Dispose();
    }

    [Fact]
    public void A_group_of_large_batches_goes_out_in_one_gather_write()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        PartitionLog log = Open(new TopicConfig());
        Assert.Null(log.AppendMarker(new Epoch(1), 1));
        Memory<byte>[] group = [.. Enumerable.Range(0, 30).Select(i => (Memory<byte>)TestBatches.Of(20, 1_000, fill: i))];
        Assert.Equal(30, log.Append(group, new Epoch(1), 1).Count);
        Commit(log);
        Assert.Equal(600, ReadUntil(log, 600));
        log.Dispose();
    }

    [Fact]
    public void No_allocation_per_record_on_append_and_read()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        PartitionLog log = Open(new TopicConfig());
        Assert.Null(log.AppendMarker(new Epoch(1), 1));

        // The least of three: code that is not optimized yet allocates what optimized code keeps on the stack.
        long few = Enumerable.Range(0, 3).Min(_ => AllocatedBy(log, recordsPerBatch: 100));
        long many = Enumerable.Range(0, 3).Min(_ => AllocatedBy(log, recordsPerBatch: 1_100));
        Assert.InRange((many - few) / 100_000.0, -1, 0.05);
        log.Dispose();
    }

    /// <summary>
    /// Regression: each flush copied and compared all epoch markers, so a partition became slower with each election and move.
    /// </summary>
    [Fact]
    public void A_flush_allocates_no_more_after_a_thousand_epochs()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        PartitionLog log = Open(new TopicConfig());
        Assert.Null(log.AppendMarker(new Epoch(1), 1));
        long young = Enumerable.Range(0, 3).Min(_ => AllocatedByFlush(log));
        for (int epoch = 2; epoch <= 1_000; epoch++)
        {
            Assert.Null(log.AppendMarker(new Epoch(epoch), 1));
        }

        Assert.InRange(Enumerable.Range(0, 3).Min(_ => AllocatedByFlush(log)), 0, young + 1_000);
        log.Dispose();
    }

    [Fact]
    public void The_metrics_count_syncs()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        using var listener = new System.Diagnostics.Metrics.MeterListener();
        int syncs = 0;
        listener.InstrumentPublished = (instrument, l) =>
        {
            if (ReferenceEquals(instrument, _env.Metrics.FsyncSeconds))
            {
                l.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => syncs++);
        listener.Start();
        PartitionLog log = Open(new TopicConfig());
        Assert.Null(log.AppendMarker(new Epoch(1), 1));
        Commit(log);
        Assert.Null(log.Append([TestBatches.Of(1)], new Epoch(1), 1).Error);
        Commit(log);
        Commit(log);
        Assert.Equal(2, syncs);
        log.Dispose();
    }

    void IFlushListener.Flushed(PartitionLog log, FlushMark mark) => _marks.Add(mark);

    public void Dispose()
    {
        _marks.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private static void Complete(PartitionLog log, FlushMark mark)
    {
        Assert.True(log.CompleteFlush(mark));
        log.RaiseHighWatermark(log.Bounds.Flushed);
    }

    private static long ReadUntil(PartitionLog log, long end)
    {
        var clock = Stopwatch.StartNew();
        Offset at = Offset.Zero;
        while (at.Value < end)
        {
            Assert.True(clock.Elapsed < TimeSpan.FromSeconds(60), "no progress");
            Result<LogSlice> read = log.Read(at, new Offset(long.MaxValue), 30_000);
            Assert.True(read.IsOk, read.Error?.Message);
            using LogSlice slice = read.Value;
            List<(long Offset, int Epoch, byte[] Value)> records = LogWorld.Records(slice);
            Assert.Equal(slice.BaseOffset, at);
            Assert.Equal(Enumerable.Range(0, (int)(slice.NextOffset - at)).Select(i => at.Value + i), records.Select(r => r.Offset));
            at = slice.NextOffset;
        }

        return at.Value;
    }

    private PartitionLog Open(TopicConfig config)
    {
        LogOpening opening = PartitionLog.Open(_env, Id, _root, config, new LogOpenOptions(NowMs: 1));
        Assert.Null(opening.CloseReason);
        opening.Log!.FlushListener = this;
        return opening.Log;
    }

    private void Commit(PartitionLog log)
    {
        using var queue = new FlushQueue(_env, withThread: false);
        queue.Request(log);
        Assert.Equal(1, queue.RunFlush());
        Complete(log, _marks.Take());
    }

    private long AllocatedByFlush(PartitionLog log)
    {
        Assert.Null(log.Append([TestBatches.Of(1)], log.Epochs.Last, 1).Error);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Commit(log);
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private long AllocatedBy(PartitionLog log, int recordsPerBatch)
    {
        byte[] batch = TestBatches.Of(recordsPerBatch, 10);
        var buffer = new byte[batch.Length];
        Memory<byte>[] group = [batch];
        long before = 0;
        for (int i = -20; i < 100; i++)
        {
            if (i == 0)
            {
                before = GC.GetAllocatedBytesForCurrentThread();
            }

            AppendOutcome outcome = log.Append(group, new Epoch(1), 1);
            Commit(log);
            using LogSlice slice = log.Read(outcome.BaseOffset, new Offset(long.MaxValue), 1).Value;
            slice.CopyTo(0, buffer);
        }

        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
