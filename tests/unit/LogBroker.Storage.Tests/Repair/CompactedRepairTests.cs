using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Storage.Tests.TestRepair;

namespace LogBroker.Storage.Tests;

/// <summary>R65 of docs/internals/replication.md: the source of a repair may be compacted less than the damaged log, or further.</summary>
public sealed class CompactedRepairTests
{
    private const int InChecksum = 18;

    private readonly KeyedLog _log = Replica(cleanup: TopicCleanup.Compact);
    private readonly KeyedLog _source = Replica(segmentBytes: 3_000, TopicCleanup.Compact);

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void The_table_stays_the_same_whichever_batch_is_damaged(bool isCompacted, bool isSourceCompacted)
    {
        Assert.True(!isSourceCompacted || _source.Compact() is not null);
        for (int offset = 0; offset < 80; offset += 2)
        {
            foreach (int at in (int[])[7, 10, InChecksum, 26]) // also in the base offset, the length and the number of offsets
            {
                KeyedLog log = Replica(cleanup: TopicCleanup.Compact);
                Assert.True(!isCompacted || log.Compact() is not null);
                Flip(log.World, at, offset);
                Assert.True(RepairAll(log.World, _source.World) > 0);
                log.RequireSameTable();
                log.RequireNoDamage();
                log.Compact();
                log.RequireSameTable();
            }
        }
    }

    [Fact]
    [Trait(TestTraits.Category, TestTraits.Sampled)]
    public void Replicas_that_compact_and_are_damaged_at_random_keep_the_table()
    {
        for (int seed = 0; seed < TestEffort.Sample(20); seed++)
        {
            try
            {
                CompactAndDamage(new Random(seed));
            }
            catch (Exception e)
            {
                Assert.Fail($"seed {seed}: {e}");
            }
        }
    }

    [Fact]
    public void Records_that_a_copy_brings_back_are_compacted_again()
    {
        Assert.NotNull(_log.Compact());
        List<KeyedRecord> compacted = _log.ReadAll();
        Offset superseded = _log.Log.SupersededUpto;
        Flip(_log.World, InChecksum, 0);
        RepairAll(_log.World, _source.World);
        Assert.Equal(0, _log.ReadAll()[0].Offset);
        Assert.Equal(Offset.Zero, _log.Log.CleanedUpto);
        Assert.Equal(superseded, _log.Log.SupersededUpto);

        Assert.NotNull(_log.Compact());
        Assert.Equal(compacted, _log.ReadAll());
    }

    [Fact]
    public void A_copy_that_is_compacted_further_brings_the_limits_for_readers_and_truncations()
    {
        _source.Roll();
        Assert.NotNull(_source.Compact());
        Flip(_log.World, InChecksum, 4);
        RepairAll(_log.World, _source.World);
        Assert.DoesNotContain(_log.ReadAll(), record => record.Offset == 4);
        Assert.Equal(_source.Log.SupersededUpto, _log.Log.SupersededUpto);
        Assert.True(_log.Log.TombstonesDroppedUpTo > new Offset(4));
    }

    [Fact]
    public void An_expired_tombstone_outlasts_the_record_that_a_copy_brings_back()
    {
        foreach (KeyedLog replica in new[] { _log, _source })
        {
            replica.Append(("deleted", "value"));
            replica.Roll();
            replica.Append(("deleted", null));
            replica.Roll();
            replica.World.Commit();
        }

        Assert.NotNull(_log.Compact());
        Flip(_log.World, InChecksum, 80);
        RepairAll(_log.World, _source.World);
        Assert.Contains(_log.ReadAll(), record => record is { Key: "deleted", Value: "value" });

        _log.World.NowMs += 2 * KeyedLog.DayMs;
        Assert.NotNull(_log.Compact());
        _log.RequireSameTable();
        Assert.DoesNotContain(_log.ReadAll(), record => record is { Key: "deleted", Value: "value" });
    }

    /// <summary>The transaction index forgets the aborts before the compacted offset, and readers would get the batch.</summary>
    [Fact]
    public void An_aborted_batch_that_a_copy_brings_back_is_not_in_the_compacted_part_and_is_removed_again()
    {
        foreach (KeyedLog replica in new[] { _log, _source })
        {
            byte[] batch = TestBatches.Keyed([("k0", "aborted")], producer: 7, sequence: 0);
            BatchHeader.StampTransactional(batch, isTransactional: true);
            var marker = new byte[TransactionMarker.Bytes];
            TransactionMarker.Write(marker, new ProducerId(7), epoch: 0, number: 0, commits: false, replica.World.NowMs);
            replica.World.Append(batch, marker);
            replica.World.Append(TestBatches.Keyed([("filler", new string('f', 3_000))]));
            replica.World.Commit();
        }

        CompactWithAborts();
        List<KeyedRecord> committed = _log.ReadAll();
        Assert.DoesNotContain(committed, record => record.Value == "aborted");

        Flip(_log.World, InChecksum, 80);
        SegmentRepair repair = Begin(_log.World);
        repair.Install(new StateBatch(), Rewrite(repair, _source.World)!.Value);
        Assert.True(repair.UndoesCompaction);
        _log.Restart(LossMode.LoseUnsynced);
        Assert.Contains(_log.ReadAll(), record => record.Value == "aborted");
        Assert.True(_log.Log.CleanedUpto <= new Offset(80));

        CompactWithAborts();
        Assert.Equal(committed, _log.ReadAll());
    }

    private static void CompactAndDamage(Random random)
    {
        KeyedLog[] replicas = [.. Enumerable.Range(0, 3).Select(_ => Replica(random.Next(1_000, 5_000), TopicCleanup.CompactAndDelete))];
        for (int step = 0; step < 60; step++)
        {
            KeyedLog chosen = replicas[random.Next(replicas.Length)];
            switch (random.Next(10))
            {
                case 0:
                    Array.ForEach(replicas, replica => replica.World.BeginEpoch(replica.Log.Epochs.Last.Value + 1));
                    break;
                case 1 or 2:
                    chosen.Compact(tombstonesStayFrom: replicas.Min(replica => replica.Log.CleanedUpto));
                    break;
                case 3:
                    Offset start = chosen.Log.Bounds.LogStart + random.Next(8);
                    Array.ForEach(replicas, replica => replica.Log.AdvanceLogStart(start));
                    break;
                case 4 or 5:
                    DamageAtRandom(chosen.World, random);
                    RepairEveryByte(chosen, [.. replicas.Where(other => other != chosen).Select(other => other.World)]);
                    break;
                default:
                    AppendAtRandom(replicas, random);
                    break;
            }

            foreach (KeyedLog replica in replicas)
            {
                replica.World.NowMs += KeyedLog.DayMs / 4;
                replica.World.Commit();
                replica.RequireSameTable();
            }
        }
    }

    private static void AppendAtRandom(KeyedLog[] replicas, Random random)
    {
        for (int batches = random.Next(1, 8); batches > 0; batches--)
        {
            (string, string?)[] records =
            [
                .. Enumerable.Range(0, random.Next(1, 4))
                    .Select(_ => ($"k{random.Next(25)}", random.Next(4) == 0 ? null : $"{random.Next()}".PadRight(random.Next(200)))),
            ];
            Array.ForEach(replicas, replica => replica.Append(records));
        }
    }

    private static void DamageAtRandom(LogWorld world, Random random)
    {
        string[] files = SegmentsOf(world);
        for (int places = random.Next(1, 4); places > 0; places--)
        {
            world.Disk.Corrupt(files[random.Next(files.Length)], bytes =>
            {
                int end = bytes.AsSpan().TrimEnd((byte)0).Length;
                int at = random.Next(end);
                random.NextBytes(bytes.AsSpan(at, Math.Min(end - at, random.Next(2) == 0 ? 1 : 300)));
            });
        }

        if (random.Next(2) == 0)
        {
            world.Restart(LossMode.KeepAll);
        }
    }

    /// <summary>A scrub reads neither the bytes before the log start nor the markers after the last batch. Other reads do.</summary>
    private static void RepairEveryByte(KeyedLog replica, LogWorld[] sources)
    {
        RepairAll(replica.World, sources);
        foreach (SegmentReport segment in LogVerifier.Verify(replica.World.Disk, LogWorld.Directory).ToList())
        {
            if (segment.Findings.FirstOrDefault(found => found.File == segment.File) is { } finding)
            {
                replica.Log.ReportDamage(new LogDamage(segment.File, finding.Position, finding.Reason));
                RepairAll(replica.World, sources);
            }
        }

        replica.RequireNoDamage();
    }

    private void CompactWithAborts()
    {
        var outcomes = new AllAborted(_log.Log.Bounds.End);
        CompactionPlan plan = _log.Log.PlanCompaction(_log.World.NowMs, KeptBatches.None, Offset.Zero, outcomes)!;
        Assert.True(_log.Log.FinishCompaction(new LogCleaner(_log.World.Env, _log.MapBytes).Run(plan, CleanerThrottle.Unbounded)!));
    }

    private sealed record AllAborted(Offset StableLimit) : ITransactionOutcomes
    {
        public bool IsAborted(RecordBatch batch) => batch.IsTransactional;
    }
}
