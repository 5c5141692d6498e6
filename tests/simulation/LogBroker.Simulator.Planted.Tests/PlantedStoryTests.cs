using LogBroker.Simulator.Tests;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Planted.Tests;

/// <summary>Broken rules that random seeds meet too seldom, each with a story on whole brokers that passes while the rule holds.</summary>
public sealed class PlantedStoryTests
{
    /// <summary>S46: a node restarts and knows an outcome from before the wish that gave it its replica.</summary>
    [Fact]
    public void AnOldOutcomeDeletesNothing() => AssertIsFound(46, "VotersAreKept", () =>
    {
        var story = new MoveScript(nodes: 3, spares: 0);
        story.Reassign(1, 2);
        story.UntilMoved();
        story.Script.Run(100);
        byte[] key = StateKey.Of(story.Metadata.Id, StateKind.HighWatermark);
        byte[] oldHint = story.Node(3).Store.Peek(key)!;
        story.Reassign(1, 3);
        story.UntilMoved();
        story.Node(3).Kill(LossMode.KeepAll);
        story.Node(3).Store.Write(new StateBatch().Put(key, oldHint), sync: true);
        story.Node(3).Start();
        story.End("{1,3}");
    });

    private static void AssertIsFound(int script, string invariant, Action story)
    {
        story();
        PlantedBugs.Present = script;
        try
        {
            Assert.Equal(invariant, Assert.Throws<SimViolation>(story).Name);
        }
        finally
        {
            PlantedBugs.Present = 0;
        }
    }
}
