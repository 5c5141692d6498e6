using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>Idle partitions send nothing, and still recover from messages that are silently lost (R55).</summary>
public sealed class QuietPartitionTests
{
    private static readonly TopicPartition Topic = new("t", 0);

    [Fact]
    public void IdlePartitionsSendNothingAndAreNotPolled()
    {
        Script script = StartQuiet();
        long polls = Polls(script);
        Assert.Empty(PartitionMessages(script, ms: 10_000));
        Assert.Equal(polls, Polls(script));
    }

    [Fact]
    public void EntriesThatAQuietFollowerLostAreSentAgain()
    {
        Script script = StartQuiet();
        Offset end = Offset.None;
        LoseAtNode3(script, () => end = script.Send(Topic, script.Batch(1)).BaseOffset + 1);
        Assert.NotEqual(end, Replica(script, 3).Log.Bounds.End);
        script.Run(3_200);
        Assert.Equal(end, Replica(script, 3).Log.Bounds.HighWatermark);
        AssertBecomesQuiet(script);
    }

    [Fact]
    public void ALogStartThatAQuietFollowerLostIsSentAgain()
    {
        Script script = StartQuiet();
        var start = new Offset(1);
        LoseAtNode3(script, () => script.Request(b => b.DeleteRecords(Topic, start, validateOnly: false, CancellationToken.None)));
        Assert.Equal(Offset.Zero, Replica(script, 3).Log.Bounds.LogStart);
        script.RunUntil(() => Replica(script, 3).Log.Bounds.LogStart == start);
        AssertBecomesQuiet(script);
    }

    [Fact]
    public void AFollowerRepeatsItsFetchUntilItIsConfirmed()
    {
        Script script = Start();
        script.Cluster.Network.Withholds = message => message is PartitionMessage { Message: FetchResult { ConfirmedRepetition: > 0 } };
        script.Run(10_000);
        Assert.Contains(PartitionMessages(script, ms: 4_000), message => message is FetchRequest { Repetition: > 0 });
        script.Cluster.Network.Release();
        AssertBecomesQuiet(script);
    }

    [Fact]
    public void FollowersFetchAgainAfterABrokenLink()
    {
        Script script = StartQuiet();
        script.Cluster.Network.Reset(new NodeId(1), new NodeId(3));
        Assert.Contains(PartitionMessages(script, ms: 2_000), message => message is FetchRequest);
        AssertBecomesQuiet(script);
    }

    [Fact]
    public void ALeaderGetsNoTicksForADeadFollower()
    {
        Script script = StartQuiet();
        script.Node(1).Kill(LossMode.KeepAll);
        Offset end = script.Send(Topic, script.Batch(1)).BaseOffset + 1;
        script.Run(5_000);
        Assert.False(Replica(script, 2).NeedsTick || Replica(script, 3).NeedsTick);
        script.Node(1).Start();
        script.Converge();
        Assert.Equal(end, Replica(script, 1).Log.Bounds.HighWatermark);
    }

    /// <summary>R56. Otherwise the fastest node would lead most of them, and need minutes to transfer the leaderships back.</summary>
    [HeavyFact]
    public void ManyNewPartitionsWaitForTheirSlowPreferredLeader()
    {
        Script script = Script.Start(3, isChecked: false);
        script.Create("first");
        SimNetwork network = script.Cluster.Network;
        NodeId slow = script.Cluster.InService.First(node => node.Id != node.Broker!.Cluster.Controller).Id;
        network.Withholds = message => message is PartitionMessage { Message: VoteRequest } vote
            && vote.Directory == script.Cluster.Node(slow).Broker!.Hosted.Replicas.First().Context.Identity.Directory;
        script.Cluster.Scheduler.After(SimScheduler.Ms(1_000), network.Release);
        script.Create("wide", partitions: 1_000);
        script.Run(1_000);
        PartitionReplica[] replicas = [.. script.Cluster.Node(slow).Broker!.Hosted.Replicas.Where(r => r.Topic.Name == "wide")];
        script.RunUntil(() => replicas.All(r => r.HasLeader));
        Assert.Equal(1_000, replicas.Count(r => r.View.Leader == r.Voters[0]));
        script.Run(100);
        Assert.All(replicas, replica => Assert.Equal(0, replica.ElectionsHeldUntilMs));
    }

    private static Script Start()
    {
        Script script = Script.Start(3, prepare: cluster => cluster.Settings = cluster.Settings with { RetentionCheckMs = 60_000 });
        script.Create(Topic.Topic);
        script.Request(b => b.TransferLeader(Topic, new NodeId(1), CancellationToken.None));
        script.Send(Topic, script.Batch(2));
        script.Converge();
        return script;
    }

    private static Script StartQuiet()
    {
        Script script = Start();
        AssertBecomesQuiet(script);
        return script;
    }

    private static void AssertBecomesQuiet(Script script)
    {
        script.Run(15_000);
        Assert.Empty(PartitionMessages(script, ms: 4_000));
    }

    /// <summary>Drops the fetch responses to node 3 during an action, without breaking a link.</summary>
    private static void LoseAtNode3(Script script, Action action)
    {
        DirectoryId directory = Replica(script, 3).Context.Identity.Directory;
        SimNetwork network = script.Cluster.Network;
        network.Withholds = message => message is PartitionMessage { Message: FetchResult result }
            && result.RequesterDirectory == directory;
        action();
        script.Run(200);
        Assert.NotEmpty(network.Withheld);
        network.Withheld.ForEach(lost => ((PartitionMessage)lost.Message).Entries?.Dispose());
        network.Withheld.Clear();
        network.Release();
    }

    private static List<RaftMessage> PartitionMessages(Script script, int ms)
    {
        var sent = new List<RaftMessage>();
        script.Cluster.Network.Sending = (_, _, message) =>
        {
            if (message is PartitionMessage partition)
            {
                sent.Add(partition.Message);
            }
        };
        script.Run(ms);
        script.Cluster.Network.Sending = null;
        return sent;
    }

    private static long Polls(Script script) => script.Cluster.InService.Sum(node => node.Broker!.Threads.Loops[0].StepsDone);

    private static PartitionReplica Replica(Script script, int node) =>
        script.Cluster.Checks.Find(new NodeId(node), script.Cluster.Checks.Find(Topic)!.Id)!.Live!;
}
