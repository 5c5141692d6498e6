using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>R9, R10 and R15 (e) at the log level: a follower appends the entries that a leader reads.</summary>
public sealed class ReplicationTests
{
    [Fact]
    public void A_follower_that_replicates_everything_has_the_same_entries_although_it_rolls_at_other_offsets()
    {
        LogWorld leader = Led();
        var follower = new LogWorld(new TopicConfig { SegmentBytesMax = 1_500, IndexIntervalBytes = 100 });
        CopyAll(leader, follower, bytesMax: 900);
        Assert.Equal(leader.Log.Bounds.Appended, follower.Log.Bounds.Appended);
        Assert.Equal(leader.Log.Epochs.Markers, follower.Log.Epochs.Markers);
        TestVoterSets.Check(follower.Log);
        Assert.NotEqual(leader.Log.SegmentCount, follower.Log.SegmentCount);
        leader.Commit();
        follower.Commit();
        Assert.Equal(leader.ReadAll(), follower.ReadAll(), new RecordComparer());
        follower.Restart(LossMode.LoseUnsynced);
        Assert.Equal(leader.Log.Bounds.Appended, follower.Log.Bounds.Appended);
        Assert.Equal(leader.Log.Epochs.Markers, follower.Log.Epochs.Markers);
    }

    [Fact]
    public void A_mismatched_entry_is_refused_and_those_before_it_are_appended()
    {
        var world = new LogWorld();
        Assert.Null(Take(world, Marker(1, 0), maxEpoch: 1).Error);
        Assert.Equal(ErrorCode.CorruptBatch, Take(world, Batch(1, 5)).Error!.Code);
        Assert.Equal(ErrorCode.CorruptBatch, Take(world, Batch(2, 0)).Error!.Code);
        Assert.Equal(ErrorCode.CorruptBatch, Take(world, Marker(2, 0), maxEpoch: 1).Error!.Code);
        Assert.Equal(ErrorCode.CorruptBatch, Take(world, Marker(2, 1)).Error!.Code);
        byte[] flipped = Batch(1, 0);
        flipped[70] ^= 1;
        Assert.Equal(ErrorCode.CorruptBatch, Take(world, flipped).Error!.Code);
        Assert.Equal(new LogPosition(new Epoch(1), Offset.Zero), world.Log.Bounds.Appended);

        ReplicationOutcome outcome = Take(world, [.. Batch(1, 0), .. Marker(1, 3), .. Marker(3, 3), .. Batch(3, 3), .. Marker(2, 6)]);
        Assert.Equal(ErrorCode.CorruptBatch, outcome.Error!.Code);
        Assert.Equal(new LogPosition(new Epoch(3), new Offset(6)), outcome.Position);
        Assert.Equal(new LogPosition(new Epoch(3), new Offset(6)), world.Log.Bounds.Appended);
        Assert.Equal([new EpochMarker(new Epoch(1), Offset.Zero), new EpochMarker(new Epoch(3), new Offset(3))], world.Log.Epochs.Markers);
    }

    [Fact]
    public void R31_an_epoch_marker_without_voter_sets_is_refused_after_one_with_voter_sets()
    {
        var world = new LogWorld();
        world.BeginEpoch(3, TestVoterSets.Of(3));
        Assert.Contains("without voter sets", Take(world, Marker(4, 0)).Error!.Message, StringComparison.Ordinal);
        Assert.Throws<InvariantViolationException>(() => world.BeginEpoch(4));
        world.Restart(LossMode.KeepAll);
        Assert.Equal(new Epoch(3), world.Log.Epochs.Last);
    }

    [Theory]
    [InlineData(0.0, 0)]
    [InlineData(0.9, 0)]
    [InlineData(1.1, 1)]
    [InlineData(1e9, 1)]
    public void Only_entries_far_below_the_high_watermark_are_evicted_after_their_sync(double behind, int evictions)
    {
        var world = new LogWorld();
        byte[] batch = Batch(1, 0);
        var committed = new Offset(3 + (long)(behind * ReplicatedAppender.CachedBytes / batch.Length * 3));
        byte[] entries = [.. Marker(1, 0), .. batch];
        Assert.Null(world.Log.AppendReplicated(entries, new Epoch(1), world.NowMs, committed: committed).Error);
        Assert.Equal(0, world.Disk.Evictions);
        world.Commit();
        Assert.Equal(evictions, world.Disk.Evictions);
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal(new Offset(3), world.Log.Bounds.End);
    }

    private static LogWorld Led()
    {
        var leader = new LogWorld();
        for (int epoch = 1; epoch <= 12; epoch++)
        {
            leader.BeginEpoch(epoch, TestVoterSets.Of(epoch));
            for (int i = 0; i < epoch % 4; i++)
            {
                leader.Append(TestBatches.Of(1 + i, 60, fill: epoch), TestBatches.Of(2, 200, fill: i));
            }
        }

        return leader;
    }

    private static void CopyAll(LogWorld leader, LogWorld follower, int bytesMax)
    {
        for (int turn = 0; follower.Log.Bounds.Appended < leader.Log.Bounds.Appended; turn++)
        {
            Assert.True(turn < 1_000);
            using LogSlice slice = leader.Log.ReadEntries(follower.Log.Bounds.Appended, bytesMax).Value;
            Assert.True(slice.Length > 0, $"nothing behind {follower.Log.Bounds.Appended}");
            var entries = new byte[slice.Length];
            slice.CopyTo(0, entries);
            ReplicationOutcome outcome = follower.Log.AppendReplicated(entries, leader.Log.Epochs.Last, follower.NowMs);
            Assert.Null(outcome.Error);
        }
    }

    private static ReplicationOutcome Take(LogWorld world, byte[] entries, int maxEpoch = 9) =>
        world.Log.AppendReplicated(entries, new Epoch(maxEpoch), world.NowMs);

    private static byte[] Marker(int epoch, long start)
    {
        var marker = new byte[EpochMarker.Bytes];
        new EpochMarker(new Epoch(epoch), new Offset(start)).WriteTo(marker);
        return marker;
    }

    private static byte[] Batch(int epoch, long baseOffset)
    {
        byte[] batch = TestBatches.Of(3);
        BatchHeader.StampBaseOffset(batch, new Offset(baseOffset));
        BatchHeader.StampLeaderEpoch(batch, new Epoch(epoch));
        return batch;
    }
}
