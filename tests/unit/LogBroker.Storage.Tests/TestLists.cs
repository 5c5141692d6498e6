using LogBroker.Protocol;

namespace LogBroker.Storage.Tests;

/// <summary>Voter lists that follow from an epoch, so that a test can tell whether a row has the right ones.</summary>
internal static class TestLists
{
    /// <summary>None before epoch 3. From then on of changing length; every third epoch repeats those in front.</summary>
    public static VoterLists? Of(int epoch) => epoch < 3 ? null : (epoch % 3) switch
    {
        0 => new VoterLists(Nodes(1, 1 + (epoch % 5)), Nodes(4, 3), Change: epoch),
        1 => VoterLists.Of(Nodes(4, 3), change: epoch - 1),
        _ => Of(epoch - 1),
    };

    /// <summary>Every row of a log has the lists of its epoch.</summary>
    public static void Check(PartitionLog log) => Assert.All(log.Epochs.Markers, row => Assert.Equal(Of(row.Epoch.Value), row.Lists));

    private static NodeId[] Nodes(int first, int count) => [.. Enumerable.Range(first, count).Select(n => new NodeId(n))];
}
