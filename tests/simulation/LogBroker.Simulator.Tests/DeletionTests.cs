using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>Deletions of records on nodes with slow disks.</summary>
public sealed class DeletionTests
{
    private static readonly TopicPartition Topic = new("t", 0);
    private static readonly Dictionary<string, string> Memory = new() { ["durability"] = "memory" };

    /// <summary>
    /// A new leader served reads while it still waited for the flush that lets it advance its log start. It returned records whose deletion
    /// had been acknowledged.
    /// </summary>
    [Fact]
    [Guarantee("Only a rule or a command deletes records")]
    public void RecordsThatAMajorityDeletedAreNotServedByALeaderThatStillHasToFlush()
    {
        for (ulong seed = 1; seed <= 12; seed++)
        {
            Script script = Script.Start(3, seed);
            script.Create("t", config: Memory);
            script.Request(b => b.TransferLeader(Topic, new NodeId(1), CancellationToken.None));
            script.Send(Topic, script.Batch(100));
            script.Converge();
            script.Node(3).Pace = new SimPace { DiskTicksMax = SimScheduler.Ms(300) };
            script.Request(b => b.DeleteRecords(Topic, new Offset(100), false, CancellationToken.None));
            script.Request(b => b.TransferLeader(Topic, new NodeId(3), CancellationToken.None));
            PartitionId id = script.Cluster.Checks.Find(Topic)!.Id;
            SimReplica? Serving() => script.Cluster.Nodes.Select(n => script.Cluster.Checks.Find(n.Id, id)!).FirstOrDefault(r => r.Serves);
            script.RunUntil(() => Serving() is not null);
            Assert.Equal((seed, new Offset(100)), (seed, Serving()!.LogStart));
        }
    }

    /// <summary>A new leader that already knew the high watermark served reads before any follower had reported the log start.</summary>
    [Fact]
    public void RecordsThatAMajorityDeletedAreNotServedByALeaderThatMissedOnlyTheDeletion()
    {
        int electedCount = 0;
        for (ulong seed = 1; seed <= 8; seed++)
        {
            Script script = Script.Start(3, seed);
            script.Create("t");
            script.Request(b => b.TransferLeader(Topic, new NodeId(1), CancellationToken.None));
            script.Send(Topic, script.Batch(100));
            script.Converge();
            script.Cluster.Network.Cut(new NodeId(1), new NodeId(3), resets: false);
            Assert.True(script.RequestOnce(1, b => b.DeleteRecords(Topic, new Offset(100), false, CancellationToken.None))?.IsOk);
            script.Node(1).Kill(LossMode.KeepAll);

            PartitionId id = script.Cluster.Checks.Find(Topic)!.Id;
            SimReplica[] others = [script.Cluster.Checks.Find(new NodeId(2), id)!, script.Cluster.Checks.Find(new NodeId(3), id)!];
            script.RunUntil(() => others.Any(replica => replica.Serves));
            Assert.Equal((seed, new Offset(100)), (seed, others.First(replica => replica.Serves).LogStart));
            electedCount += others[1].Serves ? 1 : 0;
        }

        Assert.NotEqual(0, electedCount);
    }

    /// <summary>A new leader returned deleted records from its election until its marker was committed.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Guarantee("Only a rule or a command deletes records")]
    public void ALeaderThatMissedADeletionReturnsOnlyLaterRecordsBeforeItsMarkerIsCommitted(bool allowsFollower)
    {
        int servedEarly = 0;
        for (ulong seed = 1; seed <= 8; seed++)
        {
            Script script = Script.Start(3, seed);
            script.Create("t");
            script.Request(b => b.TransferLeader(Topic, new NodeId(1), CancellationToken.None));
            script.Send(Topic, script.Batch(100));
            script.Send(Topic, script.Batch(100));
            script.Converge();
            script.Cluster.Network.Cut(new NodeId(1), new NodeId(3), resets: false);
            Assert.True(script.RequestOnce(1, b => b.DeleteRecords(Topic, new Offset(100), false, CancellationToken.None))?.IsOk);
            script.Node(1).Kill(LossMode.KeepAll);

            PartitionReplica[] others = [.. ((int[])[2, 3]).Select(n => script.Node(n).Broker!.Hosted.Find("t")!.Partitions[0].Replica!)];
            PartitionReplica missed = others[1];
            script.RunUntil(() =>
            {
                if (missed.View.Leader == new NodeId(3))
                {
                    Assert.False(ReturnsRecords(missed, 0, allowsFollower), $"seed {seed}");
                    servedEarly += !missed.View.Serves && ReturnsRecords(missed, 100, allowsFollower) ? 1 : 0;
                }

                return others.Any(replica => replica.View.Serves);
            });
        }

        Assert.NotEqual(0, servedEarly);
    }

    /// <summary>The damaged follower fetched from inside the batch, and the leader concluded that its own log was damaged.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void DamageInTheBatchOfTheLogStartDoesNotSpreadToTheLeader(bool losesStateStore)
    {
        Script script = Script.Start(3);
        script.Create("t");
        script.Request(b => b.TransferLeader(Topic, new NodeId(1), CancellationToken.None));
        script.Send(Topic, script.Batch(100));
        script.Request(b => b.DeleteRecords(Topic, new Offset(50), false, CancellationToken.None));
        script.Converge();
        PartitionId id = script.Cluster.Checks.Find(Topic)!.Id;
        SimReplica leader = script.Cluster.Checks.Find(new NodeId(1), id)!;
        SimReplica damaged = script.Cluster.Checks.Find(new NodeId(3), id)!;
        string segment = damaged.Live!.Log.Directory + "/00000000000000000000.log";
        script.Node(3).Kill(LossMode.KeepAll);
        script.Node(3).Wipe(disk: false, store: losesStateStore);
        script.Node(3).Disk.Corrupt(segment, bytes => bytes[500] ^= 1);
        damaged.IsExempt = true;

        script.Node(3).Start();
        bool IsRepaired() => script.Node(3).Warnings.Contains(3216);
        script.RunUntil(() => leader.IsDamaged || (losesStateStore ? damaged.WaitsForVote : IsRepaired()));
        script.RunUntil(() => leader.IsDamaged || damaged is { Live: not null, WaitsForVote: false });
        Assert.False(leader.IsDamaged);
        script.Converge();
        Assert.Equal(new Offset(50), damaged.LogStart);
    }

    /// <summary>
    /// The leader waited forever for a deletion that the followers could not store. With a thousand of those pending, it refused all
    /// further deletions.
    /// </summary>
    [Fact]
    public void ADeletionThatNoMajorityStoresEndsWithAnUnknownOutcome()
    {
        Script script = Script.Start(3);
        script.Create("t", config: Memory);
        script.Request(b => b.TransferLeader(Topic, new NodeId(1), CancellationToken.None));
        script.Send(Topic, script.Batch(100));
        script.Converge();
        var stuck = new SimPace { DiskTicksMin = SimScheduler.Ms(200_000), DiskTicksMax = SimScheduler.Ms(200_000) };
        (script.Node(2).Pace, script.Node(3).Pace) = (stuck, stuck);
        script.Run(100); // for the group commits that began at the old disk speed
        Result<Offset>? response = null;
        script.Node(1).Call(async b => response = await b.DeleteRecords(Topic, new Offset(100), false, CancellationToken.None));
        script.Run(15_000);
        Assert.Null(response);
        script.Run(10_000);
        Assert.Equal(ErrorCode.OutcomeUnknown, response?.Error?.Code);
    }

    private static bool ReturnsRecords(PartitionReplica replica, long offset, bool allowsFollower)
    {
        var item = new FetchItem(Topic, new Offset(offset), 1 << 20, Epoch.None);
        var command = new FetchCommand([item], 1, 1 << 20, 0) { AllowsFollower = allowsFollower };
        using LogSlice slice = replica.Reads.Fetch(item, 1 << 20, new(Verification.OnRead), command, isConfirmed: false).Slice;
        return slice.Length > 0;
    }
}
