using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Fault 2 for a whole broker. The scenario runs once to count its disk operations, then with a crash at each of them, in every loss mode.
/// The recovered state must contain all acknowledged changes.
/// </summary>
[Trait(TestTraits.Category, TestTraits.CrashPoints)]
[Guarantee("Acknowledged means durable")]
public sealed class CrashEverywhereTests
{
    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public Task NothingAcknowledgedIsLost(LossMode mode) =>
        CrashScenario.CrashEverywhere(() => new BrokerScenario(), mode, operationsMin: 100, operationsMax: 2_000);

    [Fact]
    public async Task TwoRunsOfTheScenarioHaveTheSameDiskOperations()
    {
        var first = new BrokerScenario();
        await first.Run(crashAt: null);
        var second = new BrokerScenario();
        await second.Run(crashAt: null);
        Assert.Equal(first.Operations, second.Operations);
        Assert.Equal(first.Acknowledged, second.Acknowledged);
    }
}
