using System.Buffers.Binary;
using System.Text;
using System.Text.RegularExpressions;
using LogBroker.Client;
using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Tails, searches, exports and look-ups leave nothing out without saying so.</summary>
public sealed class CompleteListTests(Chromium browser, Shop shop)
{
    private const string Search = "Search keys, values and headers";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_tail_follows_added_partitions_from_their_first_record()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "widened", 1, [Shop.Record("a", "old")]);
        await using Tab all = await browser.OpenAsync(site, "/console/topics/widened/records?live=true");
        await using Tab filtered = await browser.OpenAsync(site, "/console/topics/widened/records?live=true&query=wanted");
        await Expect(all.Page.Locator(".status .badge")).ToHaveTextAsync("Live");
        await Expect(filtered.Page.Locator(".status .badge")).ToHaveTextAsync("Live");

        await shop.Client.Topics.AddPartitionsAsync("widened", 3, cancellationToken: Cancellation);
        await Shop.WriteAsync(shop.Client, "widened", 3,
            [Shop.Record("b", "wanted") with { Partition = 1 }, Shop.Record("c", "other") with { Partition = 2 }]);
        await Expect(all.Rows).ToHaveCountAsync(3);
        await Expect(filtered.Rows).ToHaveTextAsync([new Regex("wanted")]);
        await all.SeesAsync("3 partitions");
    }

    [HeavyFact]
    public async Task A_pause_counts_the_records_that_it_drops()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "paused", 1, []);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/paused/records?live=true");
        await Expect(tab.Page.Locator(".status .badge")).ToHaveTextAsync("Live");
        await tab.Button("Pause").ClickAsync();
        await Shop.WriteAsync(shop.Client, "paused", 1, Enumerable.Range(0, 320).Select(Shop.Order));
        await tab.SeesAsync("320 new records, 20 records left out, because a pause keeps only the newest 300");
    }

    [HeavyFact]
    public async Task A_quiet_stream_has_a_heartbeat()
    {
        using var http = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { BaseAddress = new(await shop.SiteAsync()) };
        await Shop.WriteAsync(shop.Client, "quiet", 1, []);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/console/api/tail?topic=quiet");
        request.Content = new StringContent("{}", Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(Cancellation));
        string?[] first = [await lines.ReadLineAsync(Cancellation), await lines.ReadLineAsync(Cancellation)];
        Assert.Contains("", first);
    }

    [HeavyFact]
    public async Task Oldest_keeps_the_query_and_an_Until_ends_with_its_field()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/topics/orders/records?query=mug*");
        await tab.SeesAsync("100 matchesso far, newest first");
        await tab.Link("Oldest").ClickAsync();
        await Expect(tab.Field(Search)).ToHaveValueAsync("mug*");
        await tab.SeesAsync("100 matchesso far, oldest first in each partition");
        await Expect(tab.Rows.First.Locator(".offset")).ToHaveTextAsync("0");
        await tab.Button("Find more").ClickAsync();
        await Expect(tab.Rows).ToHaveCountAsync(200);
        await tab.Button("Find more").ClickAsync();
        await tab.SeesAsync($"{Shop.Orders} matchesThat is all");

        await tab.EnterAsync("Until", "5");
        await tab.SeesAsync("20 matches");
        await tab.EnterAsync(Search, "");
        await Expect(tab.Field("Until")).ToHaveCountAsync(0);
        Assert.Equal(Shop.Orders, await ExportedAsync());
        await tab.Page.GotoAsync("/console/topics/orders/records?until=5");
        Assert.Equal(Shop.Orders, await ExportedAsync());

        async Task<int> ExportedAsync()
        {
            var file = await tab.Page.APIRequest.GetAsync((await tab.Link("Export").GetAttributeAsync("href"))!);
            return (await file.TextAsync()).Count('\n');
        }
    }

    [HeavyTheory]
    [InlineData("", "Show older")]
    [InlineData("start", "Show newer")]
    public async Task The_pages_of_many_partitions_have_each_committed_record_once(string from, string more)
    {
        string site = await shop.SiteAsync();
        string topic = "spread" + from;
        await Shop.WriteAsync(shop.Client, topic, 250, Enumerable.Range(0, 40).Select(n => Shop.Order(n) with { Partition = n }));
        await using TransactionalProducer producer = shop.Client.CreateTransactionalProducer(topic);
        await using (Transaction aborted = await producer.BeginAsync(Cancellation))
        {
            await EnqueueAsync(aborted, 100);
            await aborted.FlushAsync(Cancellation);
        }

        await using Transaction committed = await producer.BeginAsync(Cancellation);
        await EnqueueAsync(committed, 40);
        await committed.CommitAsync(Cancellation);
        await Wait.UntilAsync(async () =>
            await shop.Client.ReadAsync(topic, Position.Start, Position.End, null, null, Cancellation).CountAsync(Cancellation) == 80);

        await using Tab tab = await browser.OpenAsync(site, $"/console/topics/{topic}/records?from={from}");
        await tab.Button(more).ClickAsync();
        await Expect(tab.Rows).ToHaveCountAsync(80);
        IEnumerable<int> numbers = from == "" ? Enumerable.Range(0, 80).Reverse() : Enumerable.Range(0, 80);
        await Expect(tab.Rows).ToHaveTextAsync(numbers.Select(n => new Regex($"A-{4700 + n}")));

        async Task EnqueueAsync(Transaction transaction, int first)
        {
            for (int partition = 0; partition < 40; partition++)
            {
                await transaction.EnqueueAsync(topic, Shop.Order(first + partition) with { Partition = partition }, Cancellation);
            }
        }
    }

    [HeavyFact]
    public async Task A_list_gives_its_age_after_a_minute()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/topics/orders/records");
        await Expect(tab.Rows).ToHaveCountAsync(50);
        await tab.Page.Clock.InstallAsync();
        await tab.Link("Oldest").ClickAsync();
        await tab.SeesAsync("oldest first");
        await tab.Page.Clock.FastForwardAsync(5 * 60_000);
        await tab.SeesAsync("Read 5 min ago");
        await tab.Button("Read again").ClickAsync();
        await Expect(tab.Button("Read again")).ToHaveCountAsync(0);
    }

    [HeavyFact]
    public async Task The_time_switch_keeps_drafts_and_a_day_that_does_not_exist_is_refused()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/topics/orders/produce", "Asia/Tokyo");
        await tab.Field("Value").FillAsync("a draft");
        await tab.Button("UTC").ClickAsync();
        await Expect(tab.Field("Value")).ToHaveValueAsync("a draft");

        await tab.Link("Records").ClickAsync();
        await tab.Field(Search).FillAsync("half a que");
        await tab.Field("From").FillAsync("2026-02-14 09:30");
        await tab.SeesAsync("Time (local time)");
        await tab.Button("Local").ClickAsync();
        await Expect(tab.Field(Search)).ToHaveValueAsync("half a que");
        await Expect(tab.Field("From")).ToHaveValueAsync("2026-02-14 00:30");
        await Expect(tab.Rows.First).ToContainTextAsync($"{Shop.TimeOf(Shop.Orders - 1):yyyy-MM-dd HH:mm:ss}");

        await tab.Button("UTC").ClickAsync();
        await tab.Field(Search).FillAsync("");
        await tab.EnterAsync("From", "2026-02-30 08:00");
        await Expect(tab.Page.Locator("[role=alert]")).ToContainTextAsync("2026-02-30");
    }

    [HeavyFact]
    public async Task Escaped_letters_are_readable_and_the_text_keeps_its_bytes()
    {
        const string Json = """{"name":"M\u00FCller \uD83D\uDE00","path":"c:\\u0041","quote":"\u0022\u202E"}""";
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "escapes", 1, [Shop.Record("a", Json)]);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/escapes");
        await Expect(tab.Rows).ToContainTextAsync("""{"name":"Müller 😀","path":"c:\\u0041","quote":"\u0022\u202E"}""");
        await tab.Rows.ClickAsync();
        await Expect(tab.Field("Value")).ToContainTextAsync("Müller 😀");
        await tab.Field("Value as").GetByText("Text").ClickAsync();
        await Expect(tab.Field("Value")).ToHaveTextAsync(Json);
    }

    [HeavyFact]
    public async Task An_Avro_key_is_looked_up_as_the_table_lists_it()
    {
        string site = await shop.SiteAsync();
        const string Schema = """{"type":"record","name":"Account","fields":[{"name":"id","type":"int"}]}""";
        int id = (await shop.Client.Schemas.RegisterAsync("any.Account", new SchemaDefinition(SchemaFormat.Avro, Schema))).Version.Id;
        await shop.Client.Topics.CreateAsync("avro-balances", spec => spec.Config["cleanup.policy"] = "compact", false, Cancellation);
        await Shop.WriteAsync(shop.Client, "avro-balances", 1, Enumerable.Range(1, 3).Select(Balance));
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/avro-balances/table");
        await Expect(tab.Rows.Locator(".key")).ToHaveTextAsync(["""{"id":1}""", """{"id":2}""", """{"id":3}"""]);
        await tab.EnterAsync("Key or key prefix", """{"id":2}""");
        await Expect(tab.Rows).ToHaveTextAsync([new Regex("balance 2")]);
        await tab.EnterAsync("Key or key prefix", """{ "id": 3 }""");
        await Expect(tab.Rows).ToHaveTextAsync([new Regex("balance 3")]);

        ProducerRecord Balance(int account)
        {
            byte[] key = [0, 0, 0, 0, 0, (byte)(2 * account)];
            BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(1), id);
            return new ProducerRecord(key, Encoding.UTF8.GetBytes($"balance {account}"));
        }
    }

    [HeavyFact]
    public async Task More_leads_the_keyboard_to_the_entries_that_it_shows()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/topics");
        await tab.Page.SetViewportSizeAsync(375, 700);
        await tab.Button("More").PressAsync("Enter");
        await Expect(tab.Link("Connections")).ToBeFocusedAsync();
        await tab.Page.Keyboard.PressAsync("Escape");
        await Expect(tab.Button("More")).ToBeFocusedAsync();
        await Expect(tab.Link("Connections")).ToBeHiddenAsync();
    }
}
