using LogBroker.Protocol;

namespace LogBroker.Storage.Tests;

/// <summary>Finds and repairs damage in the order in which a node does, with other logs as the sources of copies.</summary>
internal static class TestRepair
{
    public static readonly Epoch EpochMax = new(1_000);

    public static ClosedLog Closed(LogWorld world) => new(world.Env, LogWorld.Id, LogWorld.Directory, world.Config, world.NowMs);

    public static string[] SegmentsOf(LogWorld world) => [.. LogTail.SegmentsOf(world.Disk, LogWorld.Directory)];

    /// <summary>The byte at which the batch with an offset begins, and its file.</summary>
    public static (string File, int Position) Find(LogWorld world, long offset) => SegmentsOf(world)
        .SelectMany(file => LogVerifier.Dump(world.Disk, file)
            .Where(dumped => !dumped.Batch.IsEpochMarker && dumped.Batch.NextOffset.Value > offset)
            .Select(dumped => (file, (int)dumped.Position)))
        .First();

    /// <summary>Flips a bit in each batch with one of these offsets, this many bytes after its start.</summary>
    public static void Flip(LogWorld world, int at, params long[] offsets)
    {
        foreach ((string file, int position) in offsets.Select(offset => Find(world, offset)).ToList())
        {
            world.Disk.Corrupt(file, bytes => bytes[position + at] ^= 1);
        }
    }

    /// <summary>Scrubs a log up to its first damage. Returns the scrub of that segment, or null.</summary>
    public static SegmentScrub? Scrub(PartitionLog log)
    {
        for (Offset from = Offset.Zero; log.Scrub(from, log.Bounds.End) is { } scrub; from = scrub.End)
        {
            while (!scrub.IsComplete && scrub.Wanted is null)
            {
                scrub.Advance(bytesMax: 1_000);
            }

            if (scrub.Damage is not null)
            {
                return scrub;
            }

            Assert.True(scrub.IsComplete);
        }

        return null;
    }

    /// <summary>Returns the damage that the start or a scrub finds, and leaves the log closed if there is any.</summary>
    public static LogDamage? Quarantine(LogWorld world)
    {
        if (world.Opening.Log is not { } log)
        {
            return (LogDamage?)world.Opening.CloseReason;
        }

        Scrub(log)?.Quarantine();
        if (log.CloseReason is not null)
        {
            log.CloseForRepair();
        }

        return (LogDamage?)log.CloseReason;
    }

    /// <summary>Quarantines the log, and begins the repair of its first damage.</summary>
    public static SegmentRepair Begin(LogWorld world, Offset? truncateAt = null)
    {
        LogDamage? damage = Quarantine(world);
        Assert.NotNull(damage);
        SegmentRepair? repair = Closed(world).BeginRepair(damage, EpochMax, truncateAt);
        Assert.True(repair is not null, $"no repair begins for {damage}");
        return repair;
    }

    /// <summary>Writes the new file. Returns what <see cref="SegmentRepair.Install"/> needs, or null if no source has a batch.</summary>
    public static Offset? Rewrite(SegmentRepair repair, params LogWorld[] sources)
    {
        Offset superseded = Offset.Zero;
        while (!repair.IsComplete)
        {
            repair.Advance(bytesMax: 700);
            if (repair.Wanted is { } wanted)
            {
                IEnumerable<BatchCopies> responses = sources.Select(source => CopiesOf(source, wanted));
                if (responses.FirstOrDefault(copies => repair.TryTakeCopies(copies.Batches)) is not { } found)
                {
                    return null;
                }

                superseded = Offset.Max(superseded, found.SupersededUpto);
            }
        }

        return superseded;
    }

    /// <summary>Repairs segments until the log opens and a scrub finds nothing. Returns the number of copied batches.</summary>
    public static int RepairAll(LogWorld world, params LogWorld[] sources)
    {
        int copied = 0;
        for (int repairs = 0; Quarantine(world) is { } damage; repairs++)
        {
            Assert.True(repairs < 20, $"the repairs do not end: {damage}");
            SegmentRepair repair = Begin(world);
            Offset? superseded = Rewrite(repair, sources);
            Assert.True(superseded is not null, $"no source has {repair.Wanted}");
            repair.Install(new StateBatch(), superseded.Value);
            copied += repair.CopiedBatches;
            world.Start();
        }

        world.Log.RaiseHighWatermark(world.Log.Bounds.End);
        return copied;
    }

    public static BatchCopies CopiesOf(LogWorld source, LogPosition wanted) =>
        source.Opening.Log is { IsClosed: false } log ? log.AsCopySource().Read(wanted) : Closed(source).AsCopySource().Read(wanted);

    /// <summary>A log of 40 batches with two records each. Epoch 2 begins at offset 26, 3 is empty, 4 begins at 50, and 5 at 76.</summary>
    public static KeyedLog Replica(int segmentBytes = 2048, TopicCleanup cleanup = TopicCleanup.Delete)
    {
        var replica = new KeyedLog(KeyedLog.Compacted with { SegmentBytesMax = segmentBytes, Cleanup = cleanup });
        replica.World.RequiresStart = true;
        int epoch = 0;
        foreach (int batches in (int[])[13, 12, 0, 13, 2])
        {
            replica.World.BeginEpoch(++epoch);
            for (int i = 0; i < batches; i++)
            {
                int offset = replica.Appended.Count;
                replica.World.NowMs += 1_000;
                replica.Append(($"k{offset % 3}", $"{offset} ".PadRight(60, 'v')), ($"k{offset % 23}", $"{offset} ".PadRight(40, 'w')));
            }
        }

        replica.World.Commit();
        return replica;
    }
}
