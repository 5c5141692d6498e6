using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Damage that no checksum covers, or that a start does not read, once gave a wrong answer or none.</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class HiddenDamageTests
{
    private const string FirstLog = LogWorld.Directory + "/00000000000000000000.log";

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_last_batch_with_a_lowered_offset_is_damage_and_not_the_end(bool isFollower, bool hasMarkerAfterIt)
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(10), TestBatches.Of(1));
        if (hasMarkerAfterIt)
        {
            world.BeginEpoch(2);
        }

        world.Commit();
        int baseOffsetEnd = TestRepair.Find(world, 10).Position + sizeof(long);
        world.Disk.Corrupt(FirstLog, bytes => bytes[baseOffsetEnd - 1] = 8);
        Result<LogSlice> read = isFollower
            ? world.Log.ReadEntries(new LogPosition(new Epoch(1), new Offset(10)), 1_000)
            : world.Log.Read(new Offset(10), new Offset(11), 1_000);
        Assert.Equal(ErrorCode.PartitionQuarantined, read.Error?.Code);
    }

    [Fact]
    public void No_flipped_bit_in_the_time_index_of_the_active_segment_changes_a_search()
    {
        const int Records = 12;
        for (int bit = 0; bit < 8 * SegmentIndex.TimeEntryBytes; bit++)
        {
            var world = new LogWorld(new TopicConfig { IndexIntervalBytes = 300 });
            world.BeginEpoch(1);
            world.Append([.. Enumerable.Range(0, Records).Select(i => Batch(1_000 * (i + 1)))]);
            world.Commit();
            world.Log.Close();
            world.Disk.Corrupt(FirstLog.Replace(".log", ".timeindex"), bytes => bytes[bit / 8] ^= (byte)(1 << (bit % 8)));
            world.Start();
            world.Log.RaiseHighWatermark(world.Log.Bounds.End);
            Assert.Equal(
                Enumerable.Range(0, Records).Select(i => (long)i),
                Enumerable.Range(0, Records).Select(i => world.Log.FindTimestamp(1_000 * (i + 1), new(Records)).Value!.Value.Offset.Value));
        }
    }

    [Fact]
    public void An_unreadable_end_is_found_by_a_read_before_the_file_is_extended()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(1));
        world.Commit();
        world.Log.Close();
        int length = world.Disk.ReadAll(FirstLog).Length;
        world.Disk.Fault = (operation, path) =>
            operation == "pread" && path == FirstLog ? new DiskReadException(operation, path, LinuxErrno.Eio, "bad sector") : null;
        world.Start();
        Assert.IsType<UnreadableFile>(world.Opening.CloseReason);
        Assert.Equal(length, world.Disk.ReadAll(FirstLog).Length);
    }

    private static byte[] Batch(long timestampMs)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Assert.True(builder.TryAppend(timestampMs, "key"u8, "value"u8));
        return builder.Finish().ToArray();
    }
}
