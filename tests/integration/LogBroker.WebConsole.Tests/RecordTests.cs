using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;
using Position = LogBroker.Client.Position;

namespace LogBroker.WebConsole.Tests;

/// <summary>Finding and reading records.</summary>
public sealed class RecordTests(Chromium browser, Shop shop)
{
    private const string Text = "Search keys, values and headers";

    [HeavyFact]
    public async Task Pages_have_every_record_once_in_the_order_of_time_from_the_end_or_from_a_time()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/topics/orders");
        for (int shown = 50; shown < Shop.Orders; shown += 50)
        {
            await Expect(tab.Rows).ToHaveCountAsync(shown);
            await tab.Button("Show older").ClickAsync();
        }

        await Expect(tab.Rows).ToHaveCountAsync(Shop.Orders);
        await Expect(tab.Button("Show older")).ToHaveCountAsync(0);
        Assert.Equal(Enumerable.Range(4700, Shop.Orders).Reverse(), await OrdersAsync(tab));

        await tab.EnterAsync("From", Shop.TimeOf(230).ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture));
        await Expect(tab.Rows).ToHaveCountAsync(10);
        await tab.Page.ReloadAsync();
        await Expect(tab.Rows).ToHaveCountAsync(10);
        Assert.Equal(Enumerable.Range(4930, 10), await OrdersAsync(tab));

        await tab.EnterAsync("From", "last week");
        await tab.SeesAsync("is not a position; expected start, end");
        await tab.Page.GoBackAsync();
        await Expect(tab.Rows).ToHaveCountAsync(10);

        // Some partitions end before this offset.
        int remaining = await shop.Client.ReadAsync("orders", Position.Start, Position.End).CountAsync(record => record.Offset >= 58);
        await tab.EnterAsync("From", "58");
        await Expect(tab.Rows).ToHaveCountAsync(remaining);
        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Link("Export").ClickAsync());
        Assert.Equal(remaining, File.ReadLines(await download.PathAsync()).Count());
    }

    [HeavyFact]
    public async Task A_record_is_found_and_opened_by_keyboard_and_matches_are_exported()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/topics/orders");
        await Expect(tab.Rows).ToHaveCountAsync(50);
        await tab.CheckLayoutAsync("records");
        await tab.Page.Keyboard.PressAsync("/");
        await tab.Page.Keyboard.TypeAsync("Refund*\n");
        await tab.SeesAsync("Searched 240 records");
        await Expect(tab.Page.Locator("mark")).ToHaveCountAsync(6);
        await Wait.UntilAsync(async () =>
        {
            await tab.Page.Keyboard.PressAsync("Tab");
            return await tab.Page.Locator("summary:focus").CountAsync() == 1;
        });
        await tab.Page.Keyboard.PressAsync("ArrowDown");
        await tab.Page.Keyboard.PressAsync("Enter");
        await Expect(tab.Field("Value")).ToContainTextAsync("\"id\": \"A-4867\"");
        await tab.Rows.Nth(1).BlurAsync();
        await tab.CheckLayoutAsync("search");
        await tab.AuditAsync();
        await tab.Button("Switch between light and dark").ClickAsync();
        await Expect(tab.Page.Locator("body")).ToHaveCSSAsync("background-color", "rgb(16, 20, 22)");
        await tab.AuditAsync();

        await tab.EnterAsync(Text, "value.total >");
        await tab.SeesAsync("at its end");
        await tab.EnterAsync(Text, "header.source = web and value.total > 0");
        await Expect(tab.Rows).ToHaveCountAsync(100);
        await tab.SeesAsync("192 matches in all");
        await tab.CheckLayoutAsync("counts");
        await tab.Button("Find more").ClickAsync();
        await tab.SeesAsync("That is all");
        int[] fromWeb = [.. Enumerable.Range(4700, Shop.Orders).Where(id => id % 5 != 0)];
        Assert.Equal(fromWeb.Reverse(), await OrdersAsync(tab));

        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Link("Export").ClickAsync());
        Assert.Equal("orders.jsonl", download.SuggestedFilename);
        Assert.Equal(fromWeb, File.ReadLines(await download.PathAsync())
            .Select(line => OrderOf(JsonElement.Parse(line).GetProperty("value").GetString()!)).Order());
    }

    [HeavyFact]
    public async Task A_bar_narrows_a_search()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/topics/orders/records?query=refunded");
        await tab.SeesAsync("6 matches in all, up to 1 per minute");
        await tab.Page.Locator(".bars > div").First.ClickAsync();
        await Expect(tab.Rows).ToHaveCountAsync(1);
        Assert.Equal(4707, Assert.Single(await OrdersAsync(tab)));
    }

    [HeavyFact]
    public async Task One_record_of_a_million_is_found_and_a_search_can_be_cancelled()
    {
        string site = await shop.SiteAsync();
        byte[] usual = """{"page":"/cart","visitor":"v-1"}"""u8.ToArray();
        await Shop.WriteAsync(shop.Client, "clicks", 4, Enumerable.Range(0, 1_000_000)
            .Select(i => new ProducerRecord(i == 12_345 ? """{"page":"/needle"}"""u8.ToArray() : usual)));
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/clicks");
        await Expect(tab.Rows).ToHaveCountAsync(50);
        await tab.EnterAsync(Text, "needle");
        await tab.SeesAsync("Searched 1,000,000 records");
        await Expect(tab.Rows).ToHaveCountAsync(1);

        // With this quota the search cannot finish before the click.
        var console = new QuotaEntity { ClientId = "logbroker-console" };
        await shop.Client.Access.SetQuotaAsync(console, "consumer_byte_rate", 100_000);
        try
        {
            await tab.EnterAsync(Text, "value.page = /needle");
            await Expect(tab.Field("Progress of the search")).ToBeVisibleAsync();
            await Expect(tab.Page.Locator(".status")).ToContainTextAsync(new Regex(@"\d{3} of 1,000,000 records"));
            await tab.CheckLayoutAsync("searching");
            await tab.Button("Cancel").ClickAsync();
            await tab.SeesAsync("Cancelled after");
        }
        finally
        {
            await shop.Client.Access.DeleteQuotaAsync(console, "consumer_byte_rate");
        }

        await Expect(tab.Button("Continue searching")).ToBeFocusedAsync();
        await tab.Button("Continue searching").ClickAsync();
        await Expect(tab.Button("Cancel")).ToHaveCountAsync(0);
        await Expect(tab.Rows).ToHaveCountAsync(1);
    }

    [HeavyFact]
    public async Task Record_contents_are_shown_exactly_and_only_as_text()
    {
        const string Markup = "<img src=x onerror=alert(1)><script>alert(2)</script></pre><b>bold</b>";
        const string Numbers = """{"9":9007199254740993,"1":1.10,"1":"</span><i>"}""";
        string site = await shop.SiteAsync();
        await shop.Client.Topics.CreateAsync("odd", spec => (spec.Partitions, spec.Config["max.message.bytes"]) = (1, "4194304"));
        await Shop.WriteAsync(shop.Client, "odd", 1,
        [
            Shop.Record(Markup, Markup) with { Headers = [new RecordHeader(Markup, Encoding.UTF8.GetBytes(Markup))] },
            Shop.Record("numbers", Numbers),
            Shop.Record("gpj.\u202Eexe", new string('x', 1024 * 1024) + "the end"),
            new ProducerRecord([0, 0, 0, 7], [0xff, 0xfe, 0x41]),
            Shop.Record("gone", null),
        ]);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/odd/records?from=start");
        await Expect(tab.Rows).ToContainTextAsync([Markup, Numbers, "gpj.\\u202eexe", "ff fe 41", "tombstone"]);
        foreach (ILocator row in await tab.Rows.AllAsync())
        {
            await row.ClickAsync();
        }

        await Expect(tab.Page.Locator(".record")).ToHaveCountAsync(5);
        await Expect(tab.Field("Value").Nth(0)).ToHaveTextAsync(Markup);
        await Expect(tab.Page.Locator(".pairs")).ToHaveTextAsync(Markup + Markup);
        await Expect(tab.Field("Value").Nth(1)).ToHaveTextAsync("""{ "9": 9007199254740993, "1": 1.10, "1": "</span><i>" }""");
        await Expect(tab.Page.Locator("main :is(img, script, b, i)")).ToHaveCountAsync(0);
        await tab.Rows.First.ScrollIntoViewIfNeededAsync();
        await tab.CheckLayoutAsync("odd-records");

        await tab.Link("Link to this record").Nth(2).ClickAsync();
        await tab.SeesAsync("Partition 0, offset 2");
        await tab.SeesAsync("The first 16 KiB of 1.0 MiB");
        IDownload saved = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Save").First.ClickAsync());
        Assert.Equal(new string('x', 1024 * 1024) + "the end", File.ReadAllText(await saved.PathAsync()));
        await tab.Button("Hex").First.ClickAsync();
        await tab.Page.ReloadAsync();
        await Expect(tab.Field("Value")).ToContainTextAsync("00000000  78 78 78");
        await tab.CheckLayoutAsync("record");
    }

    [HeavyFact]
    public async Task The_live_tail_shows_new_records_stands_still_when_paused_and_keeps_up_with_a_burst()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "payments", 1, [Shop.Record("p", "first")]);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/payments/records?live=true");
        await Expect(tab.Rows).ToHaveCountAsync(1);
        await Shop.WriteAsync(shop.Client, "payments", 1, [Shop.Record("p", "second")]);
        await Expect(tab.Rows).ToContainTextAsync(["second", "first"]);

        await tab.Button("Pause").ClickAsync();
        await Shop.WriteAsync(shop.Client, "payments", 1, [Shop.Record("p", "third")]);
        await tab.SeesAsync("2 new records");
        await Expect(tab.Rows).ToHaveCountAsync(2);
        await tab.Button("Resume").ClickAsync();
        await Expect(tab.Rows).ToHaveCountAsync(3);

        await Shop.WriteAsync(shop.Client, "payments", 1, Enumerable.Range(1, 50_000).Select(i => Shop.Record("p", $"payment {i}")));
        await Expect(tab.Rows.First).ToContainTextAsync("payment 50000");
        await tab.SeesAsync("skipped to keep up");
        Assert.InRange(await tab.Rows.CountAsync(), 100, 300);
        await tab.CheckLayoutAsync("live");
    }

    [HeavyFact]
    public async Task The_next_page_reports_the_records_that_were_deleted_before_it()
    {
        string site = await shop.SiteAsync();
        await shop.Client.Topics.CreateAsync("trimmed", spec => spec.Partitions = 1);
        await Shop.WriteAsync(shop.Client, "trimmed", 1, Enumerable.Range(0, 80).Select(i => Shop.Record($"key-{i}", "{}")));
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/trimmed?from=start");
        await Expect(tab.Rows).ToHaveCountAsync(50);

        await shop.Client.Topics.DeleteRecordsAsync("trimmed", new Dictionary<int, long> { [0] = 70 });
        await tab.Button("Show newer").ClickAsync();
        await tab.SeesAsync("This list lacks 20 records");
        await Expect(tab.Rows).ToHaveCountAsync(60);
    }

    [HeavyFact]
    public async Task A_table_is_read_by_key_and_its_pages_cross_the_gaps_of_compaction()
    {
        string site = await shop.SiteAsync();
        await shop.Client.Topics.CreateAsync("stock", spec =>
        {
            spec.Partitions = 1;
            (spec.Config["cleanup.policy"], spec.Config["max.compaction.lag.ms"]) = ("compact", "1000");
        });
        await Shop.WriteAsync(shop.Client, "stock", 1, Enumerable.Range(0, 40_000)
            .Select(i => Shop.Record(i < 3_000 ? $"mug-{i}" : "teapot", $$"""{"left":{{i}}}""")));
        await Wait.UntilAsync(async () => await shop.Client.ReadAsync("stock", Position.Start, Position.End).CountAsync() == 3_001);

        await using Tab tab = await browser.OpenAsync(site, "/console/topics/stock");
        await Expect(tab.Rows.Locator(".key")).ToHaveTextAsync(["teapot", .. Enumerable.Range(0, 49).Select(i => $"mug-{2999 - i}")]);
        await tab.Link("Table").ClickAsync();
        await tab.SeesAsync("200 keys of many");
        await tab.EnterAsync("Key or key prefix", "mug-299");
        await tab.SeesAsync("11 keys");
        await tab.CheckLayoutAsync("table");
        await tab.Field("Whole key").CheckAsync();
        await tab.EnterAsync("Key or key prefix", "teapot");
        await Expect(tab.Rows).ToContainTextAsync(["""{"left":39999}"""]);
        await tab.Page.GotoAsync("/console/topics/orders/table");
        await tab.SeesAsync("This topic is not a table");
    }

    private static int OrderOf(string text) => int.Parse(Regex.Match(text, @"A-(\d+)").Groups[1].Value, CultureInfo.InvariantCulture);

    private static async Task<IEnumerable<int>> OrdersAsync(Tab tab) => (await tab.Rows.AllTextContentsAsync()).Select(OrderOf);
}
