namespace LogBroker.EndToEnd.Tests;

/// <summary>The memory budgets under the heap limit that .NET derives from a container's limit.</summary>
public sealed class MemoryBudgetTests
{
    [Theory]
    [InlineData(128, "32MiB")]
    [InlineData(512, "64MiB")]
    [InlineData(8192, "256MiB")]
    public async Task A_default_follows_the_heap_limit_and_a_configured_value_stays(long containerMiB, string inFlight)
    {
        ProgramResult listed = await ServerProcess.RunAsync(
            ["config", "list", "--storage:cleanermemory", "100MiB"],
            new() { ["DOTNET_GCHeapHardLimit"] = $"0x{(containerMiB << 20) * 3 / 4:x}" });
        Assert.Matches($@"Limits:MaxBytesInFlightTotal\W+{inFlight}", listed.Output);
        Assert.Matches(@"Storage:CleanerMemory\W+100MiB", listed.Output);
    }
}
