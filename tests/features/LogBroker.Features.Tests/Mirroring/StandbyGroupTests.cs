using LogBroker.Mirror;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>A group moves topic by topic, and a planned switch never lets it repeat records in silence.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class StandbyGroupTests : StandbyScenario
{
    /// <summary>redpanda-data/docs 1467: two services share a group id.</summary>
    [Fact]
    public async Task A_group_that_has_moved_for_one_topic_still_gets_the_offsets_of_the_other()
    {
        await FillAsync();
        await ResetAsync(West, "orders", 4);
        await ResetAsync(East, "orders", 2);
        await ResetAsync(East, "mails", 3);
        await PromoteAsync();
        Assert.Equal(["mails 3", "orders 4"], await OffsetsAsync());
    }

    [Theory]
    [InlineData("reset")]
    [InlineData("groups")]
    [InlineData("force")]
    public async Task A_planned_switch_fails_while_the_source_is_ahead_of_a_group_that_has_moved(string wayOut)
    {
        await FillAsync();
        await ResetAsync(West, "mails", 2);
        await ResetAsync(East, "mails", 3);
        MirrorException refusal = await Assert.ThrowsAsync<MirrorException>(() => PromoteAsync());
        Assert.Equal(ExitCode.Conflict, refusal.Exit);
        Assert.Matches("shop.*offset 3 of mails/0 in the source, but at 2 in the target.*group reset.*--groups", refusal.MessageWithHint);
        Assert.NotNull((await West.Client.Topics.GetAsync("orders")).Mirror);

        if (wayOut == "reset")
        {
            await ResetAsync(West, "mails", 3);
        }
        else if (wayOut == "groups")
        {
            Options = Options with { IncludesGroup = group => group != "shop" };
        }

        await SwitchAsync(isForced: wayOut == "force");
        Assert.Null((await West.Client.Topics.GetAsync("mails")).Mirror);
        Assert.Contains(wayOut == "reset" ? "mails 3" : "mails 2", await OffsetsAsync());
    }

    [Fact]
    public async Task A_planned_switch_fails_while_a_group_that_has_moved_lacks_an_offset_in_the_target()
    {
        await East.RunAsync("topic create mails -p 2");
        await ResetAsync(East, "mails", 0);
        await CopyAsync();
        await ResetAsync(West, "mails", 0);
        await East.RunAsync("group reset shop mails --to 1=0 --apply");
        await CopyAsync();
        MirrorException refusal = await Assert.ThrowsAsync<MirrorException>(() => PromoteAsync());
        Assert.Contains("offset 0 of mails/1 in the source, but has none in the target", refusal.Message);
    }

    private static Task ResetAsync(Site site, string topic, long offset) =>
        site.RunAsync($"group reset shop {topic} --to 0={offset} --apply");

    private async Task FillAsync()
    {
        foreach (string topic in (string[])["orders", "mails"])
        {
            await East.RunAsync($"topic create {topic} -p 1");
            await East.ProduceAsync(topic, "a b c d");
            await ResetAsync(East, topic, 1);
        }

        await CopyAsync();
    }

    private async Task<IEnumerable<string>> OffsetsAsync() =>
        (await West.Client.Groups.GetCommittedAsync("shop")).Select(o => $"{o.Topic} {o.Offset}").Order(StringComparer.Ordinal);
}
