using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>Log starts inside a batch, and partitions that never had a leader.</summary>
public sealed class LogStartTests
{
    /// <summary>
    /// A batch of records 4 to 9 spans the log start 7. A follower before the batch is reset to its base offset, where a log can begin. A
    /// follower at the base offset is served, although that is below the log start.
    /// </summary>
    [Theory]
    [InlineData(0, FetchOutcome.Reset)]
    [InlineData(3, FetchOutcome.Reset)]
    [InlineData(4, FetchOutcome.Entries)]
    [InlineData(10, FetchOutcome.Entries)]
    public void R15_AResetGoesToTheBaseOfTheBatch(int position, FetchOutcome outcome)
    {
        World world = World.Of(new Epoch(1), "1 1 1 1 1 1 1 1 1 1", "1 1 1 1 1 1 1 1 1 1", "");
        var verbs = new Verbs(world);
        verbs.Do(["elect", "A", "with", "B"]);
        verbs.Do(["fetch", "B", "from", "A", "1"]);
        verbs.Do(["flush", "B"]);
        verbs.Do(["flush", "A"]);
        verbs.Do(["report", "B", "A"]);
        RaftCore core = world["A"].Core;
        Assert.Equal(new Offset(10), core.HighWatermark);
        var begin = new EpochMarker(new Epoch(1), new Offset(4));
        core.LogStartAdvanced(core.LogStartFor(new Offset(7)), begin, batchStart: new Offset(4));
        core.TakeReady();

        var at = new LogPosition(new Epoch(position == 0 ? 0 : 1), new Offset(position));
        NodeId c = world["C"].Id;
        core.Receive(new RaftSender(c, Replica.DirectoryOf(c, 1)), new FetchRequest(new Epoch(2), at, at, default, 0, true, true));
        Progress peer = core.Peers[1];
        FetchResult result = core.IsResponseDue(peer)
            ? core.Respond(peer, withEntries: true)
            : (FetchResult)core.TakeReady().Messages.Single().Message;
        Assert.Equal(outcome, result.Outcome);
        Assert.Equal(outcome == FetchOutcome.Reset ? new LogPosition(new Epoch(1), new Offset(4)) : default, result.Target);
    }

    /// <summary>
    /// A new log start is sent once to each parked fetch. It is durable when a majority reports having stored it, and a leader that missed
    /// it learns it from a fetch.
    /// </summary>
    [Fact]
    public void R26_ANewLogStartIsSentToParkedFetchesAndCountedWhenItIsStored()
    {
        World world = World.Of(new Epoch(1), "1 1 1 1", "1 1 1 1", "1 1 1 1");
        var verbs = new Verbs(world);
        verbs.Do(["elect", "A", "with", "B"]);
        verbs.Do(["fetch", "B", "from", "A", "1"]);
        verbs.Do(["flush", "B"]);
        verbs.Do(["flush", "A"]);
        verbs.Do(["report", "B", "A"]);
        verbs.Do(["stabilize"]);
        RaftCore leader = world["A"].Core;
        Progress follower = leader.Peers[0];
        Assert.False(leader.IsResponseDue(follower));
        world["A"].Trim(new Offset(2), unlinks: false);
        Assert.True(leader.IsResponseDue(follower));
        Assert.Equal(new Offset(2), leader.Respond(follower, withEntries: false).LogStart);
        Assert.False(leader.IsResponseDue(follower));
        Assert.False(leader.IsLogStartOnMajority(new Offset(2)));

        verbs.Do(["trim", "B", "3"]); // its own log start, beyond the one that it received
        verbs.Do(["report", "B", "A"]);
        Assert.True(leader.IsLogStartOnMajority(new Offset(2)));
        Assert.False(leader.IsLogStartOnMajority(new Offset(3)));
        Assert.Equal(new Offset(3), leader.PeersLogStart);
        Assert.Equal(Offset.Zero, world["B"].Core.PeersLogStart);
        verbs.Do(["trim", "A", "3"]);
        Assert.True(leader.IsLogStartOnMajority(new Offset(3)));
        Assert.False(leader.IsResponseDue(follower));
    }

    /// <summary>
    /// Regression: after a power loss, a durability=memory topic continued without records that one replica had kept. When the replica
    /// returned, the leader adopted its log start and deleted newly committed records before it.
    /// </summary>
    [Fact]
    public void R26_TheLogStartOfADivergingLogIsIgnored()
    {
        World world = World.Of(new Epoch(1), "1", "1", "1 1 1 1");
        var verbs = new Verbs(world);
        verbs.Do(["elect", "A", "with", "B"]);
        RaftCore leader = world["A"].Core;
        NodeId c = world["C"].Id;
        var sender = new RaftSender(c, Replica.DirectoryOf(c, 1));
        var end = new LogPosition(new Epoch(1), new Offset(4));
        leader.Receive(sender, new FetchRequest(leader.Epoch, end, end, end.Offset, 0, true, true, new Offset(3)));
        Assert.Equal(FetchOutcome.Diverging, Assert.IsType<FetchResult>(leader.TakeReady().Messages.Single().Message).Outcome);
        Assert.Equal(Offset.Zero, leader.PeersLogStart);

        var truncation = new LogPosition(new Epoch(1), new Offset(1));
        leader.Receive(sender, new FetchRequest(leader.Epoch, truncation, truncation, truncation.Offset, 0, true, true, new Offset(1)));
        Assert.Equal(new Offset(1), leader.PeersLogStart);
    }

    /// <summary>
    /// The other replicas may lose records that were committed only in memory. A log that still has them is discarded. For a durable topic
    /// the same conflict ends the process.
    /// </summary>
    [Theory]
    [InlineData(FetchOutcome.Diverging, 1, 1)]
    [InlineData(FetchOutcome.Diverging, 1, 3)]
    [InlineData(FetchOutcome.Reset, 2, 2)]
    public void R17_ALogOfAMemoryTopicIsDiscardedWhenItHasRecordsThatTheOthersLost(FetchOutcome outcome, int epoch, int offset)
    {
        foreach (bool commitsBeforeFsync in new[] { true, false })
        {
            World world = World.Of(new Epoch(1), "1 1 1 1 1", "1");
            NodeId b = world["B"].Id;
            var recovered = new RecoveredReplica(
                new HardState(new Epoch(1), NodeId.None, default),
                [new EpochMarker(new Epoch(1), new Offset(2))], new Offset(2), new Offset(5), new Offset(4));
            RaftConfig config = world.Config(world["A"].Id, world["A"].Directory, hasVotingRights: true);
            var core = new RaftCore(config, recovered);
            core.CommitBeforeFsync(commitsBeforeFsync);
            core.OnLeaderClaim(b, new Epoch(2));
            core.HardStatePersisted(core.TakeReady().Persist!.Value);
            Assert.IsType<FetchRequest>(core.TakeReady().Messages.Single().Message);
            var result = new FetchResult(
                new Epoch(2), outcome, core.AppendedPosition, config.SelfDirectory,
                new LogPosition(new Epoch(epoch), new Offset(offset)), 0, default, default, false, b);
            var from = new RaftSender(b, world["B"].Directory);
            if (!commitsBeforeFsync)
            {
                Assert.Throws<InvariantViolationException>(() => core.Receive(from, result));
                continue;
            }

            Assert.False(core.Receive(from, result));
            RaftReady ready = core.TakeReady();
            Assert.True(ready is { AbandonLog: true, Truncate: null, Reset: null });
            core.Refresh();
            Assert.True(core.TakeReady().IsEmpty); // it sends no more fetches
        }
    }

    [Fact]
    public void WithoutAnyEpochReplicasCampaignInTurn()
    {
        World world = World.Of(Epoch.None, "", "", "");
        foreach ((string name, int ticks) in new[] { ("A", 1), ("B", 7), ("C", 13) })
        {
            RaftCore core = world[name].Core;
            core.CampaignSoon();
            int campaignTick = 0;
            for (int tick = 1; campaignTick == 0; tick++)
            {
                core.Tick(new RaftTick(false, 3));
                campaignTick = core.TakeReady().Messages.Count > 0 ? tick : 0;
            }

            Assert.Equal(ticks, campaignTick);
        }

        RaftCore old = World.Of(new Epoch(1), "1", "1", "1")["A"].Core;
        old.CampaignSoon();
        old.Tick(new RaftTick(false, 3));
        Assert.Empty(old.TakeReady().Messages);
    }
}
