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
    private readonly int _mappingsMax;
    private PartitionLog _log;

    protected ReadPathContractTests(int mappingsMax)
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        _root = Directory.CreateTempSubdirectory("logbroker-reads-").FullName;
        var disk = new OsDisk();
        _mappingsMax = mappingsMax;
        _env = new(disk, _state, new RecordedFailure(), new DiskSpaceGuard(disk, _root, 0), new StorageMetrics(), TimeProvider.System);
        _env.Mappings.SetLimit(new MappingLimit(mappingsMax, "a test"));
        _log = Open(TopicDurability.Fsync);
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
    public async Task A_slice_outlives_the_roll_and_the_deletion_of_its_segment_and_the_closing_of_its_log()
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
        await ThisProcess.UntilOpenFilesAsync(_root, open => open.Length == 0);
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
        AssertReceived(committed);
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

    /// <summary>Each range was verified only once, so a bit that changed later was served.</summary>
    [Theory]
    [InlineData(1_000, false)]
    [InlineData(300_000, false)]
    [InlineData(300_000, true)]
    public void Changed_bytes_are_found_although_they_were_read_before(int valueBytes, bool isFollower)
    {
        Commit(2, valueBytes);
        Result<LogSlice> Read() => isFollower ? _log.ReadEntries(LogPosition.Zero, SegmentBytes) : ReadFirst();
        Read().Value.Dispose();
        Damage(2 * valueBytes);
        Assert.Contains("crc expected", Read().Error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_read_without_verification_passes_changed_bytes_on()
    {
        byte[] appended = Commit(3, 300_000);
        Damage(EpochMarker.Bytes + 400_000);
        "damage"u8.CopyTo(appended.AsSpan(400_000));
        using LogSlice slice = ReadFirst(Verification.None).Value;
        AssertHas(appended, slice);
        Assert.Null(_log.CloseReason);
    }

    [Fact]
    public void A_slice_that_is_verified_on_access_has_the_appended_bytes()
    {
        byte[] appended = Commit(40, 20_000);
        using LogSlice slice = ReadFirst(Verification.OnAccess).Value;
        AssertHas(appended, slice);
    }

    /// <summary>The positions are in the records, the base offset and the epoch of a batch that the read skips by the index.</summary>
    [Theory]
    [InlineData(10_000)]
    [InlineData(BatchHeader.BaseOffsetAt + 2)]
    [InlineData(BatchHeader.LeaderEpochAt - 2)]
    public void A_slice_that_is_verified_on_access_gives_out_no_byte_if_it_is_damaged(int intoBatch)
    {
        int batchBytes = Commit(40, 20_000).Length / 40;
        Damage(EpochMarker.Bytes + (20 * batchBytes) + intoBatch);
        using LogSlice slice = ReadFirst(Verification.OnAccess).Value;
        Assert.Throws<DiskReadException>(() => slice.Send(_sender.SafeHandle, 0, 1));
        Assert.Equal(EpochMarker.Bytes + (20 * batchBytes), (_log.CloseReason as LogDamage)?.Position);
        Assert.Throws<DiskReadException>(() => slice.CopyTo(0, new byte[1]));
        Assert.Throws<DiskReadException>(() => slice.Open().Dispose());
    }

    /// <summary>Otherwise its consumer would fail at the same replica for ever.</summary>
    [Fact]
    public void An_unverified_slice_that_cannot_be_sent_quarantines_the_partition()
    {
        Commit(1, 300_000);
        using LogSlice slice = ReadFirst(Verification.None).Value;
        using (IDiskFile file = new OsDisk().Open(FirstFile, DiskAccess.ReadWrite))
        {
            file.SetLength(100_000);
        }

        Assert.Throws<DiskReadException>(() => slice.Send(_sender.SafeHandle, 0, slice.Length));
        Assert.IsType<UnreadableFile>(_log.CloseReason);
    }

    /// <summary>The reopened log did not know of the old one's readers, and truncated the file in place.</summary>
    [Fact]
    public void Records_that_a_memory_topic_loses_stay_as_they_were_in_a_slice_and_in_a_socket()
    {
        byte[] served = Commit(3, 10_000);
        using LogSlice slice = ReadFirst().Value;
        Assert.Equal(slice.Length, slice.Send(_sender.SafeHandle, 0, slice.Length));
        _log.Dispose();

        _log = Open(TopicDurability.Memory);
        Assert.True(_log.Truncate(new Epoch(1), new Offset(1)));
        byte[] replacing = Commit(4, 7_000);

        AssertReceived(served);
        AssertHas(served, slice);
        using LogSlice later = ReadFirst().Value;
        AssertHas([.. served[..(served.Length / 3)], .. replacing], later);
    }

    /// <summary>With three batches the damage is in the last one, which looks like a torn tail.</summary>
    [Theory]
    [InlineData(3, true)]
    [InlineData(3, false)]
    [InlineData(4, false)]
    public void A_cut_at_damage_changes_no_bytes_that_are_queued_in_a_socket(int batches, bool hasLeader)
    {
        byte[] appended = Commit(batches, 10_000);
        int batchBytes = appended.Length / batches;
        using (LogSlice slice = ReadFirst().Value)
        {
            Assert.Equal(25_000, slice.Send(_sender.SafeHandle, 0, 25_000));
        }

        Damage(EpochMarker.Bytes + 29_000);
        _log.Dispose();
        var closed = new ClosedLog(_env, LogWorld.Id, _root, _log.Config, nowMs: 1);
        if (hasLeader)
        {
            closed.DeleteFromDamage(epochMax: null);
        }
        else
        {
            closed.KeepIntactPrefix().Log!.Close();
        }

        _log = Open(TopicDurability.Fsync);
        byte[] replacing = Commit(1, 7_000);
        AssertReceived(appended[..25_000]);
        using LogSlice later = ReadFirst().Value;
        AssertHas([.. appended[..(2 * batchBytes)], .. replacing], later);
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

    private PartitionLog Open(TopicDurability durability)
    {
        var config = new TopicConfig { SegmentBytesMax = SegmentBytes, Durability = durability };
        PartitionLog log = PartitionLog.Open(_env, LogWorld.Id, _root, config, new LogOpenOptions(1)).Log!;
        log.FlushListener = this;
        return log;
    }

    private Result<LogSlice> ReadFirst(Verification verification = Verification.OnRead) =>
        _log.Read(Offset.Zero, _log.Bounds.End, SegmentBytes, new LogReadOptions(verification));

    private void Damage(long position)
    {
        using IDiskFile file = new OsDisk().Open(FirstFile, DiskAccess.ReadWrite);
        file.Write(position, "damage"u8);
    }

    private void AssertReceived(byte[] expected)
    {
        var received = new byte[expected.Length];
        _receiver.ReadExactly(received);
        Assert.True(received.AsSpan().SequenceEqual(expected));
    }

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

[Guarantee("Damage is repaired from any replica")]
public sealed class MappedReadContractTests() : ReadPathContractTests(mappingsMax: 16);

[Guarantee("Damage is repaired from any replica")]
public sealed class CopiedReadContractTests() : ReadPathContractTests(mappingsMax: 0);
