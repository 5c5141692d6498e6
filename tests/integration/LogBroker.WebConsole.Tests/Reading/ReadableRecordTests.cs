using System.Buffers.Binary;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;
using Position = LogBroker.Client.Position;

namespace LogBroker.WebConsole.Tests;

/// <summary>Columns, binary keys, the filtered tail, time zones, and the links that hold them.</summary>
public sealed class ReadableRecordTests(Chromium browser, Shop shop)
{
    private const string Search = "Search keys, values and headers";

    [HeavyFact]
    public async Task Fields_become_columns_by_a_click_or_a_query_and_a_link_shows_the_same_view()
    {
        string site = await shop.SiteAsync();
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/orders");
        await tab.Button("id").ClickAsync();
        await tab.Button("header.source").ClickAsync();
        await Expect(Cells(tab, 0)).ToHaveTextAsync(["A-4939", "web"]);
        await tab.Rows.Nth(1).ClickAsync();
        await tab.Field("Value").GetByText("\"sku\"").ClickAsync();
        await Expect(Cells(tab, 1)).ToHaveTextAsync(["A-4938", "web", "MUG-146"]);
        await Expect(tab.Field("Value")).ToContainTextAsync("A-4938");
        await tab.CheckLayoutAsync("columns");
        await tab.AuditAsync();

        await tab.EnterAsync(Search, "value.status = refunded and value.total > 150");
        await Expect(tab.Page.Locator(".titles .cell")).ToHaveTextAsync(["status", "total", "id", "header.source", "items.sku"]);
        await tab.Rows.First.ClickAsync();
        await Expect(tab.Page).ToHaveURLAsync(new Regex("open="));
        await tab.CheckLayoutAsync("searched-columns");
        await using Tab other = await browser.OpenAsync(site, tab.Page.Url);
        await Expect(other.Page.Locator("[open] .cell")).ToHaveTextAsync(await Cells(tab, 0).AllTextContentsAsync());

        // The browser remembers the columns, and a linked record is shown although newer ones fill the page.
        await tab.Page.GotoAsync("/console/topics/orders/records?open=0-0");
        await tab.SeesAsync("The linked record");
        await tab.Button("id").ClickAsync();
        await Expect(Cells(tab, 0)).ToHaveTextAsync(["web", "MUG-153"]);
        await tab.Page.GotoAsync("/console/topics/orders/records?columns=total");
        await tab.SeesAsync("is not a field such as value.total");
    }

    [HeavyFact]
    public async Task A_column_that_is_rejected_is_not_remembered()
    {
        string site = await shop.SiteAsync();
        string nested = string.Concat(Enumerable.Repeat("{\"a\":", 70)) + "1" + new string('}', 70);
        await Shop.WriteAsync(shop.Client, "nested", 1, [Shop.Record("k", $$"""{"id":7,"deep":{{nested}}}""")]);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/nested/records");
        await tab.Button("id").ClickAsync();
        await Expect(Cells(tab, 0)).ToHaveTextAsync(["7"]);
        await tab.Page.Locator(".chip", new() { HasText = "deep.a" }).ClickAsync();
        await tab.SeesAsync("cannot be shown: a path may have at most 64 steps");
        await tab.Page.GotoAsync("/console/topics/nested/records");
        await Expect(Cells(tab, 0)).ToHaveTextAsync(["7"]);
    }

    [HeavyFact]
    public async Task Odd_names_stay_text_in_columns_and_a_word_deep_in_a_value_is_shown()
    {
        const string Name = "<img src=x onerror=alert(1)>,\u202E\\\"";
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "strange", 1,
        [
            Shop.Record("a", "{\"broken\":"),
            Shop.Record("b", "{\"\\ud800\":\"\\ud800\"}"),
            Shop.Record("c", $$"""{"{{Name}}":"<b>x\u202ey","n":9007199254740993,"pad":"{{new string('.', 20_000)}}","note":"a needle"}"""),
        ]);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/strange");
        await tab.Page.Locator(".chip", new() { HasText = "<img" }).ClickAsync();
        await tab.Button("n").ClickAsync();
        await Expect(Cells(tab, 0)).ToHaveTextAsync(["<b>x\\u202ey", "9007199254740993"]);
        await Expect(tab.Page.Locator(".titles .cell").First).ToHaveTextAsync("\"<img src=x onerror=alert(1)>,\\u202e\\\"\"");
        await Expect(Cells(tab, 2)).ToHaveTextAsync(["–", "–"]);
        await Expect(tab.Page.Locator("main :is(img, b)")).ToHaveCountAsync(0);
        await tab.EnterAsync(Search, "needle");
        await Expect(tab.Rows.Locator(".value")).ToHaveTextAsync(["notea needle"]);
    }

    [HeavyFact]
    public async Task Keys_that_are_numbers_or_UUIDs_are_produced_shown_looked_up_and_searched()
    {
        string site = await shop.SiteAsync();
        await shop.Client.Topics.CreateAsync("balances", spec => (spec.Partitions, spec.Config["cleanup.policy"]) = (3, "compact"));

        // In bytes, 65 and 97 differ as A and a do.
        await Shop.WriteAsync(shop.Client, "balances", 3, [new(Long(65), "upper"u8.ToArray()), new(Long(97), "lower"u8.ToArray())]);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/balances/produce");
        (string Type, string Text, string Hex)[] keys =
        [
            ("int", "-7", "FFFFFFF9"), ("long", "9007199254740993", "0020000000000001"), ("double", "2.5", "4004000000000000"),
            ("uuid", "f81d4fae-7dec-11d0-a765-00a0c91e6bf6", "F81D4FAE7DEC11D0A76500A0C91E6BF6"),
        ];
        foreach ((string type, string text, string hex) in keys)
        {
            await tab.Page.GotoAsync("/console/topics/balances/produce?keyType=" + type);
            await tab.EnterAsync("Key", "seven");
            await tab.SeesAsync("The key is not a");
            await tab.EnterAsync("Key", text);
            await tab.Button("Write").ClickAsync();
            await tab.SeesAsync("Written to");
            Assert.True(await shop.Client.ReadAsync("balances", Position.Start, Position.End)
                .AnyAsync(record => Convert.ToHexString(record.Key!.Value.Span) == hex));

            await Wait.UntilAsync(async () =>
            {
                await tab.Page.GotoAsync("/console/topics/balances/table?key=" + text);
                await Expect(tab.Rows.Or(tab.Page.Locator(".empty"))).ToBeVisibleAsync();
                return await tab.Rows.CountAsync() == 1;
            });
            await Expect(tab.Rows.Locator(".key")).ToHaveTextAsync([type + text]);
            await tab.Page.GotoAsync($"/console/topics/balances/records?keyType={type}&query=key = {text}");
            await Expect(tab.Rows.Locator(".key")).ToHaveTextAsync([type + text]);
            await tab.Rows.ClickAsync();
            await Expect(tab.Field("Key")).ToHaveTextAsync(text);
        }

        await tab.Field("Key type").SelectOptionAsync("");
        await tab.EnterAsync(Search, "(key = 65 or key = -7) not key != 65");
        await Expect(tab.Rows.Locator(".value")).ToHaveTextAsync(["upper"]);
        await tab.EnterAsync(Search, "value.levle = error");
        await tab.SeesAsync("no record that was read has the field");
        await tab.EnterAsync(Search, "key in (65, nobody)");
        await Expect(tab.Rows.Locator(".value")).ToHaveTextAsync(["upper"]);
        await tab.Link("Table").ClickAsync();
        await Expect(tab.Rows).ToHaveCountAsync(6);
        await tab.CheckLayoutAsync("binary-keys");
        await tab.Field("Key type").SelectOptionAsync("int");
        await tab.EnterAsync("Key or key prefix", "9007199254740993");
        await tab.SeesAsync("is not an int, from -2147483648");
    }

    [HeavyFact]
    public async Task A_query_filters_the_live_tail_which_counts_what_it_skips()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "checkouts", 2, [Shop.Order(7)]);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/checkouts/records?live=true");
        await tab.EnterAsync(Search, "value.status = refunded");
        await tab.SeesAsync("LiveWaiting for new matches");
        await Shop.WriteAsync(shop.Client, "checkouts", 2, Enumerable.Range(10, 80).Select(Shop.Order));
        await tab.SeesAsync("2 matches in 80 new records");
        await Expect(tab.Rows.Locator(".cell")).ToHaveTextAsync(["refunded", "refunded"]);
        await tab.CheckLayoutAsync("filtered-tail");

        await Shop.WriteAsync(shop.Client, "checkouts", 2, Enumerable.Repeat(Shop.Order(7), 50_000));
        await Wait.UntilAsync(async () =>
        {
            string status = await tab.Page.Locator(".status").InnerTextAsync();
            Match tally = Regex.Match(status, @"in ([\d,]+) new records, ([\d,]+) offsets skipped");
            return tally.Groups.Values.Skip(1).Sum(group => Convert.ToInt32("0" + group.Value.Replace(",", ""), 10)) == 50_080;
        });
    }

    [HeavyFact]
    public async Task Local_time_applies_to_rows_and_typed_positions_and_links_stay_in_UTC()
    {
        string site = await shop.SiteAsync();
        var noon = new DateTimeOffset(DateTime.UtcNow.Date.AddHours(-12), TimeSpan.Zero);
        await Shop.WriteAsync(shop.Client, "clockings", 1,
            Enumerable.Range(0, 3).Select(i => Shop.Record("k", "v") with { Timestamp = noon.AddHours(i) }));
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/clockings", timeZone: "Asia/Kolkata");
        await Expect(tab.Rows.First).ToContainTextAsync("14:00:00.000");
        await tab.Button("UTC").ClickAsync();
        await Expect(tab.Rows.First).ToContainTextAsync("19:30:00.000");
        await tab.SeesAsync("Time (local time)");

        await tab.EnterAsync("From", $"{noon:yyyy-MM-dd} 18:30");
        await Expect(tab.Rows).ToHaveCountAsync(2);
        Assert.EndsWith("+13%3A00", tab.Page.Url, StringComparison.Ordinal);
        await tab.Page.ReloadAsync();
        await Expect(tab.Field("From")).ToHaveValueAsync($"{noon:yyyy-MM-dd} 18:30");
    }

    private static ILocator Cells(Tab tab, int row) => tab.Rows.Nth(row).Locator(".cell");

    private static byte[] Long(long number)
    {
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }
}
