using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Which bytes a read verifies, and what it does about damage. <see cref="ReadPathContractTests"/> has the real files.</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class VerifiedReadTests
{
    private const string FirstLog = LogWorld.Directory + "/00000000000000000000.log";

    private static readonly Offset Unlimited = new(long.MaxValue);
    private static readonly LogReadOptions Unverified = new(Verification.None);

    private readonly LogWorld _world = new(new TopicConfig { SegmentBytesMax = 1 << 20, IndexIntervalBytes = 4096 });

    public VerifiedReadTests() => _world.BeginEpoch(1);

    /// <summary>The read took every fault before the log start for a race with retention, and was retried for ever.</summary>
    [Fact]
    public void Damage_after_a_trim_inside_a_batch_quarantines_the_partition()
    {
        byte[] batch = TestBatches.Of(100);
        _world.Append(batch, TestBatches.Of(100));
        _world.Commit();
        _world.Log.AdvanceLogStart(new Offset(50));
        _world.Disk.Corrupt(FirstLog, bytes => bytes[EpochMarker.Bytes + batch.Length + 100] ^= 1);

        Result<LogSlice> read = _world.Log.ReadEntries(new LogPosition(new Epoch(1), Offset.Zero), 1 << 20);
        Assert.Equal(ErrorCode.PartitionQuarantined, read.Error?.Code);
    }

    [Fact]
    public void A_read_that_skips_by_the_index_returns_the_same_batches()
    {
        var random = new Random(1);
        for (int i = 1; i <= 600; i++)
        {
            _world.Append(TestBatches.Of(random.Next(1, 5), valueBytes: random.Next(i % 10 == 0 ? 20_000 : 500)));
            if (i % 250 == 0)
            {
                _world.BeginEpoch(1 + i);
            }
        }

        _world.Commit();
        for (int i = 0; i < 500; i++)
        {
            var from = new Offset(random.NextInt64(_world.Log.Bounds.End.Value));
            Offset limit = from + random.Next(1, 1_000);
            int bytesMax = random.Next(1, 600_000);
            using LogSlice verified = _world.Log.Read(from, limit, bytesMax).Value;
            using LogSlice skipped = _world.Log.Read(from, limit, bytesMax, Unverified).Value;
            Assert.Equal(
                (verified.BaseOffset, verified.NextOffset, verified.Length), (skipped.BaseOffset, skipped.NextOffset, skipped.Length));
        }
    }

    [Fact]
    public void A_read_without_verification_loads_little_of_a_long_range()
    {
        _world.Append([.. Enumerable.Range(0, 90).Select(_ => TestBatches.Of(10, valueBytes: 1_000))]);
        _world.Commit();
        long loaded = 0;
        _world.Disk.WasRead = (_, bytes) => loaded += bytes;
        using LogSlice slice = _world.Log.Read(Offset.Zero, Unlimited, 1 << 20, Unverified).Value;
        Assert.Equal(new Offset(900), slice.NextOffset);
        Assert.InRange(loaded, 1, slice.Length / 20);
    }

    /// <summary>Its consumer would otherwise wait for ever for a batch that seems to be uncommitted.</summary>
    [Fact]
    public void A_read_without_verification_finds_a_damaged_header_that_hides_a_batch()
    {
        _world.Append(TestBatches.Of(10));
        _world.Commit();
        _world.Disk.Corrupt(FirstLog, bytes => bytes[EpochMarker.Bytes + BatchHeader.LastOffsetDeltaAt + 2] ^= 1);
        Assert.Equal(ErrorCode.PartitionQuarantined, _world.Log.Read(Offset.Zero, Unlimited, 1 << 20, Unverified).Error?.Code);
    }

    /// <summary>redpanda-data/redpanda#31543: a zeroed header in the middle of a segment was taken for its end.</summary>
    [Theory]
    [InlineData(Verification.OnRead)]
    [InlineData(Verification.OnAccess)]
    [InlineData(Verification.None)]
    public void A_zeroed_header_is_damage_and_not_the_end_of_the_log(Verification verification)
    {
        byte[] batch = TestBatches.Of(10);
        _world.Append(batch, TestBatches.Of(10), TestBatches.Of(10));
        _world.Commit();
        _world.Disk.Corrupt(FirstLog, bytes => bytes.AsSpan(EpochMarker.Bytes + batch.Length, BatchHeader.Bytes).Clear());
        Result<LogSlice> read = _world.Log.Read(new Offset(10), Unlimited, 1 << 20, new LogReadOptions(verification));
        Assert.Equal(ErrorCode.PartitionQuarantined, read.Error?.Code);
    }

    [Fact]
    public void A_first_batch_that_does_not_fit_is_neither_returned_nor_verified()
    {
        byte[] batch = TestBatches.Of(100, valueBytes: 1_000);
        _world.Append(batch);
        _world.Commit();
        _world.Disk.Corrupt(FirstLog, bytes => bytes[50_000] ^= 1);
        Result<LogSlice> Read(int bytesMax) => _world.Log.Read(Offset.Zero, Unlimited, 1, new() { FirstBatchBytesMax = bytesMax });

        Assert.Equal(0, Read(batch.Length - 1).Value.Length);
        Assert.Equal(ErrorCode.PartitionQuarantined, Read(batch.Length).Error?.Code);
    }
}
