using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>
/// A scenario for a node with a journal, which can crash at any operation. Each file is changed right after commits put its bytes into the
/// journal, and other bytes then replace them.
/// </summary>
internal static class JournalScript
{
    /// <summary>Checkpoints begin only when the journal fills up.</summary>
    public const string Lazy = "lazy";

    /// <summary>A checkpoint is always running.</summary>
    public const string Eager = "eager";

    /// <summary>Two files of two blocks are full at once, and segments are closed all the time.</summary>
    public const string Tight = "tight";

    /// <summary>Large and small appends are mixed, and the two flush lanes take their steps in a random order.</summary>
    public const string Lanes = "lanes";

    /// <summary>As <see cref="Lazy"/>, on a file system without holes: the journal has bytes beyond a file's synced length.</summary>
    public const string Growing = "growing";

    public static JournalNode NodeOf(string kind)
    {
        JournalSettings lazy = JournalNode.Small with { CheckpointInterval = TimeSpan.MaxValue };
        return kind switch
        {
            Lazy => new() { Settings = lazy with { FileBytes = 32 * 1024, BytesMax = 128 * 1024 } },
            Growing => new() { Settings = lazy with { FileBytes = 32 * 1024, BytesMax = 128 * 1024 }, Disk = { ExtendsFiles = false } },
            Eager => new() { Settings = lazy with { CheckpointInterval = TimeSpan.Zero, RecoveryCheckpointDelay = TimeSpan.Zero } },
            Lanes => new()
            {
                Settings = lazy with { FileBytes = 32 * 1024, BytesMax = 128 * 1024, EntryBytesMax = 512 },
                Config = new TopicConfig { SegmentBytesMax = 32 * 1024, IndexIntervalBytes = 128 },
            },
            _ => new() { Settings = lazy with { FileBytes = 8 * 1024, BytesMax = 16 * 1024 }, OpenFilesMax = 2 },
        };
    }

    public static SimCrashPoints CrashPointsOf(string kind)
    {
        JournalNode node = NodeOf(kind);
        return SimCrashPoints.Of(node.Machine, () => Run(kind, node));
    }

    /// <summary>Runs the script up to an operation, and cuts the power there.</summary>
    public static JournalNode CrashAt(string kind, long operation, LossMode mode)
    {
        JournalNode node = NodeOf(kind);
        node.Machine.CrashAt = operation;
        Assert.Throws<SimulatedCrashException>(() => Run(kind, node));
        node.Crash(mode, (int)operation);
        return node;
    }

    /// <summary>Checks the start after a crash at an operation, that its result is durable, and that the node works again.</summary>
    public static void CheckCrashAt(string kind, long operation, LossMode mode)
    {
        string when = $"{kind}, {mode}, operation {operation}";
        JournalNode node = CrashAt(kind, operation, mode);
        node.Open();
        node.Check(when);
        node.Crash(LossMode.LoseUnsynced);
        node.Start().AppendToAll(times: 2);
        node.Crash(mode, (int)operation);
        node.Open();
        node.Check(when + ", after two more crashes");
    }

    private static void Run(string kind, JournalNode node)
    {
        node.Start().AppendToAll(times: 3);
        if (kind == Lanes)
        {
            InterleaveLanes(node);
        }
        else
        {
            ChangeFiles(node);
        }
    }

    private static void InterleaveLanes(JournalNode node)
    {
        var random = new Random(1);
        for (int step = 1; step <= 240; step++)
        {
            int log = random.Next(node.Logs.Length);
            switch (random.Next(3))
            {
                case 0:
                    node.Append(log, valueBytes: random.Next(4) == 0 ? 7_000 : 90);
                    node.Flushes.Request(node.Logs[log]);
                    break;
                case 1:
                    _ = node.Flushes.Small.RunGroupCommit();
                    break;
                default:
                    _ = node.Flushes.Bulk.RunStep();
                    break;
            }
        }

        // A truncation and a deletion, each between two pieces of a large flush.
        foreach (Action change in (Action[])[() => node.Truncate(0, records: 1), () => node.Recreate(0)])
        {
            node.Flush();
            node.Append(0, valueBytes: 7_000);
            node.Flushes.Request(node.Logs[0]);
            _ = node.Flushes.Bulk.RunStep();
            change();
            node.AppendToAll(times: 2);
        }
    }

    private static void ChangeFiles(JournalNode node)
    {
        // Truncations: one that leaves the log shorter, and one after which other records lie where the journal has the old ones.
        node.Truncate(0, records: 2);
        node.Truncate(1, records: 2);
        node.Time.Advance(TimeSpan.FromSeconds(2)); // recovery checkpoints from before the truncations are due
        node.Append(2);
        node.Flush();
        node.BeginEpoch(1);
        node.Append(1, valueBytes: 200);
        node.Flush();
        node.BeginEpoch(0);

        // Rolls, and a compaction of segments that still have entries.
        node.AppendToAll(times: 9);
        node.Compact(2);
        node.AppendToAll(times: 2);

        // A roll that moves an epoch marker out of the journal's segment, and the deletion of that segment.
        node.BeginEpoch(0);
        node.Flush();
        node.DeleteRecords(0);
        node.AppendToAll(times: 2);

        node.Recreate(1);
        node.AppendToAll(times: 3);
        node.Recreate(1);
        node.AppendToAll(times: 2);

        node.Stop();
        node.Start().AppendToAll(times: 2);
    }
}
