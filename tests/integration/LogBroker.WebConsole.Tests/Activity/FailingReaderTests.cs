using LogBroker.Client;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Groups and queues that lose or fail their records do not look well.</summary>
public sealed class FailingReaderTests(Chromium browser, Shop shop)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_queue_whose_jobs_all_fail_says_so_and_counts_its_pending_letters()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "pagers", 1, []);
        await shop.Client.Queues.CreateAsync(
            "paging", ["pagers"], new Dictionary<string, string> { [QueueSetting.Attempts] = "1" }, cancellationToken: Cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        Task worker = shop.Client.HandleQueueAsync<string, string>(
            "paging", (_, _) => throw new InvalidOperationException("no line"), cancellationToken: stop.Token);
        await using Tab tab = await browser.OpenAsync(site, "/console/queue?name=paging");
        await tab.SeesAsync("Dead in total0Pending dead letters0");
        await Expect(tab.Page.Locator(".legend .dead dd")).ToHaveTextAsync("0");
        await Shop.WriteAsync(shop.Client, "pagers", 1, Enumerable.Range(0, 1_001).Select(n => Shop.Record($"{n}", "page")));
        await tab.SeesAsync("The queue is failing: 100 % of the jobs");
        await tab.CheckLayoutAsync("queue-failing");
        await tab.SeesAsync("Dead in total1,001Pending dead letters1,000+");
        await tab.Page.GotoAsync("/console/queues");
        await Shop.WriteAsync(shop.Client, "pagers", 1, [Shop.Order(0)]);
        await Expect(tab.TableRow("paging").Locator(".badge.bad")).ToHaveTextAsync(["Failing", "Jobs fail"]);
        await Expect(tab.TableRow("paging")).ToContainTextAsync("1,002");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);

        await tab.Page.GotoAsync("/console/topics/pagers.dead/record?partition=0&offset=0");
        await Expect(tab.Page.Locator(".dead-letter .badge")).ToHaveTextAsync("Pending");
        await shop.Client.Queues.RedriveAsync("paging", new() { Filter = dead => dead.Record.Offset < 10 }, Cancellation);
        await tab.Page.ReloadAsync();
        await Expect(tab.Page.Locator(".dead-letter .badge")).ToHaveTextAsync("Already redriven");
        await Expect(tab.Button("Redrive in its queue…")).ToBeHiddenAsync();
        await tab.Link("paging").ClickAsync();
        await tab.SeesAsync("Dead in total1,002Pending dead letters992");
        await shop.Client.Queues.DeleteAsync("paging", cancellationToken: Cancellation);
    }

    [HeavyFact]
    public async Task A_reset_is_no_commit_and_deleted_unread_records_are_named()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "meters", 1, Enumerable.Range(0, 500).Select(Shop.Order));
        await ResetAsync(Position.Start);
        await using Tab tab = await browser.OpenAsync(site, "/console/groups?filter=metering");
        await Expect(tab.TableRow("metering").Locator("td").Last).ToHaveTextAsync("0/s");
        await ResetAsync(Position.At(400));
        await Expect(tab.TableRow("metering").Locator(".gauge")).ToHaveTextAsync("100");
        string row = (await tab.TableRow("metering").TextContentAsync())!;
        Assert.Contains("100Stalled", row);
        Assert.Equal("0/s", await tab.TableRow("metering").Locator("td").Last.TextContentAsync());

        await shop.Client.Topics.DeleteRecordsAsync("meters", new Dictionary<int, long> { [0] = 430 }, cancellationToken: Cancellation);
        await tab.Link("metering").ClickAsync();
        await tab.SeesAsync("30 unread records deleted from the log");
        await shop.Client.Groups.DeleteAsync("metering", cancellationToken: Cancellation);

        async Task ResetAsync(Position to) =>
            await (await shop.Client.Groups.PlanResetAsync("metering", to, ["meters"], Cancellation)).ApplyAsync(false, Cancellation);
    }

    [HeavyFact]
    public async Task The_dead_letters_of_a_group_appear_without_a_reload_and_a_replayed_one_says_so()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "stamps", 1, []);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        OffsetPlan start = await shop.Client.Groups.PlanResetAsync("stamping", Position.Start, ["stamps"], Cancellation);
        await start.ApplyAsync(false, Cancellation);
        Task handler = shop.Client.HandleAsync<string, string>(
            new ConsumerOptions { GroupId = "stamping", Topics = ["stamps"] },
            (_, _) => throw new InvalidOperationException("no ink"),
            new HandlerOptions { Attempts = 1 },
            cancellationToken: stop.Token);
        await using Tab tab = await browser.OpenAsync(site, "/console/group?id=stamping");
        await tab.SeesAsync("Members1");
        await Shop.WriteAsync(shop.Client, "stamps", 1, [Shop.Order(1)]);
        await tab.Link("stamps/0 at 0").ClickAsync();
        await Expect(tab.Page.Locator(".dead-letter .badge")).ToHaveTextAsync("Pending");
        await stop.CancelAsync();
        await handler.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        await shop.Client.ReplayDeadLettersAsync<string, string>(
            "stamps", "stamping", (_, _) => Task.CompletedTask, cancellationToken: Cancellation);
        await tab.Page.ReloadAsync();
        await Expect(tab.Page.Locator(".dead-letter .badge")).ToHaveTextAsync("Already replayed");
    }
}
