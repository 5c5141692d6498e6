namespace LogBroker.Features.Tests.Mirroring;

/// <summary>The mirror warns about settings that a switch cannot carry over.</summary>
public sealed class StandbyWarningTests : StandbyScenario
{
    [Fact]
    public async Task Schema_enforcement_without_schemas_and_a_filter_over_unfinished_jobs_cause_warnings()
    {
        Options = Options with { CopiesSchemas = false };
        await East.RunAsync("topic create orders -p 1 -c confluent.value.schema.validation=true");
        await East.RunAsync("queue create pay -p 1 --filter key=a");
        await East.ProduceAsync("pay -K :", "a:refund");
        await CopyAsync();
        await West.RunAsync("queue create pay --from end --order none"); // with another order, it is reset to the source's starts
        Messages.Clear();
        await PromoteAsync();
        Assert.Contains(Messages, text => text.Contains("--set confluent.value.schema.validation=false", StringComparison.Ordinal));
        Assert.Contains(Messages, text => text.Contains("now applies to all unfinished records", StringComparison.Ordinal));
    }
}
