using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>When the journal is used, and what happens when it or the disk fails. J-numbers refer to docs/internals/storage.md.</summary>
[Guarantee("Acknowledged means durable")]
public sealed class JournalTests
{
    private const string FirstFile = JournalNode.JournalPath + "/0000.journal";
    private const int Block = 4096;

    /// <summary>A journal so large that no test fills a file and no checkpoint runs. Commits 1 and 2 count its two files.</summary>
    private static readonly JournalSettings LargeJournal =
        JournalNode.Small with { FileBytes = 256 * 1024, BytesMax = 1 << 20, CheckpointInterval = TimeSpan.MaxValue };

    private static readonly TopicConfig OneSegment = new() { SegmentBytesMax = 1 << 20 };

    [Fact]
    public void One_sync_makes_a_hundred_logs_durable()
    {
        JournalNode node = Start(logs: 100);
        Assert.Equal(1, SyncsOf(node, () => node.AppendToAll(times: 1)));
        RestartAndCheck(node);
    }

    [Fact]
    public void Recovery_checkpoints_follow_the_journal_within_a_second_also_for_logs_that_became_idle()
    {
        JournalNode node = Start();
        node.AppendToAll(times: 5);
        long Stored() => RecoveryCheckpoint.Load(node.State, node.Logs[0].Id)!.Position.Offset.Value;
        Assert.True(Stored() < node.Durable(0));

        node.Time.Advance(LargeJournal.RecoveryCheckpointDelay * 1.1);
        node.Append(1);
        node.Flush();
        Assert.Equal(node.Durable(0), Stored());
    }

    [Fact]
    public void The_five_batches_that_a_Java_producer_has_in_flight_go_through_the_journal_together()
    {
        JournalNode node = Start();
        byte[] before = node.Disk.ReadAll(FirstFile);
        for (int batch = 0; batch < 5; batch++)
        {
            node.Append(0, valueBytes: 16 * 1024);
        }

        Assert.Equal(1, SyncsOf(node, node.Flush));
        Assert.NotEqual(before, node.Disk.ReadAll(FirstFile));
        RestartAndCheck(node);
    }

    [Fact]
    public void A_large_append_is_not_written_twice()
    {
        JournalNode node = Start();
        byte[] before = node.Disk.ReadAll(FirstFile);
        node.Append(0, valueBytes: LargeJournal.EntryBytesMax);
        node.Flush();
        Assert.Equal(before, node.Disk.ReadAll(FirstFile));

        node.AppendToAll(times: 2);
        RestartAndCheck(node);
    }

    [Fact]
    public void Checkpoints_run_although_commits_fill_files_as_fast_as_they_are_created()
    {
        JournalNode node = new JournalNode(1)
        {
            Settings = LargeJournal with { FileBytes = 64 * 1024, BytesMax = 4 << 20 },
            Config = new TopicConfig { SegmentBytesMax = 4 << 20 },
        }.Start();
        for (int commit = 0; commit < 24; commit++)
        {
            node.Append(0, valueBytes: 40_000);
            node.Flush();
        }

        // A checkpoint is due after 14 commits.
        Assert.InRange(node.Disk.List(JournalNode.JournalPath).Count, 14, 17);
        RestartAndCheck(node);
    }

    [Fact]
    public void A_quiet_node_and_one_with_a_small_disk_have_no_journal()
    {
        var quiet = new JournalNode(1) { Settings = LargeJournal with { SyncsBeforeStart = 100 } };
        var small = new JournalNode(1) { Settings = LargeJournal };
        small.Disk.TotalBytes = 32 * ((2 * LargeJournal.FileBytes) - 1);
        foreach (JournalNode node in new[] { quiet, small })
        {
            node.Open();
            node.BeginEpoch(0);
            node.AppendToAll(times: 50);
            Assert.False(node.Disk.DirectoryExists(JournalNode.JournalPath));
            RestartAndCheck(node);
        }
    }

    [Fact]
    public void Journal_files_are_reused_and_stay_within_the_limit()
    {
        JournalNode node = new JournalNode { Config = OneSegment }.Start();
        Assert.InRange(SyncsOf(node, () => node.AppendToAll(times: 300)), 300, 800);
        Assert.InRange(node.Disk.PeekNames(JournalNode.JournalPath).Count, 2, 3);
        RestartAndCheck(node);
    }

    [Fact]
    public void J7_older_versions_refuse_the_directory_until_a_clean_stop_and_a_raised_version_is_kept()
    {
        JournalNode node = Start();
        Assert.Contains("\"formatVersion\": 6", MetaText(node), StringComparison.Ordinal);
        Assert.Equal(1, node.Directory.Meta.FormatVersion);
        node.Directory.RaiseFormatTo(MetaFile.TransactionsFormatVersion);
        Assert.Contains("\"formatVersion\": 6", MetaText(node), StringComparison.Ordinal);
        node.AppendToAll(times: 2);

        node.Stop();
        Assert.Contains("\"formatVersion\": 4", MetaText(node), StringComparison.Ordinal);
        Assert.DoesNotContain("journal", MetaText(node), StringComparison.Ordinal);
        Assert.False(node.Disk.DirectoryExists(JournalNode.JournalPath));
        RestartAndCheck(node);
    }

    [Fact]
    public void J5_the_replay_needs_no_state_store_and_works_on_a_copy()
    {
        JournalNode node = Start();
        node.AppendToAll(times: 5);
        node.Crash(LossMode.LoseUnsynced);
        node.State.Wipe();
        foreach (string path in node.Disk.AllFiles)
        {
            byte[] bytes = node.Disk.ReadAll(path);
            node.Disk.DeleteFile(path);
            SmallFile.Replace(node.Disk, Path.GetDirectoryName(path)!.Replace('\\', '/'), Path.GetFileName(path), bytes);
        }

        RestartAndCheck(node);
    }

    [Fact]
    public void J5_bytes_of_a_failed_sync_are_written_again_although_the_page_cache_shows_them()
    {
        JournalNode node = Start();
        node.AppendToAll(times: 5);
        node.Disk.Fault = (call, path) => call == "fdatasync" && path == node.TailOf(0) ? Failed(call, path) : null;
        Assert.Throws<DiskFailedException>(() => node.Env.Journal!.Close(threads: 0));
        node.Disk.Fault = null;
        Assert.Throws<DiskFailedException>(() => node.Env.Journal!.Close(threads: 0)); // a second sync would prove nothing

        node.Crash(LossMode.KeepAll);
        node.Open();
        RestartAndCheck(node);
    }

    [Fact]
    public void A_failed_sync_of_the_journal_ends_the_process_and_acknowledges_nothing()
    {
        JournalNode node = Start();
        int durable = node.Durable(0);
        node.Disk.Fault = (call, path) => call == "fdatasync" ? Failed(call, path) : null;
        Assert.Throws<DiskFailedException>(() => node.AppendToAll(times: 1));
        Assert.NotNull(node.Failure.Cause);
        Assert.Equal(durable, node.Durable(0));

        node.Disk.Fault = null;
        node.Crash(LossMode.KeepAll);
        node.Open();
        RestartAndCheck(node);
    }

    [Fact]
    public void Files_are_synced_directly_while_the_journal_cannot_be_written_for_lack_of_space()
    {
        JournalNode node = Start();
        node.Disk.Fault = (call, path) => call == "pwrite" && path == FirstFile ? new DiskFullException(call, path, 28) : null;
        Assert.Equal(3, SyncsOf(node, () => node.AppendToAll(times: 1)));
        node.Disk.Fault = null;
        Assert.Equal(1, SyncsOf(node, () => node.AppendToAll(times: 1)));
        RestartAndCheck(node);
    }

    [Fact]
    public void J2_a_truncation_needs_no_free_space_in_the_journal()
    {
        // With so many logs, commits fill the journal before a checkpoint is through. The truncations use up what is left.
        JournalNode node = new JournalNode(logs: 12) { Config = OneSegment }.Start();
        while (SyncsOf(node, () => node.AppendToAll(times: 1)) < 12)
        {
        }

        for (int log = 0; log < 12; log++)
        {
            node.Truncate(log, records: 3);
        }

        RestartAndCheck(node);
    }

    /// <summary>yugabyte-db#3490: entries of a new segment were durable before the end of the old one, which left a gap.</summary>
    [Fact]
    public void J1_a_new_segment_is_journaled_only_after_the_old_one_is_synced()
    {
        JournalNode node = new JournalNode(logs: 1) { Settings = LargeJournal }.Start();
        while (node.Logs[0].SegmentCount == 1)
        {
            node.Append(0);
        }

        node.Flush();
        Assert.Equal(1, SyncsOf(node, () => node.AppendToAll(times: 1)));
        node.State.Wipe();
        RestartAndCheck(node);
    }

    /// <summary>rabbitmq/ra#165 and #170: a power cut left an empty newest file, and the node did not start.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(5_000)]
    public void J4_an_unfinished_new_file_is_no_damage(int bytes)
    {
        JournalNode node = Start(isInCluster: true);
        node.AppendToAll(times: 2);
        SmallFile.Replace(node.Disk, JournalNode.JournalPath, "0002.journal", new byte[bytes]);
        RestartAndCheck(node);
        RequireDoubt(node, false);
    }

    /// <summary>rabbitmq/ra#283: a torn last write into a preallocated file was taken for damage.</summary>
    [Fact]
    public void J6_a_hole_in_the_last_commit_is_a_torn_end()
    {
        JournalNode node = Start(isInCluster: true);
        node.AppendToAll(times: 1);
        int lastCommit = EndOfCommits(node);
        int durable = node.Durable(0);
        node.Append(0, valueBytes: 3 * Block);
        node.Flush();
        node.Crash(LossMode.LoseUnsynced);
        node.Disk.Corrupt(FirstFile, bytes => bytes.AsSpan(lastCommit + Block, 512).Clear());

        node.Open();
        RequireDoubt(node, false);
        Assert.Equal(durable, node.Logs[0].Bounds.End.Value);
    }

    [Theory]
    [InlineData(0)] // the commit's checksum
    [InlineData(510)] // the sector's checksum
    [InlineData(Block - 100)] // padding
    public void J6_a_flipped_bit_in_any_part_of_the_last_commit_is_damage(int at)
    {
        JournalNode node = Start(isInCluster: true);
        node.AppendToAll(times: 2);
        node.Crash(LossMode.LoseUnsynced);
        int lastCommit = EndOfCommits(node) - Block;
        node.Disk.Corrupt(FirstFile, bytes => bytes[lastCommit + at] ^= 4);

        node.Open();
        RequireDoubt(node, true);
    }

    [Fact]
    public void J6_a_sector_of_an_older_commit_in_the_last_one_is_a_torn_end()
    {
        JournalNode node = new JournalNode { Config = OneSegment, IsInCluster = true }.Start().StoreVotes();
        node.AppendToAll(times: 40); // every block has been used
        int durable = node.Durable(0);
        string[] files = [.. node.Disk.AllFiles.Where(file => file.EndsWith(".journal", StringComparison.Ordinal))];
        Dictionary<string, byte[]> before = files.ToDictionary(file => file, node.Disk.ReadAll);
        node.Append(0, valueBytes: 1_000);
        node.Flush();
        node.Crash(LossMode.LoseUnsynced);

        string reused = files.Single(file => !node.Disk.ReadAll(file).SequenceEqual(before[file]));
        int second = (node.Disk.ReadAll(reused).AsSpan().CommonPrefixLength(before[reused]) / Block * Block) + 512;
        Assert.Contains(before[reused][second..(second + 512)], value => value != 0);
        node.Disk.Corrupt(reused, bytes => before[reused].AsSpan(second, 512).CopyTo(bytes.AsSpan(second)));

        node.Open();
        RequireDoubt(node, false);
        Assert.Equal(durable, node.Logs[0].Bounds.End.Value);
    }

    /// <summary>rabbitmq-server#4251, bookkeeper#3949: a node with a damaged journal did not start until its disk was wiped.</summary>
    [Theory]
    [InlineData("a commit before the last", true)]
    [InlineData("a commit before the last", false)]
    [InlineData("the last commit", true)]
    [InlineData("the last commit", false)]
    [InlineData("a missing file", true)]
    [InlineData("a short file", true)]
    [InlineData("no journal", true)]
    [InlineData("no journal", false)]
    [InlineData("another segment", true)]
    public void J6_after_damage_the_replicas_of_a_cluster_node_are_in_doubt_and_a_single_node_continues(string damage, bool isInCluster)
    {
        JournalNode node = Start(isInCluster: isInCluster);
        DirectoryId before = node.Directory.Meta.DirectoryId;
        node.AppendToAll(times: 3);
        node.Crash(LossMode.LoseUnsynced);
        switch (damage)
        {
            case "a commit before the last":
                int at = EndOfCommits(node) - (2 * Block) + 100;
                node.Disk.Corrupt(FirstFile, bytes => bytes[at] ^= 1);
                break;
            case "the last commit":
                int inLast = EndOfCommits(node) - Block + 100;
                node.Disk.Corrupt(FirstFile, bytes => bytes[inLast] ^= 1);
                break;
            case "a missing file":
                node.Disk.DeleteFile(JournalNode.JournalPath + "/0001.journal");
                break;
            case "a short file":
                node.Disk.CorruptLength(FirstFile, EndOfCommits(node) - Block);
                break;
            case "no journal":
                DirectoryTree.Delete(node.Disk, JournalNode.JournalPath, _ => true);
                break;
            default:
                node.Disk.Corrupt(node.TailOf(0), bytes => bytes.AsSpan().Replace((byte)'x', (byte)'y'));
                break;
        }

        using (var offline = new ReplayedDisk(node.Disk, "/data"))
        {
            _ = node.Read(offline, 0);
            Assert.NotNull(offline.JournalDamage);
        }

        node.Open();
        RequireDoubt(node, isInCluster);
        Assert.Equal(isInCluster ? TailLoss.JournalDamaged : TailLoss.Possible, node.TailLossOf(2));
        Assert.Equal(before, node.Directory.Meta.DirectoryId);
        Assert.Equal(damage != "no journal", node.Disk.DirectoryExists(JournalNode.JournalPath + ".damaged-1"));
        Assert.Null(node.Directory.Meta.Journal);
    }

    [Fact]
    public void J6_the_commits_before_a_damaged_one_are_replayed()
    {
        JournalNode node = Start();
        node.AppendToAll(times: 2);
        int damaged = EndOfCommits(node);
        int durable = node.Durable(0);
        node.AppendToAll(times: 2);
        node.Crash(LossMode.LoseUnsynced);
        node.Disk.Corrupt(FirstFile, bytes => bytes[damaged + 100] ^= 1);

        node.Open();
        Assert.Equal(durable, node.Logs[0].Bounds.End.Value);
    }

    [Fact]
    public void J6_a_damaged_commit_that_made_entries_obsolete_brings_back_no_truncated_record()
    {
        JournalNode node = Start();
        node.AppendToAll(times: 3);
        int obsoleting = EndOfCommits(node);
        node.Truncate(0, records: 2);
        node.Append(1);
        node.Flush();
        node.Crash(LossMode.LoseUnsynced);
        node.Disk.Corrupt(FirstFile, bytes => bytes[obsoleting + 60] ^= 1);

        node.Open();
        Assert.Equal(node.Durable(0), node.Logs[0].Bounds.End.Value);
    }

    [Fact]
    public void J6_a_crash_while_damage_is_handled_does_not_prevent_the_doubt()
    {
        for (int operation = 1; ; operation++)
        {
            JournalNode node = Start(isInCluster: true);
            node.Crash(LossMode.LoseUnsynced);
            node.Disk.CorruptLength(FirstFile, 0);
            node.Machine.CrashAt = node.Machine.Operations + operation;
            if (Record.Exception(node.Open) is not { } crash)
            {
                break;
            }

            Assert.IsType<SimulatedCrashException>(crash);
            node.Crash(LossMode.Reordered, operation);
            node.Open();
            RequireDoubt(node, true);
        }
    }

    [Fact]
    public void J6_a_meta_file_from_a_backup_does_not_hide_the_journal()
    {
        JournalNode node = Start(isInCluster: true);
        node.AppendToAll(times: 2);
        node.Crash(LossMode.LoseUnsynced);
        (node.Directory.Meta with { Journal = null }).Write(node.Disk, "/data");

        node.Open();
        RequireDoubt(node, true);
        Assert.True(node.Disk.DirectoryExists(JournalNode.JournalPath + ".damaged-1"));
    }

    [Fact]
    public void J5_a_segment_that_cannot_be_opened_fails_the_start_and_the_journal_stays()
    {
        JournalNode node = Start();
        node.AppendToAll(times: 2);
        node.Crash(LossMode.LoseUnsynced);
        string segment = node.TailOf(1);
        node.Disk.Fault = (call, path) => path == segment ? new DiskFailedException(call, path, 13, "permission denied") : null;
        Assert.Throws<DiskFailedException>(node.Open);

        node.Disk.Fault = null;
        RestartAndCheck(node);
    }

    [Fact]
    public void J7_a_stop_does_not_wait_for_space_that_the_journal_needs()
    {
        JournalNode node = Start();
        node.AppendToAll(times: 2);
        node.Disk.Fault = (call, path) => call == "pwrite" && path == FirstFile ? new DiskFullException(call, path, 28) : null;
        node.Stop();
        Assert.NotNull(node.Directory.Meta.Journal);

        node.Disk.Fault = null;
        RestartAndCheck(node);
    }

    [Fact]
    public void J1_segments_with_entries_take_a_third_of_the_open_files()
    {
        JournalNode node = new JournalNode(logs: 10) { Settings = LargeJournal, Config = OneSegment, OpenFilesMax = 12 }.Start();
        Assert.Equal(1 + (10 - 4), SyncsOf(node, () => node.AppendToAll(times: 1)));
        RestartAndCheck(node);
    }

    [Fact]
    public void J5_the_replay_creates_no_file()
    {
        JournalNode node = Start();
        node.AppendToAll(times: 2);
        node.Crash(LossMode.LoseUnsynced);
        node.Disk.DeleteFile(node.TailOf(0));
        node.State.Wipe();

        node.Open();
        Assert.Empty(node.Disk.PeekNames(node.PathOf(0)));
        Assert.Equal(node.Durable(1), node.Logs[1].Bounds.End.Value);
    }

    [Fact]
    public void Offline_tools_see_what_the_broker_will_see_and_change_nothing()
    {
        JournalNode node = Start();
        node.AppendToAll(times: 40);
        node.Crash(LossMode.LoseUnsynced);
        long operations = node.Machine.Operations;
        Assert.True(node.Read(node.Disk, 0).Count < node.Durable(0));

        using var offline = new ReplayedDisk(node.Disk, "/data");
        List<KeyedRecord> seen = node.Read(offline, 0);
        Assert.Empty(LogVerifier.Verify(offline, node.PathOf(0)).SelectMany(segment => segment.Findings));
        Assert.Equal(node.Durable(0), LogTail.Read(offline, node.PathOf(0)).End.Offset.Value);
        Assert.Null(offline.JournalDamage);
        Assert.Equal(operations, node.Machine.Operations);

        node.Open();
        Assert.Equal(node.Read(node.Disk, 0), seen);
    }

    private static JournalNode Start(int logs = 3, bool isInCluster = false) =>
        new JournalNode(logs) { Settings = LargeJournal, Config = OneSegment, IsInCluster = isInCluster }.Start().StoreVotes();

    private static void RequireDoubt(JournalNode node, bool isInDoubt) =>
        Assert.All(Enumerable.Range(0, node.Logs.Length), log => Assert.Equal(isInDoubt, node.TailLossOf(log) >= TailLoss.Damaged));

    private static void RestartAndCheck(JournalNode node)
    {
        node.Crash(LossMode.LoseUnsynced);
        node.Open();
        node.Check("after a power cut");
    }

    private static int SyncsOf(JournalNode node, Action work)
    {
        int before = node.Disk.Syncs;
        work();
        return node.Disk.Syncs - before;
    }

    private static int EndOfCommits(JournalNode node) =>
        ((node.Disk.ReadAll(FirstFile).AsSpan().LastIndexOfAnyExcept((byte)0) / Block) + 1) * Block;

    private static string MetaText(JournalNode node) => Encoding.UTF8.GetString(node.Disk.ReadAll("/data/meta.json"));

    private static DiskFailedException Failed(string call, string path) => new(call, path, 5, "input/output error");
}
