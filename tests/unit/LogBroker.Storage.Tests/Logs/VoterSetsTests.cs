using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>R31 in the files: after any operation on a log, each epoch marker has the voter sets of its epoch.</summary>
public sealed class VoterSetsTests
{
    private const int Epochs = 9;

    private static readonly LogPosition LeadersStart = new(new Epoch(12), new Offset(7));

    public enum Loss
    {
        Nothing,
        OrderlyEnd,
        StoredLists,
        StateStore,
    }

    [Theory]
    [InlineData(Loss.Nothing)]
    [InlineData(Loss.OrderlyEnd)]
    [InlineData(Loss.StoredLists)]
    [InlineData(Loss.StateStore)]
    public void A_start_finds_the_voter_sets_in_the_checkpoint_or_in_the_files(Loss loss)
    {
        LogWorld world = Moved();
        EpochMarker[] markers = [.. world.Log.Epochs.Markers];
        long bytes = world.Log.SizeBytes;
        if (loss != Loss.OrderlyEnd)
        {
            world.Log.Close();
        }

        if (loss == Loss.StoredLists)
        {
            world.State.Write(new StateBatch().Delete(StateKey.Of(LogWorld.Id, StateKind.VoterSets)), sync: true);
        }
        else if (loss == Loss.StateStore)
        {
            world.State.Wipe();
        }

        world.Restart(LossMode.KeepAll);
        Assert.Equal(markers, world.Log.Epochs.Markers);
        (long least, long most) = loss switch { Loss.Nothing => (0L, 0L), Loss.OrderlyEnd => (1L, 4096L), _ => (bytes, bytes) };
        Assert.InRange(world.Opening.Report.ScannedBytes, least, most);
    }

    [Fact]
    public void R29_readers_get_every_record_and_no_epoch_marker()
    {
        LogWorld world = Moved();
        Assert.Equal(world.Log.Bounds.End.Value, world.ReadAll(bytesMax: 1 << 20).Count);
        Assert.Equal(world.Log.Bounds.End.Value, world.ReadAll(bytesMax: 1).Count);
        Assert.Equal(0, world.Log.FindTimestamp(0, world.Log.Bounds.End).Value!.Value.Offset.Value);
    }

    [Fact]
    public void S42_voter_sets_survive_the_deletion_of_the_file_with_their_epoch_marker()
    {
        var world = new LogWorld();
        world.BeginEpoch(3, TestVoterSets.Of(3));
        Fill(world, batches: 40);
        world.BeginEpoch(4, TestVoterSets.Of(4));
        world.Commit();
        world.Log.AdvanceLogStart(world.Log.Bounds.End);
        EpochMarker[] markers =
            [.. ((int[])[3, 4]).Select(e => new EpochMarker(new Epoch(e), world.Log.Bounds.End) { VoterSets = TestVoterSets.Of(e) })];
        Assert.Equal(markers, world.Log.Epochs.Markers);
        Assert.Equal(markers.Sum(r => r.Length), world.Log.SizeBytes);
        world.State.Wipe();
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal(markers, world.Log.Epochs.Markers);
        RequireSound(world);
    }

    [Fact]
    public void Truncating_an_epoch_marker_removes_its_voter_sets()
    {
        var world = new LogWorld();
        world.BeginEpoch(2);
        Fill(world, batches: 2);
        Offset end = world.Log.Bounds.End;
        world.BeginEpoch(3, TestVoterSets.Of(3));
        world.BeginEpoch(4, TestVoterSets.Of(4));
        Fill(world, batches: 30);
        world.Flush();
        foreach (int epoch in (int[])[3, 2])
        {
            Assert.True(world.Log.Truncate(new Epoch(epoch), end));
            Assert.Equal(TestVoterSets.Of(epoch), world.Log.Epochs.LastVoters);
            world.Log.Close();
            world.Restart(LossMode.LoseUnsynced);
            Assert.Equal(TestVoterSets.Of(epoch), world.Log.Epochs.LastVoters);
        }
    }

    [Fact]
    public void Compaction_keeps_epoch_markers_with_their_voter_sets()
    {
        var log = new KeyedLog();
        for (int epoch = 2; epoch <= 6; epoch++)
        {
            log.World.BeginEpoch(epoch, TestVoterSets.Of(epoch));
            log.Append(("key", $"of epoch {epoch}"));
            log.Roll();
        }

        EpochMarker[] markers = [.. log.Log.Epochs.Markers];
        Assert.NotNull(log.Compact());
        log.World.State.Wipe();
        log.Restart(LossMode.LoseUnsynced);
        Assert.Equal(markers, log.Log.Epochs.Markers);
        log.RequireSameTable();
        log.RequireNoDamage();
    }

    /// <summary>Another Raft library kept voters that were never committed when a snapshot took the place of their entry.</summary>
    [Fact]
    public void A_reset_discards_voter_sets_that_the_leader_never_had()
    {
        var world = new LogWorld();
        world.BeginEpoch(3, TestVoterSets.Of(3));
        Fill(world, batches: 5);
        world.Flush();
        world.Log.Reset(LeadersStart, voterSets: null);
        Assert.Null(world.Log.Epochs.LastVoters);
        Fill(world, batches: 1);
        world.Log.Close();
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal([new EpochMarker(LeadersStart.Epoch, LeadersStart.Offset)], world.Log.Epochs.Markers);
    }

    /// <summary>An empty log at the old start would use the voters from cluster bootstrap, and could elect one of them.</summary>
    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Reordered)]
    public void A_crash_during_a_reset_leaves_the_whole_old_log_or_the_new_start_with_its_voter_sets(LossMode mode)
    {
        int crashes = 0;
        for (bool isDone = false; !isDone;)
        {
            var world = new LogWorld();
            world.BeginEpoch(3, TestVoterSets.Of(3));
            Fill(world, batches: 25); // extends past the leader's log start, with other records
            world.Flush();
            LogPosition before = world.Log.Bounds.Appended;
            world.Machine.CrashAt = world.Machine.Operations + ++crashes;
            isDone = Record.Exception(() => world.Log.Reset(LeadersStart, TestVoterSets.Of(12))) is not SimulatedCrashException;
            world.Restart(mode, crashes);
            Assert.Contains(world.Log.Bounds.Appended, (LogPosition[])(isDone ? [LeadersStart] : [before, LeadersStart]));
            Assert.NotNull(world.Log.Epochs.LastVoters);
            TestVoterSets.Check(world.Log);

            Fill(world, batches: 1);
            world.Flush();
            LogPosition reached = world.Log.Bounds.Appended;
            world.Restart(LossMode.LoseUnsynced);
            Assert.Equal(reached, world.Log.Bounds.Appended);
            TestVoterSets.Check(world.Log);
        }

        Assert.InRange(crashes, 6, 30);
    }

    [Fact]
    public void A_damaged_voter_set_is_detected_and_the_intact_prefix_keeps_the_voter_sets_of_the_log_start()
    {
        LogWorld world = Moved();
        Offset start = world.Log.Epochs.Markers.Single(r => r.Epoch.Value == 7).Start + 1;
        world.Log.AdvanceLogStart(start);
        world.Log.Dispose();
        string first = world.Disk.AllFiles.First(f => f.EndsWith(".log", StringComparison.Ordinal));
        world.Disk.Corrupt(first, b => b[EpochMarker.Bytes + 12] ^= 1);
        Assert.Contains(Findings(world), f => f is { Severity: VerifySeverity.Damage, Position: 0 } && f.File == first);
        PartitionLog healed = new ClosedLog(world.Env, LogWorld.Id, LogWorld.Directory, world.Config, world.NowMs).KeepIntactPrefix().Log!;
        Assert.Equal([new EpochMarker(new Epoch(7), start) { VoterSets = TestVoterSets.Of(7) }], healed.Epochs.Markers);
    }

    [Fact]
    public void The_verifier_finds_a_restated_epoch_marker_with_different_voter_sets()
    {
        LogWorld world = Moved();
        RequireSound(world);
        string last = world.Disk.AllFiles.Last(f => f.EndsWith(".log", StringComparison.Ordinal));
        EpochMarker marker = EpochMarker.Of(new RecordBatch(world.Disk.ReadAll(last)));
        world.Disk.Corrupt(last, b => (marker with { VoterSets = marker.VoterSets! with { ReassignmentId = 999 } }).WriteTo(b));
        Assert.Contains(Findings(world), f => f.Severity == VerifySeverity.Damage && f.Reason.Contains("other voter sets"));
        world.Restart(LossMode.KeepAll);
        Assert.Contains("other voter sets", world.Opening.CloseReason?.Reason, StringComparison.Ordinal);
    }

    /// <summary>A log of several segments whose voters changed several times.</summary>
    private static LogWorld Moved()
    {
        var world = new LogWorld();
        for (int epoch = 1; epoch <= Epochs; epoch++)
        {
            world.BeginEpoch(epoch, TestVoterSets.Of(epoch));
            Fill(world, batches: epoch == 5 ? 0 : 7);
        }

        world.Commit();
        Assert.InRange(world.Log.SegmentCount, 4, 20);
        return world;
    }

    private static void Fill(LogWorld world, int batches)
    {
        for (int i = 0; i < batches; i++)
        {
            world.Append(TestBatches.Of(3, 100, fill: i));
        }
    }

    private static IEnumerable<VerifyFinding> Findings(LogWorld world) =>
        LogVerifier.Verify(world.Disk, LogWorld.Directory).SelectMany(r => r.Findings);

    private static void RequireSound(LogWorld world) => Assert.DoesNotContain(Findings(world), f => f.Severity == VerifySeverity.Damage);
}
