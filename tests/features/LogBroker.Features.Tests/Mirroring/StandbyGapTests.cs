using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

public sealed class StandbyGapTests : StandbyScenario
{
    [HeavyFact]
    public async Task The_gap_of_a_forced_promotion_is_not_counted_also_after_a_restart()
    {
        await East.RunAsync("topic create t -p 1");
        await East.ProduceAsync("t", "a b c");
        await East.RunAsync("consume t -g billing --from start -n 1");
        await CopyAsync();
        await SwitchAsync(isForced: true);
        await West.ProduceAsync("t", "d");
        await West.Server.Nodes[0].StopAsync();
        await West.Server.Nodes[0].StartAsync();

        await GapChecks.FourRecordsAsync(West);
    }

    [HeavyTheory]
    [InlineData(1, 0, 5)]
    [InlineData(0, -1, 5)]
    [InlineData(0, 5, 5)]
    public async Task A_bad_gap_promotes_nothing(int partition, long from, long until)
    {
        await East.RunAsync("topic create t -p 1");
        await CopyAsync();
        var gaps = new Dictionary<int, OffsetGap> { [partition] = new(from, until) };

        var refusal = await Assert.ThrowsAsync<LogBrokerException>(() => West.Client.Mirrors.PromoteAsync("t", gaps));
        Assert.Equal(ErrorCode.InvalidArgument, refusal.Reason);
        Assert.NotNull((await West.Client.Topics.GetAsync("t")).Mirror);
    }
}
