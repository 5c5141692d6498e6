using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>
/// Mistakes that other implementations of Raft made, each with the steps that would show it here. Those about changes of the voters are
/// the scripts S29 to S47.
/// </summary>
public sealed class KnownBugTests
{
    private static readonly NodeId A = new(1);
    private static readonly NodeId B = new(2);
    private static readonly NodeId C = new(3);

    [Fact]
    public void RecordsOfEarlierEpochsAreNotCommittedByCounting()
    {
        Script.Passes("Figure8");
        Script.Passes("S3_CountWithoutMarker");
    }

    [Fact]
    public void EpochAndVoteAreOneValueAndStoredBeforeTheReply()
    {
        Script.Passes("S7_VoteNotDurable");
        Script.Passes("NothingIsToldBeforeItIsStored");
        var core = Core(C);
        core.Receive(From(A), new VoteRequest(new Epoch(4), LogPosition.Zero, false, true));
        RaftReady ready = core.TakeReady();
        Assert.Equal(new HardState(new Epoch(4), A, Replica.DirectoryOf(A, 1)), ready.Persist);
        Assert.Empty(ready.Messages);
    }

    [Fact]
    public void NothingCountsBeforeItsFsync()
    {
        Script.Passes("S1_AckBeforeLeaderFsync");
        Script.Passes("S2_CountAppended");
    }

    /// <summary>NATS#6944: a follower that is catching up is far ahead by offset, in an older epoch.</summary>
    [Fact]
    public void AFollowerThatIsCatchingUpIsNotCounted()
    {
        Script.Passes("S4_CountWithoutDurableMarker_WithARecord");
        Script.Passes("ACatchingUpFollowerIsNotCounted");
    }

    [Fact]
    public void TheEpochNeverFallsAndAnUncommittedTailGoes()
    {
        var core = Core(A, new Epoch(7));
        core.Receive(From(B), new BeginEpoch(new Epoch(5)));
        core.Receive(From(B), new VoteRequest(new Epoch(6), LogPosition.Zero, false, true));
        core.Receive(From(B), new EndEpoch(new Epoch(6), [A]));
        core.OnLeaderClaim(B, new Epoch(6));
        Assert.Equal(new Epoch(7), core.Epoch);
        Assert.All(core.TakeReady().Messages, m => Assert.Equal(new Epoch(7), m.Message.Epoch));
        Script.Passes("S10_TruncateKeepsEqualMarkers");
    }

    [Fact]
    public void OldResultsCutNothing()
    {
        Script.Passes("S13_ResponseOffsetOnly");
        Script.Passes("ACopyOfItemsIsDropped");
    }

    [Fact]
    public void WhatIsCountedNeverFalls() => Script.Passes("ReportsOutOfOrder");

    [Fact]
    public void ALeaderVotesForNobodyInItsEpoch()
    {
        Script.Passes("ALeaderVotesForNobody");
        Script.Passes("S23_WipedVotesAtOnce");
    }

    [Fact]
    public void AnOldLeaderCountsNothingMore() => Script.Passes("AnOldLeaderCountsNothingMore");

    [Fact]
    public void ALeaderThatRestartsTakesAHigherEpoch() => Script.Passes("S8_ReleadSameEpoch");

    [Fact]
    public void APartialPartitionChangesNoLeader() => Script.Passes("APartialPartitionChangesNoLeader");

    [Fact]
    public void AStuckCandidateIsFreedAndAnIsolatedLeaderResigns()
    {
        Script.Passes("AStuckCandidateIsFreed");
        Script.Passes("ALeaderWithoutAMajorityResigns");
    }

    /// <summary>Of a new leader the high watermark may be below what was shown before; it says so until its epoch is reached.</summary>
    [Fact]
    public void ANewLeaderDoesNotKnowItsHighWatermark()
    {
        World world = World.Of(new Epoch(1), "1 1", "1 1", "1");
        var verbs = new Verbs(world);
        verbs.Do(["elect", "A", "with", "B"]);
        Assert.True(world["A"].Core.MayServe);
        Assert.False(world["A"].Core.KnowsHighWatermark);
        verbs.Do(["stabilize"]);
        Assert.True(world["A"].Core.KnowsHighWatermark);
    }

    [Fact]
    public void OnlyEchoesConfirmThatALeaderIsInOffice()
    {
        Script.Passes("ARoundIsConfirmedByAMajority");
        Script.Passes("AnEchoKeepsALeaderInOffice");
    }

    [Fact]
    public void Fault33_AResetThatIsCutShortIsBegunAgain()
    {
        Script.Passes("AResetIsCutShort");
        Script.Passes("S18_ResetWithoutRepeatedMarker");
    }

    [Fact]
    public void AFollowerBehindTheLogStartIsNotStuck() => Script.Passes("AParkedFollowerIsReset");

    /// <summary>A flush that a cut overtook is not reported by a driver; if it were, it would be found out.</summary>
    [Fact]
    public void AFlushOfWhatWasCutIsABreach()
    {
        World world = World.Of(new Epoch(2), "1 1", "2", "2");
        LogPosition cut = world["A"].Core.AppendedPosition;
        var verbs = new Verbs(world);
        verbs.Do(["elect", "B", "with", "C"]);
        verbs.Do(["heard", "A", "B", "3"]);
        verbs.Do(["deliver", "all"]);
        Assert.True(world["A"].Core.AppendedPosition > cut);
        var gone = new LogPosition(new Epoch(2), cut.Offset);
        Assert.Throws<InvariantViolationException>(() => world["A"].Core.Flushed(gone));
        Script.Passes("ACutTakesItsTime");
    }

    [Fact]
    public void TheTableIsCutWithTheLog()
    {
        Script.Passes("S9_TruncateDropsEqualMarkers");
        Script.Passes("ElectionsBackToBack");
    }

    private static RaftSender From(NodeId node) => new(node, Replica.DirectoryOf(node, 1));

    private static RaftCore Core(NodeId self, Epoch epoch = default) => new(
        new RaftConfig(self, Replica.DirectoryOf(self, 1), [A, B, C], true),
        new RecoveredReplica(new HardState(epoch, NodeId.None, default), [new EpochRow(Epoch.None, default)], default, default, default));
}
