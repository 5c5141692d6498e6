using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>R67 of docs/internals/replication.md: which invalid batches after the checkpoint a power cut explains.</summary>
public sealed class TornWriteTests
{
    private const string File = LogWorld.Directory + "/00000000000000000000.log";
    private const int Sector = 512;

    /// <summary>Bytes of the last batch that lie in its first sector: some of the base offset, of the header, or more.</summary>
    public static TheoryData<int> FirstBytes => [1, 7, 8, 12, 30, 60, 200, Sector];

    [Theory]
    [MemberData(nameof(FirstBytes))]
    public void A_flipped_bit_at_any_byte_of_the_last_batch_is_damage(int firstBytes)
    {
        for (int at = 0; at < Last(100).Length; at++)
        {
            LogWorld world = Crashed(firstBytes, Last(100), out int start);
            world.Disk.Corrupt(File, bytes => bytes[start + at] ^= (byte)(1 << (at % 8)));
            Assert.True(Recover(world) == TailLoss.Damaged, $"a flip at byte {at} was taken for a torn write");
            Assert.Single(world.Opening.Report.CutFiles);
        }
    }

    [Theory]
    [MemberData(nameof(FirstBytes))]
    public void Any_set_of_unwritten_sectors_is_a_torn_write(int firstBytes)
    {
        byte[] last = Last(1_200);
        int sectors = 1 + ((last.Length - firstBytes + Sector - 1) / Sector);
        for (int unwritten = 1; unwritten < 1 << sectors; unwritten++)
        {
            if (unwritten == 1 && firstBytes < sizeof(long))
            {
                continue; // that sector holds only zeros of the base offset
            }

            LogWorld world = Crashed(firstBytes, last, out int start);
            foreach (int sector in Enumerable.Range(0, sectors).Where(sector => (unwritten & (1 << sector)) != 0))
            {
                int end = start + firstBytes + (sector * Sector);
                world.Disk.Corrupt(File, bytes => bytes.AsSpan(Math.Max(start, end - Sector)..end).Clear());
            }

            bool lacksOnlyBaseOffset = unwritten == 1 && firstBytes == sizeof(long); // its checksum is then valid
            Assert.Equal(lacksOnlyBaseOffset ? TailLoss.Possible : TailLoss.None, Recover(world));
        }
    }

    [Fact]
    public void A_file_that_ends_at_any_byte_of_the_last_batch_is_a_torn_write()
    {
        for (int left = 0; left < Last(100).Length; left++)
        {
            LogWorld world = Crashed(firstBytes: 30, Last(100), out int start);
            world.Disk.CorruptLength(File, start + left);
            Assert.Equal(TailLoss.None, Recover(world));
        }
    }

    [Fact]
    public void A_longer_length_is_damage_although_the_file_then_ends_inside_the_batch()
    {
        LogWorld world = Crashed(firstBytes: 200, Last(100), out int start);
        world.Disk.CorruptLength(File, start + Last(100).Length);
        world.Disk.Corrupt(File, bytes => bytes[start + 10] ^= 1);
        Assert.Equal(TailLoss.Damaged, Recover(world));
    }

    [Fact]
    public void A_valid_batch_after_a_blank_sector_is_saved_but_proves_no_damage()
    {
        LogWorld world = Crashed(Sector, Last(1_200), out int start, next: Last(100));
        world.Disk.Corrupt(File, bytes => bytes.AsSpan(start + Sector, Sector).Clear());
        Assert.Equal(TailLoss.Possible, Recover(world));
        Assert.Single(world.Opening.Report.CutFiles);
    }

    [Theory]
    [InlineData(true, VerifySeverity.Note)]
    [InlineData(false, VerifySeverity.Damage)]
    public void The_verifier_tells_a_torn_write_from_damage_as_recovery_does(bool isTorn, VerifySeverity severity)
    {
        LogWorld world = Crashed(Sector, Last(1_200), out int start);
        world.Disk.Corrupt(File, bytes => bytes.AsSpan(start + Sector, isTorn ? Sector : Sector - 1).Clear());
        VerifyFinding finding = LogVerifier.Verify(world.Disk, LogWorld.Directory).Single().Findings.Single(f => f.Position == start);
        Assert.Equal(severity, finding.Severity);
    }

    /// <summary>The repair replaces a deleted batch by an empty one, which moves the bytes after it to other sectors.</summary>
    [Theory]
    [InlineData(true, TailLoss.None)]
    [InlineData(false, TailLoss.Damaged)]
    public void A_repair_that_shortens_the_file_does_not_change_whether_a_write_was_torn(bool isTorn, TailLoss expected)
    {
        const int Shift = 100;
        var world = new LogWorld();
        world.BeginEpoch(1);
        byte[] deleted = Enumerable.Range(0, Sector).Select(Last).First(batch => batch.Length == EmptyBatch.Bytes + Shift);
        world.Append(deleted, Last(100));
        world.Commit();
        world.Log.AdvanceLogStart(new Offset(1));
        world.Commit();
        world.Append(Last(100), Last(2_000));
        world.Log.Dispose();
        TestRepair.Flip(world, deleted.Length - 1, 0);

        // The damage is a blank sector only in the new file, and the torn write only in the old one.
        world.Disk.Corrupt(File, bytes => bytes.AsSpan((2 * Sector) + (isTorn ? 0 : Shift), Sector).Clear());
        world.Machine.Restart(LossMode.KeepAll, new Random(0));
        world.Start();
        TestRepair.RepairAll(world);

        Assert.Equal(3, world.Log.Bounds.End.Value);
        Assert.Equal(expected, StoredTailLoss.Load(world.State, LogWorld.Id));
    }

    private static byte[] Last(int valueBytes) => TestBatches.Keyed([("k", new string('v', valueBytes))]);

    /// <summary>A log with one record before its checkpoint, and a batch after it that begins this far before a sector's end.</summary>
    private static LogWorld Crashed(int firstBytes, byte[] last, out int start, byte[]? next = null)
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        start = (2 * Sector) - firstBytes;
        int overhead = EpochMarker.Bytes + Last(300).Length - 300;
        world.Append(Last(start - overhead));
        world.Commit();
        Assert.Equal(start, world.Log.SizeBytes);
        world.Append(next is null ? [last] : [last, next]);
        world.Log.Dispose();
        world.Machine.Restart(LossMode.KeepAll, new Random(0));
        return world;
    }

    private static TailLoss Recover(LogWorld world)
    {
        world.Start();
        Assert.Equal(1, world.Log.Bounds.End.Value);
        world.Log.Dispose();
        world.Machine.Restart(LossMode.LoseUnsynced, new Random(0));
        return StoredTailLoss.Load(world.State, LogWorld.Id);
    }
}
