using LogBroker.Protocol;

namespace LogBroker.Storage.Tests;

/// <summary>Derives voter sets from an epoch, so that a test can check those of any epoch marker.</summary>
internal static class TestVoterSets
{
    /// <summary>None before epoch 3. Later sets vary in size, and every third epoch repeats the previous ones.</summary>
    public static VoterSets? Of(int epoch) => epoch < 3 ? null : (epoch % 3) switch
    {
        0 => new VoterSets(Nodes(1, 1 + (epoch % 5)), Nodes(4, 3), ReassignmentId: epoch),
        1 => VoterSets.Of(Nodes(4, 3), reassignmentId: epoch - 1),
        _ => Of(epoch - 1),
    };

    /// <summary>Asserts that every epoch marker of a log has the voter sets of its epoch.</summary>
    public static void Check(PartitionLog log) =>
        Assert.All(log.Epochs.Markers, marker => Assert.Equal(Of(marker.Epoch.Value), marker.VoterSets));

    private static NodeId[] Nodes(int first, int count) => [.. Enumerable.Range(first, count).Select(n => new NodeId(n))];
}
