using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>
/// Mistakes that other implementations of Raft made, where a script cannot show them. The others are scripts of
/// <see cref="ScriptTests"/> and <see cref="RegressionScriptTests"/>.
/// </summary>
public sealed class KnownBugTests
{
    private static readonly NodeId A = new(1);
    private static readonly NodeId B = new(2);
    private static readonly NodeId C = new(3);

    [Fact]
    public void EpochAndVoteAreOneValueAndStoredBeforeTheReply()
    {
        var core = Core(C);
        core.Receive(From(A), new VoteRequest(new Epoch(4), LogPosition.Zero, false, true));
        RaftReady ready = core.TakeReady();
        Assert.Equal(new HardState(new Epoch(4), A, Replica.DirectoryOf(A, 1)), ready.Persist);
        Assert.Empty(ready.Messages);
    }

    [Fact]
    public void TheEpochNeverDecreasesAndAnUncommittedTailIsTruncated()
    {
        var core = Core(A, new Epoch(7));
        core.Receive(From(B), new BeginEpoch(new Epoch(5)));
        core.Receive(From(B), new VoteRequest(new Epoch(6), LogPosition.Zero, false, true));
        core.Receive(From(B), new EndEpoch(new Epoch(6), [A]));
        core.OnLeaderClaim(B, new Epoch(6));
        Assert.Equal(new Epoch(7), core.Epoch);
        Assert.All(core.TakeReady().Messages, m => Assert.Equal(new Epoch(7), m.Message.Epoch));
    }

    /// <summary>
    /// A new leader's high watermark may be below an earlier one, so it counts as unknown until the leader's epoch is committed.
    /// </summary>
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

    /// <summary>A driver must not report a flush that a truncation overtook. The core detects it if one does.</summary>
    [Fact]
    public void AFlushOfTruncatedEntriesIsAViolation()
    {
        World world = World.Of(new Epoch(2), "1 1", "2", "2");
        LogPosition truncated = world["A"].Core.AppendedPosition;
        var verbs = new Verbs(world);
        verbs.Do(["elect", "B", "with", "C"]);
        verbs.Do(["heard", "A", "B", "3"]);
        verbs.Do(["deliver", "all"]);
        Assert.True(world["A"].Core.AppendedPosition > truncated);
        var gone = new LogPosition(new Epoch(2), truncated.Offset);
        Assert.Throws<InvariantViolationException>(() => world["A"].Core.Flushed(gone));
    }

    /// <summary>A stale report must not move a follower's progress back (etcd-io/etcd#1207), or replication stalls.</summary>
    [Fact]
    public void AStaleProgressReportDoesNotReplaceALaterFetch()
    {
        var epoch = new Epoch(1);
        var earlier = new LogPosition(epoch, new Offset(5));
        var later = new LogPosition(epoch, new Offset(6));
        var request = new FetchRequest(epoch, later, earlier, default, 0, true, WantsEntries: true, default);
        var peer = new Progress(B);

        peer.OnFetch(request);
        peer.OnFetch(request with { Appended = earlier, WantsEntries = false });
        Assert.Equal(request, peer.Unvalidated);

        peer.Park(request);
        peer.Park(request with { Appended = earlier, WantsEntries = false });
        peer.Park(request with { Durable = later, WantsEntries = false });
        Assert.Equal((later, true), (peer.Position, peer.WantsEntries));

        // A follower that has lost its end requests entries again, and must get them from there (hashicorp/raft#612).
        peer.Park(request with { Appended = earlier });
        Assert.Equal((earlier, true), (peer.Position, peer.WantsEntries));
    }

    private static RaftSender From(NodeId node) => new(node, Replica.DirectoryOf(node, 1));

    private static RaftCore Core(NodeId self, Epoch epoch = default) => new(
        new RaftConfig(self, Replica.DirectoryOf(self, 1), [A, B, C], true),
        new RecoveredReplica(
            new HardState(epoch, NodeId.None, default), [new EpochMarker(Epoch.None, default)], default, default, default));
}
