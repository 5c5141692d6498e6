using LogBroker.Protocol;
using LogBroker.Simulator.Tests;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Injected.Tests;

/// <summary>Injected bugs that random seeds reach too rarely. Each has a scenario on whole brokers that passes without the bug.</summary>
public sealed class InjectedScenarioTests
{
    /// <summary>S22: a node restarts with a stored high watermark after the end of its log.</summary>
    [Fact]
    public void AStoredHighWatermarkCountsOnlyUpToTheEndOfTheLog() => AssertIsFound(22, "NothingEscapes", () =>
    {
        var topic = new TopicPartition("t", 0);
        var script = Script.Start(3);
        script.Create(topic.Topic);
        script.Send(topic, script.Batch(5));
        script.Converge();
        script.Node(3).Kill(LossMode.LoseUnsynced);
        var batch = new StateBatch();
        HardStateStore.PutHighWatermark(batch, script.Cluster.Checks.Find(topic)!.Id, new Offset(6));
        script.Node(3).Store.Write(batch, sync: true);
        script.Node(3).Start();
        script.Converge();
    });

    /// <summary>S46: a node restarts with a current assignment that is older than the target assignment that gave it its replica.</summary>
    [Fact]
    public void AnOutdatedAssignmentDeletesNoReplica() => AssertIsFound(46, "VotersAreKept", () =>
    {
        var scenario = new MoveScript(nodes: 3, spares: 0);
        scenario.Reassign(1, 2);
        scenario.UntilMoved();
        scenario.Script.Run(100);
        byte[] key = StateKey.Of(scenario.Metadata.Id, StateKind.HighWatermark);
        byte[] oldHint = scenario.Node(3).Store.Peek(key)!;
        scenario.Reassign(1, 3);
        scenario.UntilMoved();
        scenario.Node(3).Kill(LossMode.KeepAll);
        scenario.Node(3).Store.Write(new StateBatch().Put(key, oldHint), sync: true);
        scenario.Node(3).Start();
        scenario.End("{1,3}");
    });

    /// <summary>
    /// Runs this event of the default mix on a cluster without other faults. Each seed draws its replicas, their damage and a trim.
    /// </summary>
    [Theory]
    [InlineData(903, "AbortedStaysHidden")]
    [InlineData(904, "DeletedStaysDeleted")]
    public void ARecoveredPartitionKeepsItsAbortsAndTrims(int bug, string invariant) => AssertIsFound(bug, invariant, () =>
    {
        for (ulong seed = 1; seed <= 40; seed++)
        {
            var script = Script.Start(3, seed, isChecked: false);
            foreach (SimNode node in script.Cluster.Nodes)
            {
                node.Ended = () => script.Cluster.Scheduler.After(1, node.Start);
            }

            script.Clients.RunToEnd(new DamagedPartition(script.Clients, hasTransaction: true).Run());
        }
    });

    private static void AssertIsFound(int script, string invariant, Action scenario)
    {
        scenario();
        InjectedBugs.Present = script;
        try
        {
            Assert.Equal(invariant, Assert.Throws<SimViolation>(scenario).Name);
        }
        finally
        {
            InjectedBugs.Present = 0;
        }
    }
}
