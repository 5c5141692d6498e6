using LogBroker.Client;
using LogBroker.Mirror;
using LogBroker.Mirror.Source;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>A mirror that outlives a promotion brings back nothing that the target has deleted.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class ForgottenMirrorTests : MirrorScenario
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_promotion_marks_its_topics_and_ends_the_mirror_and_a_conversion_removes_the_mark(bool isForced)
    {
        Source.Create();
        await CopyAsync();
        await using (RunningMirror forgotten = Start())
        {
            await forgotten.UntilAsync(status => status.Partitions.Count == 1);
            await (isForced ? ForceAsync() : PromoteAsync());
            await forgotten.UntilPromotedAsync(Deadline);
        }

        Assert.Equal("fake", await MarkAsync("orders"));
        await Target.Topics.UpdateAsync("orders", new Dictionary<string, string> { [MirrorsAdmin.SourceKey] = "other/1" });
        Assert.Null(await MarkAsync("orders"));
    }

    [Fact]
    public async Task A_mirror_that_selects_a_promoted_topic_creates_no_topic_and_adds_no_ACL_or_quota()
    {
        await PromoteOrdersAsync();
        Source.Create("deleted");
        Source.Acls.Add(new(SourceResourceType.Topic, "orders", false, "User:analyst", "*", SourceOperation.Read, IsDeny: false));
        Source.Quotas.Add(new(
            new Dictionary<string, string?> { ["user"] = "a" }, new Dictionary<string, double> { ["producer_byte_rate"] = 1e9 }));
        Source.Topics["mails"].Logs[0].Fill(3);
        Options = Options with { CopiesAccess = true };

        IReadOnlyList<MirrorNote> errors = (await CopyAsync()).Errors;
        Assert.Equal(["topic deleted", "topic orders", "ACLs and quotas"], errors.Select(e => e.Subject));
        Assert.All(errors, e => Assert.Contains("--exclude-topics", e.Text));
        Assert.Equal(["mails", "orders"], await TopicsAsync());
        Assert.Equal(3, (await Target.Topics.GetAsync("mails")).Partitions[0].HighWatermark);
        Assert.Empty(await Target.Access.ListRulesAsync());
        Assert.Empty(await Target.Access.ListQuotasAsync());

        // The next part of a move by parts.
        Options = Options with { IncludesTopic = topic => topic != "orders" };
        Assert.Empty((await CopyAsync()).Errors);
        Assert.Equal(["deleted", "mails", "orders"], await TopicsAsync());
        Assert.Single(await Target.Access.ListRulesAsync());
    }

    [Fact]
    public async Task A_running_mirror_does_not_bring_back_its_only_promoted_topic()
    {
        await PromoteOrdersAsync();
        await using RunningMirror forgotten = Start();
        await UntilMessageAsync("topic orders: it is not a mirror topic");
        await Target.Topics.DeleteAsync("orders");
        await UntilMessageAsync("topic orders: it is not created");
        Assert.Equal(["mails"], await TopicsAsync());
    }

    [Fact]
    public async Task A_conversion_creates_topics_and_a_mark_is_neither_copied_nor_heeded_by_another_source()
    {
        await PromoteOrdersAsync();
        Source.Create("chained", 1, MirrorsAdmin.PromotedFromKey + "=earlier");
        Options = Options with { ConvertsExisting = true };
        Assert.Empty((await CopyAsync()).Errors);
        Assert.Null(await MarkAsync("orders"));
        Assert.Null(await MarkAsync("chained"));

        await Target.Topics.CreateAsync("foreign", topic => topic.Config[MirrorsAdmin.PromotedFromKey] = "other");
        Source.Create("new");
        Options = Options with { ConvertsExisting = false };
        Assert.Empty((await CopyAsync()).Errors);
        Assert.Contains("new", await TopicsAsync());
    }

    private async Task PromoteOrdersAsync()
    {
        Source.Create();
        Source.Create("mails");
        await CopyAsync();
        await Target.Mirrors.PromoteAsync("orders");
    }

    private async Task<string[]> TopicsAsync() =>
        await Target.Topics.ListAsync().Select(topic => topic.Name).Order(StringComparer.Ordinal).ToArrayAsync();

    private async Task<string?> MarkAsync(string topic) =>
        (await Target.Topics.GetAsync(topic)).Config.FirstOrDefault(c => c.Key == MirrorsAdmin.PromotedFromKey)?.Value;
}
