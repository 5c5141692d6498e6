using LogBroker.Protocol;

namespace LogBroker.Storage.Tests;

/// <summary>Derives voter sets from an epoch, so that a test can check those of any epoch marker.</summary>
internal static class TestLists
{
    /// <summary>None before epoch 3. Later sets vary in size, and every third epoch repeats the previous ones.</summary>
    public static VoterLists? Of(int epoch) => epoch < 3 ? null : (epoch % 3) switch
    {
        0 => new VoterLists(Nodes(1, 1 + (epoch % 5)), Nodes(4, 3), Change: epoch),
        1 => VoterLists.Of(Nodes(4, 3), change: epoch - 1),
        _ => Of(epoch - 1),
    };

    /// <summary>Asserts that every epoch marker of a log has the voter sets of its epoch.</summary>
    public static void Check(PartitionLog log) =>
        Assert.All(log.Epochs.Markers, marker => Assert.Equal(Of(marker.Epoch.Value), marker.Lists));

    private static NodeId[] Nodes(int first, int count) => [.. Enumerable.Range(first, count).Select(n => new NodeId(n))];
}
