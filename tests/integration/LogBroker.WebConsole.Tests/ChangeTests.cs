using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Topics, new records, groups and settings. Every change needs a confirmation.</summary>
public sealed class ChangeTests(Chromium browser, Shop shop)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_topic_is_created_written_to_changed_and_deleted()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/");
        await tab.SeesAsync("Healthy");
        await tab.Link("Topics").ClickAsync();
        await Expect(tab.TableRow("orders")).ToContainTextAsync("240");
        await tab.CheckLayoutAsync("topics");
        await tab.Button("New topic").ClickAsync();
        await tab.Field("Partitions").FillAsync("2");
        await tab.EnterAsync("Name", "no spaces");
        await Expect(tab.Page.Locator("dialog [role=alert]")).ToContainTextAsync("no spaces");
        await tab.CheckLayoutAsync("new-topic");
        await tab.EnterAsync("Name", "returns");
        await tab.SeesAsync("No records yet");

        await ProduceAsync(tab);

        await tab.Field("Topic").GetByText("Partitions").ClickAsync();
        await Expect(tab.TableRow("Online")).ToHaveCountAsync(2);
        await tab.Field("Topic").GetByText("Settings").ClickAsync();
        await tab.Button("Change retention.ms").ClickAsync();
        await tab.EnterAsync("New value", "2h");
        await tab.Button("Change anyway").ClickAsync();
        await Expect(tab.TableRow("7200000")).ToContainTextAsync("2 h 0 mintopic");
        await tab.CheckLayoutAsync("topic-settings");

        await tab.Button("Delete topic…").ClickAsync();
        await tab.EnterAsync("Type the name of the topic", "orders");
        await tab.SeesAsync("That is not the name");
        await tab.EnterAsync("Type the name of the topic", "returns");
        await tab.SeesAsync("Deleted returns");
        Assert.False(await shop.Client.Topics.ListAsync(false, Cancellation).AnyAsync(topic => topic.Name == "returns", Cancellation));
    }

    [HeavyFact]
    public async Task An_archived_topic_shows_its_local_and_archived_bytes_and_warns_before_the_archive_is_deleted()
    {
        string site = await shop.SiteAsync();
        await shop.Client.Topics.CreateAsync(
            "history",
            t => (t.Partitions, t.Config[ArchiveAdmin.EnableKey], t.Config["segment.bytes"]) = (1, "true", "64KiB"),
            cancellationToken: Cancellation);
        await using Producer producer = shop.Client.CreateProducer();
        await producer.ProduceAsync("history", new ProducerRecord(new byte[40_000]), Cancellation);
        await producer.ProduceAsync("history", new ProducerRecord(new byte[40_000]), Cancellation);
        await TestTools.Wait.UntilAsync(
            async () => (await shop.Client.Topics.GetAsync("history", Cancellation)).Partitions[0].ArchivedBytes > 0);

        await using Tab tab = await browser.OpenAsync(site, "/console/topics");
        await Expect(tab.TableRow("history")).ToContainTextAsync("KiB archived");
        await tab.CheckLayoutAsync("topics-archived");
        await tab.Link("history").ClickAsync();
        await Expect(tab.Page.Locator("p.facts")).ToContainTextAsync("KiB archived");
        await tab.Field("Topic").GetByText("Partitions").ClickAsync();
        await Expect(tab.TableRow("Online")).ToContainTextAsync("KiB local");

        foreach ((string key, string value) in new[] { ("local.retention.bytes", "1B"), ("remote.log.delete.on.disable", "true") })
        {
            await tab.Page.GotoAsync("/console/topics/history/settings");
            await tab.Button("Change " + key).ClickAsync();
            await tab.EnterAsync("New value", value);
            await tab.SeesAsync("Changed " + key);
        }

        await TestTools.Wait.UntilAsync(
            async () => (await shop.Client.Topics.GetAsync("history", Cancellation)).Partitions[0].LocalStartOffset == 1);
        await tab.Button("Change " + ArchiveAdmin.EnableKey).ClickAsync();
        await tab.EnterAsync("New value", "false");
        await tab.SeesAsync("Deletes history: its archive, with 1 record that no node has.");
        await tab.Button("Cancel").ClickAsync();
        await tab.Button("Delete topic…").ClickAsync();
        await tab.SeesAsync("KiB in the archive. It cannot be undone");
        await tab.CheckLayoutAsync("delete-archived");
    }

    [HeavyFact]
    public async Task A_mirror_topic_shows_its_source_and_the_reported_lag()
    {
        string site = await shop.SiteAsync();
        await shop.Client.Topics.CreateAsync("copied", t => t.Config[MirrorsAdmin.SourceKey] = "<b>eu/7", cancellationToken: Cancellation);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics");
        await Expect(tab.TableRow("copied")).ToContainTextAsync("mirror");
        await tab.Link("copied").ClickAsync();
        await tab.SeesAsync("A mirror of <b>eu/7");
        await tab.SeesAsync("Lag: not reported");
        await shop.Client.Mirrors.ReportAsync([new MirrorReport("copied", 1_200, null, "A transaction is open.")], Cancellation);
        await tab.SeesAsync("Lag: 1,200 records, reported");
        await tab.SeesAsync("A transaction is open.");
        await tab.CheckLayoutAsync("mirror-topic");
    }

    /// <summary>Typing 7, meant as days, and pressing Enter used to empty the topic.</summary>
    [HeavyFact]
    public async Task A_setting_that_deletes_records_shows_them_and_needs_a_second_confirmation()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "receipts", 2, Enumerable.Range(0, 60).Select(Shop.Order));
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/receipts/settings");
        (string Key, string Value, string Warning)[] changes =
        [
            ("retention.ms", "7ms", "Deletes receipts: up to 60 of 60 records, written more than 7 milliseconds ago"),
            ("retention.bytes", "7B", "KiB of the oldest records"),
            ("cleanup.policy", "compact", "Deletes receipts: all but the newest record of each key"),
        ];
        foreach ((string key, string value, string warning) in changes)
        {
            await tab.Button("Change " + key).ClickAsync();
            await tab.EnterAsync("New value", value);
            await tab.SeesAsync(warning);
            await tab.CheckLayoutAsync("loss-" + key);
            await tab.Page.Keyboard.PressAsync("Enter");
            await Expect(tab.Page.Locator("dialog")).ToHaveCountAsync(0);
        }

        Assert.DoesNotContain((await shop.Client.Topics.GetAsync("receipts", Cancellation)).Config, c => c.Origin == ConfigOrigin.Topic);

        // The timestamps are older than an hour, but retention counts from the append.
        await tab.Button("Change retention.ms").ClickAsync();
        await tab.EnterAsync("New value", "1h");
        await tab.SeesAsync("records are kept for 1 hour, instead of for 7 days.Nothing is due for deletion now.");
        await tab.Button("Change anyway").ClickAsync();
        await tab.SeesAsync("Changed retention.ms");
        await tab.Button("Change retention.ms").ClickAsync();
        await tab.EnterAsync("New value", "7ms");
        await tab.Button("Change and delete").ClickAsync();
        await Expect(tab.TableRow("7topic")).ToContainTextAsync("retention.ms");
    }

    [HeavyFact]
    public async Task A_group_shows_its_lag_and_is_reset_by_its_plan()
    {
        const string Group = "billing/../<b>";
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "invoices", 2, Enumerable.Range(0, 60).Select(i => Shop.Order(i) with { Partition = i % 2 }));
        await (await shop.Client.Groups.PlanResetAsync(Group, Position.At(10), ["invoices"], Cancellation)).ApplyAsync(false, Cancellation);
        await using Tab tab = await browser.OpenAsync(site, "/console/groups");
        await Expect(tab.TableRow(Group)).ToContainTextAsync("invoices40");
        await tab.CheckLayoutAsync("groups");
        await tab.Link(Group).ClickAsync();
        await tab.SeesAsync("Lag in records40");

        foreach (string response in (string[])["Cancel", "Reset offsets"])
        {
            await tab.Button("Reset offsets…").ClickAsync();
            await tab.EnterAsync("To", "4");
            await Expect(tab.TableRow("reads 6 again")).ToHaveCountAsync(2);
            await tab.CheckLayoutAsync("reset");
            Assert.All(await shop.Client.Groups.GetCommittedAsync(Group, Cancellation), offset => Assert.Equal(10, offset.Offset));
            await tab.Button(response).ClickAsync();
        }

        await tab.SeesAsync("Lag in records52");
        await tab.Button("Delete…").ClickAsync();
        await tab.Button("Delete").ClickAsync();
        await tab.SeesAsync("Deleted " + Group);
        Assert.Empty(await shop.Client.Groups.GetCommittedAsync(Group, Cancellation));
    }

    [HeavyFact]
    public async Task A_group_shows_what_its_rebalance_waits_for()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/group?id=shipping");
        var slow = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = new ConsumerOptions { GroupId = "shipping", Topics = ["orders"], CommitMode = CommitMode.Manual };
        using var over = new CancellationTokenSource();
        async Task ConsumeAsync(ConsumerOptions chosen)
        {
            await using Consumer consumer = shop.Client.CreateConsumer(chosen);
            await consumer.ConsumeAsync(over.Token).CountAsync(over.Token);
        }

        List<Task> members = [ConsumeAsync(options with { GroupInstanceId = "packer-1", OnRevoking = (_, _, _) => new(slow.Task) })];
        try
        {
            await Expect(tab.TableRow("orders: 0, 1, 2, 3")).ToContainTextAsync("Stable");
            members.Add(ConsumeAsync(options with { GroupInstanceId = "packer-2" }));
            await tab.SeesAsync("The rebalance has waited for");
            await Expect(tab.TableRow("revoking orders")).ToContainTextAsync("packer-1");
            await tab.CheckLayoutAsync("group");
            await tab.AuditAsync();
        }
        finally
        {
            slow.SetResult();
            await over.CancelAsync();
            await Task.WhenAny(Task.WhenAll(members));
        }
    }

    [HeavyFact]
    public async Task Settings_show_their_origin_and_filters_are_part_of_the_address()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/settings");
        await Expect(tab.TableRow("Console:Enabled")).ToContainTextAsync("truedefault");
        await tab.Field("Hide defaults").CheckAsync();
        await Expect(tab.TableRow("Storage:DiskLowWatermark")).ToContainTextAsync("1%environment");
        await tab.CheckLayoutAsync("settings");
        await tab.Field("Filter settings").FillAsync("cleaner");
        await tab.Page.ReloadAsync();
        await Expect(tab.TableRow("")).ToContainTextAsync(["50msflag"]);
        await Expect(tab.TableRow("")).ToHaveCountAsync(1);

        await tab.Page.GotoAsync("/console/topics/missing");
        await Expect(tab.Page.Locator("[role=alert]")).ToContainTextAsync("missing");
        await tab.Page.GotoAsync("/console/nothing");
        await tab.SeesAsync("Nothing is at this address");
    }

    private async Task ProduceAsync(Tab tab)
    {
        await tab.Link("Produce").ClickAsync();
        await tab.Field("Key").FillAsync("customer-7");
        await tab.Field("Value").FillAsync("""{"order":"A-4711","reason":"zu groß" """);
        await tab.Field("Format of the value").SelectOptionAsync("json");
        await tab.Button("Produce…").ClickAsync();
        await tab.SeesAsync("The value is not JSON");
        await tab.Field("Value").FillAsync("""{"order":"A-4711","reason":"zu groß"}""");
        await tab.Button("Add a header").ClickAsync();
        await tab.Field("Header name").FillAsync("trace");
        await tab.Field("Header value").FillAsync("00 ff");
        await tab.Field("Format of the header value").SelectOptionAsync("hex");
        await tab.Button("Produce…").ClickAsync();
        await tab.Page.Keyboard.PressAsync("Escape");
        await tab.Button("Produce…").ClickAsync();
        await tab.Button("Write").ClickAsync();
        await tab.SeesAsync("offset 0, fsynced on a majority");
        await tab.CheckLayoutAsync("produce");
        await tab.AuditAsync();

        await tab.Page.Locator(".notice a").ClickAsync();
        await tab.Link("Produce a copy").ClickAsync();
        await Expect(tab.Field("Header value")).ToHaveValueAsync("00 ff");
        await tab.Button("Produce…").ClickAsync();
        await tab.Button("Write").ClickAsync();
        await tab.SeesAsync("offset 1, fsynced");
        var written = await shop.Client.ReadAsync("returns", Position.Start, Position.End).Select(r => r.Copy()).ToListAsync();
        Assert.Equal(2, written.Count);
        Assert.All(written, record =>
        {
            Assert.Equal("customer-7"u8, record.Key!.Value.Span);
            Assert.Equal("""{"order":"A-4711","reason":"zu groß"}""", Encoding.UTF8.GetString(record.Value!.Value.Span));
            RecordHeader header = Assert.Single(record.Headers);
            Assert.Equal(("trace", "00FF"), (header.Key, Convert.ToHexString(header.Value!.Value.Span)));
        });
    }
}
