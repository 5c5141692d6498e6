using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>
/// Fifty times as many segments as may be open or mapped, with real descriptors and concurrent readers, appends and retention. 100,000
/// segments used to need as many mappings, and the system allows 65,530.
/// </summary>
[Guarantee("Overload does not stop a broker")]
public sealed class ManySegmentsTests : IDisposable, IFlushListener
{
    private const int Segments = 1_000;
    private const int FilesMax = Segments / 50;

    private static readonly PartitionId Id = new(new TopicId(Guid.Parse("0f0f0f0f-3333-4444-5555-666677778888")), 0);

    // Uses memory if possible: the test is about descriptors, and a disk would need thousands of syncs.
    private readonly string _root = Directory.Exists("/dev/shm")
        ? Directory.CreateDirectory($"/dev/shm/logbroker-many-{Guid.NewGuid():N}").FullName
        : Directory.CreateTempSubdirectory("logbroker-many-").FullName;

    private readonly MemoryStateStore _state = new();
    private readonly RecordedFailure _failure = new();

    [Fact]
    public async Task Segments_beyond_the_limit_of_open_files_are_written_read_deleted_and_opened_again()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        LogEnvironment env = Environment();
        PartitionLog log = Open(env);
        Assert.Null(log.AppendMarker(new Epoch(1), 1));
        Fill(env, log, Segments);
        long end = log.Bounds.End.Value;
        Task<int>[] readers = [.. Enumerable.Range(0, 4).Select(seed => Task.Run(() => ReadAnywhere(log, end, new Random(seed))))];
        for (long start = 0; start < end / 4; start += end / 40)
        {
            log.AdvanceLogStart(new Offset(start));
            Fill(env, log, log.SegmentCount + 5);
        }

        Assert.All(await Task.WhenAll(readers), read => Assert.InRange(read, 1, int.MaxValue));
        Assert.InRange(env.Files.Count, 1, FilesMax + readers.Length);
        await ThisProcess.UntilOpenFilesAsync(_root, open => open.Length is >= 1 and <= 2 * FilesMax);
        Assert.InRange(ThisProcess.MapsUnder(_root).Count(), 1, FilesMax);
        int segments = log.SegmentCount;
        log.Close();
        Assert.Empty(ThisProcess.MapsUnder(_root));

        log = Open(env = Environment());
        Assert.Equal(segments, log.SegmentCount);
        log.RaiseHighWatermark(log.Bounds.End);
        Assert.InRange(ReadAnywhere(log, end, new Random(9)), 1, int.MaxValue);
        Assert.InRange(env.Files.Count, 1, FilesMax);
        Assert.Null(_failure.Cause);
        log.Dispose();
    }

    void IFlushListener.Flushed(PartitionLog log, FlushMark mark) => _ = log.CompleteFlush(mark);

    public void Dispose()
    {
        _state.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private static void Fill(LogEnvironment env, PartitionLog log, int segments)
    {
        while (log.SegmentCount < segments)
        {
            Assert.Null(log.Append([TestBatches.Of(4, 200)], new Epoch(1), 1).Error);
        }

        using var flushes = new FlushQueue(env, withThread: false);
        flushes.Request(log);
        _ = flushes.RunFlush();
        log.RaiseHighWatermark(log.Bounds.Flushed);
    }

    /// <summary>Reads at many random offsets. Records that were deleted meanwhile do not count as failures.</summary>
    private static int ReadAnywhere(PartitionLog log, long end, Random random)
    {
        int found = 0;
        for (int i = 0; i < 3 * Segments; i++)
        {
            var at = new Offset(random.NextInt64(end));
            Result<LogSlice> read = log.Read(at, new Offset(long.MaxValue), 1);
            if (!read.IsOk)
            {
                Assert.Equal(ErrorCode.OffsetOutOfRange, read.Error.Code);
                continue;
            }

            using LogSlice slice = read.Value;
            Assert.Contains(LogWorld.Records(slice), r => r.Offset == at.Value);
            found++;
        }

        return found;
    }

    private PartitionLog Open(LogEnvironment env)
    {
        env.Mappings.SetLimit(new MappingLimit(FilesMax, "a test"));
        var config = new TopicConfig { SegmentBytesMax = 2048, IndexIntervalBytes = 256 };
        PartitionLog log = PartitionLog.Open(env, Id, _root, config, new LogOpenOptions(NowMs: 1)).Log!;
        log.FlushListener = this;
        return log;
    }

    private LogEnvironment Environment() => new(
        new OsDisk(), _state, _failure, new DiskSpaceGuard(new OsDisk(), _root, 0), new StorageMetrics(), TimeProvider.System, FilesMax);
}
