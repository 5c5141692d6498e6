using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>A replica that catches up on a disk that is slower than the network (<see cref="FetchPace"/>).</summary>
public sealed class SlowDiskTests
{
    private const int ResponseBytes = 16 * 1024;
    private const int Batches = 200;
    private const int BatchRecords = 500;

    /// <summary>The whole backlog went into one group commit, for which all partitions of the node waited.</summary>
    [Fact]
    public void AFollowerFetchesNoFasterThanItSyncs()
    {
        MoveScript scenario = ReturnedToABacklog(out long batchBytes);
        long unsyncedMax = 0;
        scenario.UntilStep(() =>
        {
            LogBounds? bounds = scenario.Replica(3)?.Log.Bounds;
            unsyncedMax = Math.Max(unsyncedMax, bounds is null ? 0 : (bounds.End - bounds.Durable.Offset) * batchBytes / BatchRecords);
            return bounds?.Durable.Offset.Value >= Batches * BatchRecords;
        });

        // Allows for two portions and a remainder, with responses of up to four times the ordinary size.
        Assert.InRange(unsyncedMax, ResponseBytes, 3 * 4 * ResponseBytes);
        scenario.BeginWriting();
        scenario.End("{1,2,3}");
    }

    [Fact]
    public void AFollowerThatWaitsForItsDiskResumesWithAnotherLeader()
    {
        MoveScript scenario = ReturnedToABacklog(out _);
        scenario.UntilStep(() => scenario.Replica(3)?.Log.Bounds is { } bounds && bounds.End - bounds.Durable.Offset > 2 * BatchRecords);
        scenario.Node(scenario.Replica(3)!.View.Leader.Value).Kill(LossMode.LoseUnsynced);
        scenario.BeginWriting();
        scenario.UntilWritten();
        Assert.True(scenario.Replica(3)!.Log.Bounds.Durable.Offset.Value > Batches * BatchRecords);
    }

    /// <summary>In Redpanda such a partition took no writes until the follower had everything (redpanda-data/redpanda#2592).</summary>
    [Fact]
    public void ALeadershipTransferToAFollowerThatIsFarBehindStopsNoProducer()
    {
        MoveScript scenario = ReturnedToABacklog(out _);
        scenario.Node(3).Pace = new SimPace { DiskTicksMin = SimScheduler.Ms(400), DiskTicksMax = SimScheduler.Ms(500) };
        scenario.UntilStep(() => scenario.Replica(3)?.Log.Bounds.End.Value > 20 * BatchRecords);
        NodeId leader = scenario.Replica(3)!.View.Leader;
        ReplicaView before = scenario.Replica(leader.Value)!.View;
        Result<NodeId>? response = scenario.Script.RequestOnce(
            leader.Value, b => b.TransferLeader(MoveScript.Name, new NodeId(3), default));
        Assert.Contains("did not catch up", response?.Error?.Message, StringComparison.Ordinal);
        Assert.Same(before, scenario.Replica(leader.Value)!.View);
    }

    private static MoveScript ReturnedToABacklog(out long batchBytes)
    {
        var scenario = new MoveScript(nodes: 3, spares: 0, prepare: static cluster => cluster.FetchBytesMax = ResponseBytes);
        scenario.EndWriting();
        scenario.Node(3).Kill(LossMode.LoseUnsynced);
        batchBytes = scenario.Script.Batch(BatchRecords).Length;
        for (int i = 0; i < Batches; i++)
        {
            scenario.Script.Send(MoveScript.Name, scenario.Script.Batch(BatchRecords));
        }

        scenario.Script.Run(3_000); // it counts as in sync for two seconds
        scenario.Node(3).Pace = new SimPace { DiskTicksMin = SimScheduler.Ms(80), DiskTicksMax = SimScheduler.Ms(100) };
        scenario.Node(3).Start();
        return scenario;
    }
}
