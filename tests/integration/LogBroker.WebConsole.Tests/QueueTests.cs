using System.Text.RegularExpressions;
using LogBroker.Client;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>The list of queues, and the page of one.</summary>
public sealed class QueueTests(Chromium browser, Shop shop)
{
    private const string Reason = "<img src=x onerror=alert(1)> was refunded";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_stalled_queue_shows_the_reason_and_its_dead_letters_are_redriven()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "parcels", 2, Enumerable.Range(0, 100).Select(n => Shop.Order(n) with { Partition = n % 2 }));
        await CreateAsync("shipping", "parcels", QueueSetting.Attempts, "1");
        await using Tab tab = await browser.OpenAsync(site, "/");
        await tab.Link("Queues").ClickAsync();
        await Expect(tab.TableRow("shipping")).ToContainTextAsync("No workerparcels0100");
        await tab.CheckLayoutAsync("queues");
        await tab.Link("shipping").ClickAsync();
        await tab.SeesAsync("No worker: parcels/0 and 1 other partition");
        await Expect(tab.Page.Locator(".legend .ready dd")).ToHaveTextAsync("100");
        await Expect(tab.Page.Locator(".plot canvas")).ToHaveCountAsync(2);

        var repaired = new TaskCompletionSource();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        Task worker = shop.Client.HandleQueueAsync<string, string>(
            "shipping",
            (order, _) => order.Value.Contains("refunded", StringComparison.Ordinal) && !repaired.Task.IsCompleted
                ? throw new InvalidOperationException(Reason)
                : Task.CompletedTask,
            cancellationToken: stop.Token);
        await Expect(tab.Page.Locator(".plot").Last).ToHaveAttributeAsync("aria-label", new Regex("Accepted at most [1-9]"));
        await tab.SeesAsync("Accepted in total97Dead in total3Pending dead letters3");
        await Expect(tab.TableRow("gRPC")).ToHaveCountAsync(1);
        await Expect(tab.TableRow(Reason)).ToHaveCountAsync(3);
        await tab.CheckLayoutAsync("queue");
        await tab.AuditAsync();

        repaired.SetResult();
        await tab.Button("Redrive parcels/1 at 23").ClickAsync();
        await tab.Button("Redrive").ClickAsync();
        await tab.SeesAsync("Redrove 1 record");
        await Expect(tab.TableRow(Reason)).ToHaveCountAsync(2);
        await tab.CheckLayoutAsync("dead-letters");

        await shop.Client.Topics.DeleteRecordsAsync("parcels", new Dictionary<int, long> { [1] = 10 }, cancellationToken: Cancellation);
        await tab.Button("Redrive all…").ClickAsync();
        await tab.Button("Redrive").ClickAsync();
        await tab.SeesAsync("Redrove 1 record. Not redriven: 1 no longer in the log");
        await tab.Page.GetByLabel("write a copy").CheckAsync();
        await tab.Button("Redrive").ClickAsync();
        await tab.SeesAsync("None to redrive in parcels.dead");
        await tab.SeesAsync("Accepted in total100");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);
    }

    [HeavyFact]
    public async Task A_queue_with_any_name_is_found_and_its_deletion_is_noticed()
    {
        const string Name = "../<b>a & b</b>?#";
        string site = await shop.SiteAsync();
        await CreateAsync(Name, "orders", QueueSetting.DeadLetterTopic, "");
        await using Tab tab = await browser.OpenAsync(site, "/console/queues?filter=nothing");
        await tab.SeesAsync("No queue matches the filter");
        await tab.Field("Filter queues").FillAsync("A & B");
        await tab.AuditAsync();
        await tab.Link(Name).ClickAsync();
        await tab.SeesAsync("The queue has no dead-letter topic");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync(Name);

        await shop.Client.Queues.DeleteAsync(Name, cancellationToken: Cancellation);
        await Expect(tab.Page.Locator("[role=alert]").First).ToContainTextAsync(Name);
        await Expect(tab.Page.Locator(".legend .ready dd")).ToHaveTextAsync("–");
    }

    [HeavyFact]
    public async Task A_queue_shows_its_filter_and_takes_another_one()
    {
        const string Filter = "value contains '<b>refunded</b>'";
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "credits", 1, [new ProducerRecord("credit"u8.ToArray())]);
        await CreateAsync("refunding", "credits", QueueSetting.Filter, "header.type = refund");
        await using Tab tab = await browser.OpenAsync(site, "/console/queues");
        await tab.Link("refunding").ClickAsync();
        await tab.SeesAsync("Delivers only records that match header.type = refund");
        await tab.SeesAsync("Filtered out0");
        await tab.SeesAsync("Not examined yet1");

        await tab.Button("Change filter…").ClickAsync();
        var field = tab.Page.Locator("dialog input[name=filter]");
        await Expect(field).ToHaveValueAsync("header.type = refund");
        await field.FillAsync("(refund");
        await tab.Button("Change").ClickAsync();
        await tab.SeesAsync("is wrong at character 1");
        await field.FillAsync(Filter);
        await tab.AuditAsync();
        await tab.Button("Change").ClickAsync();
        await tab.SeesAsync($"Delivers only records that match {Filter}");
        Assert.Equal(Filter, (await shop.Client.Queues.GetAsync("refunding", Cancellation)).Filter);

        await tab.Button("Change filter…").ClickAsync();
        await field.FillAsync("");
        await tab.Button("Change").ClickAsync();
        await Expect(tab.Page.GetByText("Delivers only records")).ToHaveCountAsync(0);
        Assert.Null((await shop.Client.Queues.GetAsync("refunding", Cancellation)).Filter);
        await shop.Client.Queues.DeleteAsync("refunding", cancellationToken: Cancellation);
    }

    [HeavyFact]
    public async Task A_queue_shows_what_was_cancelled_what_an_earlier_queue_has_left_and_what_a_purge_leaves()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "notes", 1, [new ProducerRecord("late"u8.ToArray()) { ExpiresAt = DateTimeOffset.UnixEpoch }]);
        await CreateAsync("noting", "notes", QueueSetting.Attempts, "1");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        Task worker = shop.Client.HandleQueueAsync<string?, string>("noting", (_, _) => Task.CompletedTask, cancellationToken: stop.Token);
        await Wait.UntilAsync(async () => await shop.Client.Queues.ReadDeadLettersAsync("noting", Cancellation).AnyAsync(Cancellation));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);
        await shop.Client.Queues.DeleteAsync("noting", cancellationToken: Cancellation);
        await CreateAsync("noting", "notes", QueueSetting.Attempts, "1");
        await shop.Client.Queues.CancelOffsetsAsync("noting", [new JobOffset("notes", 0, 0)], Cancellation);
        await using TransactionalProducer producer = shop.Client.CreateTransactionalProducer("noting");
        await using Transaction open = await producer.BeginAsync(Cancellation);
        await open.EnqueueAsync("notes", new ProducerRecord("open"u8.ToArray()), Cancellation);
        await open.FlushAsync(Cancellation);

        await using Tab tab = await browser.OpenAsync(site, "/console/queue?name=noting");
        await tab.SeesAsync("Cancelled1");
        await tab.SeesAsync("Skipped 1 dead letter of a deleted queue that had the same name");
        await tab.Button("Purge…").ClickAsync();
        await tab.SeesAsync("An open transaction keeps up to 1 record of notes/0 in the queue");
        await tab.Button("Purge").ClickAsync();
        await tab.SeesAsync("Purged noting in part");
        await shop.Client.Queues.DeleteAsync("noting", cancellationToken: Cancellation);
    }

    private Task<QueueDefinition> CreateAsync(string queue, string topic, string key, string value) =>
        shop.Client.Queues.CreateAsync(queue, [topic], new Dictionary<string, string> { [key] = value }, cancellationToken: Cancellation);
}
