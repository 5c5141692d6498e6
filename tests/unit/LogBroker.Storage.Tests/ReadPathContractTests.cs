using System.Net;
using System.Net.Sockets;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Mapped and copied reads behave the same, on real files and sockets. An unsafe access to a mapping ends the test run.</summary>
public abstract class ReadPathContractTests : IDisposable, IFlushListener
{
    private const int SegmentBytes = 1 << 20;

    private readonly string _root;
    private readonly MemoryStateStore _state = new();
    private readonly Socket _sender = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { SendBufferSize = 64 * 1024 };
    private readonly NetworkStream _receiver;
    private readonly LogEnvironment _env;
    private readonly PartitionLog _log;
    private readonly int _mappingsMax;

    protected ReadPathContractTests(int mappingsMax)
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        _root = Directory.CreateTempSubdirectory("logbroker-reads-").FullName;
        var disk = new OsDisk();
        _mappingsMax = mappingsMax;
        _env = new(disk, _state, new RecordedFailure(), new DiskSpaceGuard(disk, _root, 0), new StorageMetrics(), TimeProvider.System);
        _env.Mappings.SetLimit(new MappingLimit(mappingsMax, "a test"));
        _log = PartitionLog.Open(_env, LogWorld.Id, _root, new TopicConfig { SegmentBytesMax = SegmentBytes }, new LogOpenOptions(1)).Log!;
        _log.FlushListener = this;
        Assert.Null(_log.AppendMarker(new Epoch(1), 1));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _sender.Connect(listener.LocalEndpoint);
        _sender.Blocking = false;
        _receiver = new NetworkStream(listener.AcceptSocket(), ownsSocket: true);
    }

    private string FirstFile => _root + "/00000000000000000000.log";

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3_000, 100)]
    [InlineData(40, 20_000)]
    [InlineData(3, 300_000)]
    [InlineData(1, 2 * SegmentBytes)]
    public void Copying_sending_and_reading_in_place_give_the_appended_bytes(int batches, int valueBytes)
    {
        _log.ReadEntries(LogPosition.Zero, 1).Value.Dispose(); // mapped before the appends, which may outgrow the mapping
        byte[] appended = Commit(batches, valueBytes);
        for (int pass = 0; pass < 2; pass++)
        {
            using LogSlice slice = ReadFirst().Value;
            AssertHas(appended, slice);
            Assert.Equal(Math.Min(1, _mappingsMax), ThisProcess.MapsUnder(_root).Count());
        }

        Assert.Equal(batches - 1, _log.FindTimestamp(batches - 1, _log.Bounds.End).Value!.Value.Offset.Value);
    }

    [Fact]
    public void A_send_to_a_full_or_closed_socket_transfers_nothing()
    {
        Commit(3, 300_000);
        using LogSlice slice = ReadFirst().Value;
        for (int sends = 0; slice.Send(_sender.SafeHandle, 0, slice.Length) > 0; sends++)
        {
            Assert.InRange(sends, 0, 10_000);
        }

        _sender.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, slice.Send(_sender.SafeHandle, 0, slice.Length));
    }

    [Fact]
    public void A_slice_outlives_the_roll_and_the_deletion_of_its_segment_and_the_closing_of_its_log()
    {
        byte[] appended = Commit(2, 300_000);
        using (LogSlice slice = ReadFirst().Value)
        {
            Commit(2, 600_000);
            _log.AdvanceLogStart(new Offset(3));
            _log.Close();
            Assert.False(File.Exists(FirstFile));
            AssertHas(appended, slice);
        }

        Assert.Empty(ThisProcess.MapsUnder(_root));
        Assert.Equal(0, ThisProcess.DescriptorsUnder(_root));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_Raft_truncation_changes_no_slice_and_later_reads_see_the_new_batches(bool isHeld)
    {
        byte[] committed = Commit(1, 10_000);
        byte[] truncated = Append(3, 100_000);
        using LogSlice old = _log.ReadEntries(new LogPosition(new Epoch(1), new Offset(1)), SegmentBytes).Value;
        if (!isHeld)
        {
            old.Dispose();
        }

        Assert.True(_log.Truncate(new Epoch(1), new Offset(1)));
        byte[] replacing = Commit(2, 7_000);
        using LogSlice slice = ReadFirst().Value;
        AssertHas([.. committed, .. replacing], slice);
        if (isHeld)
        {
            AssertHas(truncated, old);
        }
    }

    [Fact]
    public void Bytes_that_are_queued_in_a_socket_survive_a_truncation_just_after_them()
    {
        byte[] committed = Commit(1, 10_000);
        Append(1, 10_000);
        using (LogSlice slice = ReadFirst().Value)
        {
            Assert.Equal(slice.Length, slice.Send(_sender.SafeHandle, 0, slice.Length));
        }

        Assert.True(_log.Truncate(new Epoch(1), new Offset(1)));
        Commit(1, 5_000);
        var received = new byte[committed.Length];
        _receiver.ReadExactly(received);
        Assert.Equal(committed, received);
    }

    /// <summary>After a truncation by a few bytes every page can still be populated, and the mapping shows zeros in their place.</summary>
    [Theory]
    [InlineData(5)]
    [InlineData(100_000)]
    [InlineData(SegmentBytes)]
    public void A_truncation_from_outside_fails_the_slices_and_quarantines_the_partition(int bytesLost)
    {
        Commit(4, 300_000);
        using LogSlice slice = ReadFirst().Value;
        using (IDiskFile file = new OsDisk().Open(FirstFile, DiskAccess.ReadWrite))
        {
            file.SetLength(Math.Max(0, file.Length - bytesLost));
        }

        Assert.Throws<DiskReadException>(() => slice.CopyTo(0, new byte[slice.Length]));
        Assert.Throws<DiskReadException>(() => slice.Open().Dispose());
        Assert.Throws<DiskReadException>(() => slice.Send(_sender.SafeHandle, 0, slice.Length));
        Assert.Equal(ErrorCode.PartitionQuarantined, ReadFirst().Error?.Code);
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(300_000)]
    public void Changed_bytes_are_found_before_they_are_served(int valueBytes)
    {
        Commit(2, valueBytes);
        using IDiskFile file = new OsDisk().Open(FirstFile, DiskAccess.ReadWrite);
        file.Write(2 * valueBytes, "damage"u8);
        Assert.Contains("crc expected", ReadFirst().Error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_slice_is_not_revoked_while_it_is_read_in_place()
    {
        byte[] appended = Commit(1, 10_000);
        using LogSlice slice = ReadFirst().Value;
        _log.Close();
        using (SliceMemory memory = slice.Open())
        {
            _env.DeletedSegments.Sweep(sliceAgeMsMax: -1);
            Assert.Equal(appended, memory.Bytes.ToArray());
        }

        _env.DeletedSegments.Sweep(sliceAgeMsMax: -1);
        Assert.Empty(ThisProcess.MapsUnder(_root));
        Assert.Throws<DiskReadException>(() => slice.Send(_sender.SafeHandle, 0, 1));
    }

    public void Flushed(PartitionLog log, FlushMark mark) => _ = log.CompleteFlush(mark);

    public void Dispose()
    {
        _log.Dispose();
        _state.Dispose();
        _sender.Dispose();
        _receiver.Dispose();
        Directory.Delete(_root, recursive: true);
        Assert.Equal(0, _env.Mappings.Count);
        GC.SuppressFinalize(this);
    }

    private Result<LogSlice> ReadFirst() => _log.Read(Offset.Zero, _log.Bounds.End, SegmentBytes);

    /// <summary>Returns the batches as the log has stamped them.</summary>
    private byte[] Append(int count, int valueBytes)
    {
        byte[][] batches = [.. Enumerable.Range(0, count).Select(i => TestBatches.Of(1, valueBytes, timestampMs: i, fill: i + count))];
        Assert.All(batches, batch => Assert.Null(_log.Append([batch], new Epoch(1), 1).Error));
        return [.. batches.SelectMany(batch => batch)];
    }

    private byte[] Commit(int count, int valueBytes)
    {
        byte[] appended = Append(count, valueBytes);
        using var flushes = new FlushQueue(_env, withThread: false);
        flushes.Request(_log);
        _ = flushes.RunFlush();
        _log.RaiseHighWatermark(_log.Bounds.Flushed);
        return appended;
    }

    private void AssertHas(byte[] expected, LogSlice slice)
    {
        var bytes = new byte[slice.Length];
        slice.CopyTo(7, bytes.AsSpan(7));
        slice.CopyTo(0, bytes.AsSpan(0, 7));
        Assert.True(bytes.AsSpan().SequenceEqual(expected));
        Array.Clear(bytes);
        for (int at = 0, sent; at < bytes.Length; at += sent)
        {
            Assert.True(_sender.Poll(TimeSpan.FromSeconds(30), SelectMode.SelectWrite));
            sent = slice.Send(_sender.SafeHandle, at, bytes.Length - at);
            Assert.NotEqual(0, sent);
            _receiver.ReadExactly(bytes, at, sent);
        }

        Assert.True(bytes.AsSpan().SequenceEqual(expected));
        using SliceMemory memory = slice.Open();
        Assert.True(memory.Bytes.Span.SequenceEqual(expected));
    }
}

public sealed class MappedReadContractTests() : ReadPathContractTests(mappingsMax: 16);

public sealed class CopiedReadContractTests() : ReadPathContractTests(mappingsMax: 0);
