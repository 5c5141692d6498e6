namespace LogBroker.Packaging.Tests;

/// <summary>Tests that send Ctrl-C failed when a script had started the run in the background.</summary>
public sealed class InheritedSignalsTests
{
    [Fact]
    public async Task A_child_process_ends_at_an_interrupt() =>
        Assert.Equal(130, (await Command.RunAsync("sh", "-c", "kill -INT $$")).ExitCode);

    [HeavyFact]
    public async Task A_child_process_of_a_background_test_run_ends_at_an_interrupt()
    {
        string tests = Path.ChangeExtension(typeof(InheritedSignalsTests).Assembly.Location, null);
        string output = await Command.OutputAsync(
            "sh", "-c", "\"$@\" & wait $!", "sh", tests, "-noColor", "-method", "*." + nameof(A_child_process_ends_at_an_interrupt));
        Assert.Contains("Total: 1, Errors: 0, Failed: 0", output, StringComparison.Ordinal);
    }
}
