using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Regression tests for bugs that the simulator found. Each is a script, or the original seed if a script would be long. A comment such as
/// "Tables 18" names the fault mix and the seed.
/// </summary>
public sealed class FoundBugTests
{
    /// <summary>
    /// A topic that was created when only one of three nodes had registered got one replica, and was lost with that node's disk.
    /// </summary>
    [Fact]
    public void ATopicCreatedBeforeAllNodesRegisterHasAllItsReplicas()
    {
        Script script = Script.Start(3);
        Assert.Equal(3, script.Create("early").ReplicationFactor);
    }

    /// <summary>When all nodes were stopped at once, the last leader waited forever for a majority to acknowledge a write.</summary>
    [Fact]
    public void ALeaderShutsDownThoughAWriteStillWaitsForAMajority()
    {
        Script script = Script.Start(3);
        script.Create("t");
        script.Converge();
        var partition = new TopicPartition("t", 0);
        SimPartition model = script.Cluster.Checks.Find(partition)!;
        SimNode leader = script.Cluster.Nodes.Single(node => script.Cluster.Checks.Find(node.Id, model.Id)!.Serves);
        foreach (SimNode follower in script.Cluster.Nodes.Where(node => node != leader))
        {
            follower.Kill(LossMode.KeepAll);
        }

        script.Clients.Produce(new ClientLink(3), leader.Id, partition, script.Batch(1), static (_, _) => { });
        script.RunUntil(() => script.Cluster.Checks.Find(leader.Id, model.Id)!.Position.Offset > Offset.Zero);
        Task? stopped = null;
        leader.Call(broker => stopped = broker.StopAsync(CancellationToken.None));
        Assert.True(script.Cluster.RunUntil(() => stopped is { IsCompletedSuccessfully: true }, SimScheduler.Ms(60_000)));
    }

    /// <summary>A trim lost the producer state of the deleted records, so a resent batch was refused after a restart.</summary>
    [Fact]
    public void ProducerStateSurvivesATrimAndARestart()
    {
        Script script = Script.Start(1);
        script.Create("t");
        var partition = new TopicPartition("t", 0);
        ProducerIdentity producer = script.Request(b => b.InitProducer(null, CancellationToken.None));
        byte[] first = script.Batch(3, producer, 0);
        byte[] second = script.Batch(3, producer, 3);
        script.Send(partition, first);
        script.Send(partition, second);
        script.Request(b => b.DeleteRecords(partition, new Offset(5), false, CancellationToken.None));
        script.Node(1).Kill(LossMode.LoseUnsynced);
        script.Node(1).Start();

        ProduceOutcome again = script.Send(partition, first);
        Assert.True(again.IsDuplicate);
        Assert.Equal(Offset.Zero, again.BaseOffset);
        Assert.False(script.Send(partition, script.Batch(1, producer, 6)).IsDuplicate);
    }

    /// <summary>
    /// A wiped replica never learned its leader. The leader's list of partitions arrived before the replica existed, and the node did not
    /// request it again.
    /// </summary>
    [Fact]
    public void AWipedNodeFollowsPartitionsThatItHostsLater()
    {
        Script script = Script.Start(3);
        script.Create("t", 3);
        script.Send(new TopicPartition("t", 0), script.Batch(4));
        script.Converge();
        script.Node(3).Kill(LossMode.KeepAll);
        script.Node(3).Wipe(disk: true, store: true);
        script.Cluster.Checks.Exempt(new NodeId(3));
        script.Node(3).Start();
        script.Converge();
        Assert.All(script.Cluster.Checks.Partitions, p => Assert.False(script.Cluster.Checks.Find(new NodeId(3), p.Id)!.IsExempt));
    }

    /// <summary>
    /// A follower whose log ended before the leader's log start was reset to the middle of a batch. It could never append, because a log
    /// must begin at a batch boundary.
    /// </summary>
    [Fact]
    public void AFollowerIsResetToTheBatchThatContainsTheLogStart()
    {
        Script script = Script.Start(3);
        script.Create("t");
        var partition = new TopicPartition("t", 0);
        script.Send(partition, script.Batch(2));
        script.Converge();
        script.Node(3).Kill(LossMode.KeepAll);
        for (int i = 0; i < 3; i++)
        {
            script.Send(partition, script.Batch(4));
        }

        // [0 1] [2 3 4 5] [6 7 8 9] [10 ..]: node 3 has the first one only.
        script.Request(b => b.DeleteRecords(partition, new Offset(8), false, CancellationToken.None));
        script.Node(3).Start();
        script.Converge();
        SimPartition known = script.Cluster.Checks.Find(partition)!;
        Assert.True(known.Resets > 0, "node 3 did not begin anew");
        script.RunUntil(() => script.Cluster.Checks.Find(new NodeId(3), known.Id)!.LogStart == new Offset(8));
    }

    /// <summary>
    /// Any 759: a follower that was reset to its leader's log start had no producer state for the trimmed records. As the leader, it wrote
    /// a resent batch a second time, and the producer was stuck. A replica that had lost its state store but kept its files lacked that
    /// state too after its readmission.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void AResetReplicaGetsTheProducerStateOfRecordsThatItsLeaderTrimmed(bool losesState)
    {
        Script script = Script.Start(3);
        script.Create("t", config: new Dictionary<string, string> { ["segment.bytes"] = $"{Limits.SegmentBytesMin}" });
        var partition = new TopicPartition("t", 0);
        ProducerIdentity producer = script.Request(b => b.InitProducer(null, CancellationToken.None));
        byte[] first = script.Batch(3, producer, 0);
        byte[] second = script.Batch(3, producer, 3);
        if (!losesState)
        {
            script.Converge();
            script.Node(3).Kill(LossMode.KeepAll);
        }

        script.Send(partition, first);
        script.Send(partition, second);
        for (int i = 0; i < 200; i++)
        {
            script.Send(partition, script.Batch(20)); // in separate segments
        }

        script.Request(b => b.DeleteRecords(partition, new Offset(3_800), false, CancellationToken.None));
        if (losesState)
        {
            script.RunUntil(() => LogStartOfThird(script, partition) == new Offset(3_800));
            script.Node(3).Kill(LossMode.KeepAll);
            script.Node(3).Wipe(disk: false, store: true);
            script.Cluster.Checks.Exempt(new NodeId(3));
        }

        script.Node(3).Start();
        script.Converge();
        Assert.Equal(losesState ? 0 : 1, script.Cluster.Checks.Find(partition)!.Resets);
        script.Request(b => b.TransferLeader(partition, new NodeId(3), CancellationToken.None));
        ProduceOutcome again = script.Send(partition, first);
        Assert.True(again.IsDuplicate);
        Assert.Equal(Offset.Zero, again.BaseOffset);
        Assert.False(script.Send(partition, script.Batch(1, producer, 6)).IsDuplicate);
    }

    /// <summary>
    /// Followers of an idle partition never learned that its log start had advanced. Deleted records reappeared under the next leader, and
    /// quiet followers kept old segments forever.
    /// </summary>
    [Fact]
    [Guarantee("Only a rule or a command deletes records")]
    public void DeletedRecordsStayDeletedUnderTheNextLeader()
    {
        Script script = Script.Start(3);
        script.Create("t");
        var partition = new TopicPartition("t", 0);
        script.Send(partition, script.Batch(100));
        script.Send(partition, script.Batch(100));
        script.Converge();
        SimPartition known = script.Cluster.Checks.Find(partition)!;
        script.Request(b => b.DeleteRecords(partition, new Offset(100), false, CancellationToken.None));
        Assert.True(
            script.Cluster.Nodes.Count(n => script.Cluster.Checks.Find(n.Id, known.Id)!.LogStart == new Offset(100)) >= 2,
            "it was answered before a majority had it");
        script.Converge();
        foreach (int node in new[] { 1, 2, 3 })
        {
            script.Request(b => b.TransferLeader(partition, new NodeId(node), CancellationToken.None));
            script.RunUntil(() => script.Cluster.Checks.Find(new NodeId(node), known.Id)!.Serves);
            Assert.Equal(new Offset(100), script.Cluster.Checks.Find(new NodeId(node), known.Id)!.LogStart);
        }
    }

    /// <summary>A node that missed a trim and is then elected learns the majority's log start from its followers' fetches.</summary>
    [Fact]
    [Guarantee("Only a rule or a command deletes records")]
    public void ALeaderThatWasDownLearnsTheLogStartFromItsFollowers()
    {
        Script script = Script.Start(3);
        script.Create("t");
        var partition = new TopicPartition("t", 0);
        script.Send(partition, script.Batch(100));
        script.Send(partition, script.Batch(100));
        script.Converge();
        script.Node(3).Kill(LossMode.KeepAll);
        script.Request(b => b.DeleteRecords(partition, new Offset(100), false, CancellationToken.None));
        script.Node(1).Kill(LossMode.KeepAll);
        script.Node(2).Kill(LossMode.KeepAll);
        script.Node(3).Start();
        script.Node(1).Start();
        PartitionId id = script.Cluster.Checks.Find(partition)!.Id;
        bool Serves(int node) => script.Cluster.Checks.Find(new NodeId(node), id) is { Serves: true };
        script.RunUntil(() => Serves(1) || Serves(3));
        script.Request(b => b.TransferLeader(partition, new NodeId(3), CancellationToken.None));
        script.RunUntil(() => Serves(3));
        Assert.Equal(new Offset(100), script.Cluster.Checks.Find(new NodeId(3), id)!.LogStart);
    }

    /// <summary>A deposed leader acknowledged a pending deletion, or never responded to it.</summary>
    [Theory]
    [InlineData(100, ErrorCode.OutcomeUnknown)]
    [InlineData(0, null)]
    public void ALeaderWithoutAMajorityDoesNotAcknowledgeADeletion(long before, ErrorCode? refusal)
    {
        Script script = Script.Start(3);
        script.Create("t");
        var partition = new TopicPartition("t", 0);
        script.Send(partition, script.Batch(100));
        script.Send(partition, script.Batch(100));
        script.Converge();
        script.Request(b => b.TransferLeader(partition, new NodeId(1), CancellationToken.None));
        PartitionId id = script.Cluster.Checks.Find(partition)!.Id;
        script.RunUntil(() => script.Cluster.Checks.Find(new NodeId(1), id)!.Serves);
        script.Node(2).Kill(LossMode.KeepAll);
        script.Node(3).Kill(LossMode.KeepAll);
        Result<Offset>? response = script.RequestOnce(
            1, b => b.DeleteRecords(partition, new Offset(before), false, CancellationToken.None));
        Assert.Equal(refusal, response!.Value.Error?.Code);
        script.Node(2).Start();
        script.Node(3).Start();
        script.Converge(); // with the log start that one of them had
        Assert.Equal(
            new Offset(before), script.Request(b => b.DeleteRecords(partition, new Offset(before), false, CancellationToken.None)));
    }

    /// <summary>
    /// Tables 18: a new leader had not committed its epoch marker, so it did not know what earlier leaders had committed. It still passed
    /// the leadership check, and served a linearizable read from a stale table.
    /// </summary>
    [Fact]
    public void ALeaderServesLinearizableTableReadsOnlyOnceItKnowsWhatIsCommitted()
    {
        var partition = new TopicPartition("t", 0);
        (Script script, SimReplica waiting) = RestartUntilALeaderWaits(partition);
        var request = new TableGet(partition, ["k"u8.ToArray()]) { Linearizable = true };
        Result<TableGetResult>? response = script.RequestOnce(waiting.Node.Value, b => b.GetTable(request, CancellationToken.None));
        Assert.True(response is not { IsOk: true } || response.Value.Value.Entries[0].IsFound, "it shows a table from before the restart");
        Assert.True(script.Request(b => b.GetTable(request, CancellationToken.None)).Entries[0].IsFound);
    }

    /// <summary>
    /// A new metadata leader that had not committed its epoch marker confirmed to a node that its metadata was current. The node did not
    /// know that its partition was archived, and stored its local start as the log start, which deletes the archived records.
    /// </summary>
    [Fact]
    public void ALeaderIsNotConfirmedBeforeItKnowsWhatIsCommitted()
    {
        (Script script, SimReplica waiting) = RestartUntilALeaderWaits(new TopicPartition("t", 0));
        PartitionReplica leader = waiting.Live!;
        script.RunUntil(() => leader.Core.MayServe);
        Assert.False(leader.Core.KnowsHighWatermark);
        bool? isConfirmedTooEarly = null;
        script.Cluster.Node(waiting.Node).Enter(() => leader.Post(() =>
            leader.ConfirmLeadership(isLeader => isConfirmedTooEarly = isLeader && !leader.Core.KnowsHighWatermark)));
        script.RunUntil(() => isConfirmedTooEarly is not null);
        Assert.False(isConfirmedTooEarly);
    }

    /// <summary>
    /// Groups 20150 and 20315: a single node waited synchronously for an offset commit that a full disk delayed. A broker with threads
    /// never does that, and the wait ended the simulated process.
    /// </summary>
    [Fact]
    public void ASingleNodeDoesNotBlockOnAnOffsetCommitWhileItsDiskIsFull()
    {
        Script script = Script.Start(1);
        script.Create("t");
        script.Request(b => b.Groups.FindCoordinator("g", CancellationToken.None));
        var offset = new OffsetToStore(new TopicPartition("t", 0), 0, -1, new string('x', 4_000));
        var commit = new OffsetCommit("g", "", 0, [offset]);
        script.Request(b => b.Groups.Commit(commit, CancellationToken.None));
        DiskSpace space = script.Node(1).Disk.Space("/");
        script.Node(1).Disk.TotalBytes = space.TotalBytes - space.FreeBytes;
        int stored = 0;
        while (script.RequestOnce(1, b => b.Groups.Commit(commit, CancellationToken.None)) is { IsOk: true })
        {
            Assert.InRange(++stored, 0, 1_000); // commits succeed until the preallocated space is used up
        }

        script.Node(1).FreeSpace();
        Assert.Null(script.Request(b => b.Groups.Commit(commit, CancellationToken.None))[0]);
    }

    /// <summary>
    /// Wipes 21: after a failed leadership transfer, the leader left the partition out of its list of led partitions, so a wiped replica
    /// never learned its leader.
    /// Wipes 253 and 305: after two wipes, a late message from the second data directory made a leader ignore the third. The simulation now
    /// drops such messages.
    /// Elections 798: the Raft core treated a truncation across a batch of several records as a bug, and ended the process.
    /// Any 153: the first read must detect a flipped bit in a closed segment, and start the repair.
    /// Tables 8 and 13: a replica with a compacted log restarted with an older high watermark. Its table lacked the keys whose newest
    /// record came after that, because compaction had removed their older records.
    /// Groups 20108: a leader of __consumer_offsets reported its damaged log in every poll, and each report scheduled another poll. That
    /// starved the rest of the simulated node, so the log was never repaired.
    /// Memory 53: after a power cut lost acknowledged batches, the broker demanded forever that their producer resend a refused batch.
    /// Memory 73 and 346: a replica had compacted records that the others lost. It treated their truncation as a bug, and ended its process
    /// at every start.
    /// Memory 568: a high watermark that was stored before a power cut was applied to the records that replaced the lost ones.
    /// Memory 1753: the stored producer state covered records that a power cut then lost. The replica never rebuilt that state, and never
    /// deleted anything again.
    /// </summary>
    [HeavyTheory]
    [InlineData("wipes", 21UL)]
    [InlineData("wipes", 253UL)]
    [InlineData("wipes", 305UL)]
    [InlineData("wipes", 1019UL)]
    [InlineData("elections", 798UL)]
    [InlineData("any", 153UL)]
    [InlineData("any", 203UL)]
    [InlineData("any", 759UL)]
    [InlineData("any", 11465UL)]
    [InlineData("tables", 8UL)]
    [InlineData("tables", 13UL)]
    [InlineData("tables", 18UL)]
    [InlineData("groups", 20108UL)]
    [InlineData("groups", 20349UL)]
    [InlineData("memory", 53UL)]
    [InlineData("memory", 73UL)]
    [InlineData("memory", 346UL)]
    [InlineData("memory", 568UL)]
    [InlineData("memory", 1753UL)]
    [InlineData("default", 306UL)]
    [InlineData("default", 1309UL)]
    [InlineData("default", 1624UL)]
    [InlineData("default", 1857UL)]
    [InlineData("default", 1919UL)]
    [InlineData("every-factor", 191088020UL)] // the stored index had a transaction whose marker was compacted away
    [InlineData("every-factor", 191087367UL)] // with lost messages, changes waited for a round trip for each part of a snapshot
    [InlineData("every-factor", 20270828UL)] // a group coordinator ended the process when its node was no longer ready
    [InlineData("every-factor", 82000321UL)] // the checker expected a recovery to know the trim of a replica that had moved away
    [InlineData("every-factor", 235275950UL)] // the checker did not expect a member to commit a lower offset than before
    [InlineData("every-factor", 235276439UL)] // a recovery left a memory topic two voters, one of which was then reset
    [InlineData("every-factor", 246678545UL)] // a restart after a trim put the high watermark inside a batch
    [InlineData("every-factor", 957000772UL)] // the journal had entries for an unreadable segment, and no operator moved that away
    [InlineData("every-factor", 957001520UL)] // a repair moved a torn write to other sectors, where it counted as damage
    [InlineData("every-factor", 957001858UL)] // the network lost too many messages for a queue to be created
    [InlineData("every-factor", 163671992UL)] // the checker expected the objects of a deleted topic whose replica lagged
    [InlineData("every-factor", 163672268UL)] // a leader without the record of a recovery took its backup for another history
    [InlineData("every-factor", 239009802UL)] // the checker minded the vote of a deleted topic's replica, made from old metadata
    [InlineData("every-factor", 125061114UL)] // the checker forgot a power cut if the node was killed again before it opened the log
    [InlineData("every-factor", 76612535UL)] // the simulation hung when the reset of a log waited for free space
    [InlineData("every-factor", 55474711UL)] // damage that had no copy was forgotten when its records were trimmed, but its segment stayed
    [InlineData("every-factor", 111095511UL)] // after a recovery the store stayed too slow to take a long backlog before the deadline
    [InlineData("every-factor", 730000894UL)] // a removed replica's pre-votes made both voters campaign at the same tick, for ever
    [InlineData("every-factor", 51816032UL)] // a repair took the markers that a roll had moved for a lost tail, and caused doubt
    [InlineData("every-factor", 870128UL)] // a coordinator on a damaged log was loaded again without pause
    [InlineData("every-factor", 177104910UL)] // after the healing, look-ups of the index kept the archive's tiny cache from the readers
    [InlineData("every-factor", 940274UL)] // one look-up at a time still kept that cache from a queue's dead letters
    [InlineData("every-factor", 933815UL)] // a compacted log that outlived its deletion was copied again, which the checker took for a loss
    [InlineData("every-factor", 950488UL)] // a truncation at damage needed an earlier batch without a copy, and was tried again for ever
    [InlineData("every-factor", 952267UL)] // a replica stored a start after missing records that were never committed
    [InlineData("every-factor", 264749840UL)] // a recovery read the metadata log that the store replaces up to the middle of a batch
    [InlineData("every-factor", 233431022UL)] // a replica that had moved away caught up without a tombstone, and served its table
    [InlineData("every-factor", 264749271UL)] // a new partition named the lost directory of a node that had been silent for a second
    [InlineData("every-factor", 28233888UL)] // an empty learner lost its reassignment id with a stale directory, so its move never ended
    [InlineData("with-healing", 55971601UL)] // the checker expected an upgrade of a node that was no member when a feature was first used
    [InlineData("with-healing", 78506107UL)] // after a restore, the checker expected a job that neither the copies nor the archive had
    [InlineData("with-healing", 54110886UL)] // a repair emptied records before a log start that only the state store had, which was lost
    [InlineData("with-healing", 9124429UL)] // the network lost too many messages for a topic to be created
    public void SeedsThatOnceFoundABugNowPass(string mixture, ulong seed)
    {
        Swarm swarm = mixture switch
        {
            "wipes" => Swarm.OfWipes(seed),
            "elections" => Swarm.OfElections(seed),
            "groups" => Swarm.OfGroups(seed),
            "tables" => Swarm.OfTables(seed),
            "memory" => Swarm.OfMemory(seed),
            "default" => DefaultMix.Of( // as when the bugs were found
                seed, new Narrowing { Without = new HashSet<Factor> { Factor.Snapshots, Factor.Quiet, Factor.Healing } }),
            "every-factor" => DefaultMix.Of(seed, new Narrowing { Without = new HashSet<Factor> { Factor.Healing } }),
            "with-healing" => DefaultMix.Of(seed),
            _ => Swarm.OfLog(seed),
        };
        Assert.Null(Simulation.Run(seed, swarm).Violation);
    }

    /// <summary>A compacted topic with the key "k", on slow disks, and its leader, which has not committed its epoch marker yet.</summary>
    private static (Script Script, SimReplica Leader) RestartUntilALeaderWaits(TopicPartition partition)
    {
        Script script = Script.Start(3);
        script.Create(partition.Topic, config: new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        script.Send(partition, script.Batch(1, key: "k"));
        script.Converge();
        var slow = new SimPace { DiskTicksMin = SimScheduler.Ms(400), DiskTicksMax = SimScheduler.Ms(500) };
        foreach (SimNode node in script.Cluster.Nodes)
        {
            node.Kill(LossMode.LoseUnsynced);
            node.Pace = slow;
            node.Start();
        }

        PartitionId id = script.Cluster.Checks.Find(partition)!.Id;
        bool Waits(SimNode node) => script.Cluster.Checks.Find(node.Id, id)!.IsLeaderInWaiting;
        script.RunUntil(() => script.Cluster.Nodes.Any(Waits));
        return (script, script.Cluster.Checks.Find(script.Cluster.Nodes.First(Waits).Id, id)!);
    }

    private static Offset LogStartOfThird(Script script, TopicPartition partition) =>
        script.Cluster.Checks.Find(new NodeId(3), script.Cluster.Checks.Find(partition)!.Id)!.LogStart;
}
