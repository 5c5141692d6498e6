using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Which exits of a node are put down to a lack of file descriptors.</summary>
public sealed class StarvationTests
{
    private const string ThreadStart = "\n   at System.Threading.Thread.StartCore()";
    private const string Allocation = "\n   at System.GC.AllocateNewArray()";

    [Theory]
    [InlineData(134, "Out of memory.", true)]
    [InlineData(1, "System.OutOfMemoryException" + ThreadStart, true)]
    [InlineData(1, "System.OutOfMemoryException" + Allocation, false)]
    [InlineData(1, "System.Threading.ThreadStateException" + ThreadStart, false)]
    [InlineData(134, "Unhandled exception. System.InvalidOperationException", false)]
    [InlineData(0, "Out of memory.", false)]
    public void Only_a_thread_that_could_not_start_is_an_expected_end(int exitCode, string lines, bool isExpected) =>
        Assert.Equal(isExpected, Starvation.CouldNotStartThread(exitCode, lines));
}
