using System.Buffers.Binary;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Records with a schema, and the pages of subjects.</summary>
public sealed class SchemaTests(Chromium browser, Shop shop)
{
    private const string Markup = "<img src=x onerror=alert(1)>";
    private const string Fields = """{"name":"total","type":"double"},{"name":"city","type":"string"}""";

    [HeavyFact]
    public async Task An_Avro_order_is_found_by_a_query_and_opened_as_JSON()
    {
        string site = await shop.SiteAsync();
        int id = (await shop.Client.Schemas.RegisterAsync("tenders-value", Order(Fields))).Version.Id;
        await Shop.WriteAsync(shop.Client, "tenders", 3,
        [
            Avro(id, 99.5, "Berlin"), Avro(id, 250, "Trieste"), Avro(id, 180.25, "Berlin"), Avro(id, 7, Markup),
            Avro(id + 1_000, 500, "Oslo"),
        ]);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/tenders");
        await Expect(tab.Rows).ToHaveCountAsync(5);
        await tab.SeesAsync($$"""{"total":7,"city":"{{Markup}}"}""");
        await tab.Rows.Filter(new() { HasText = "hex" }).ClickAsync();
        await Expect(tab.Page.Locator(".record")).ToContainTextAsync("Not decoded: ");
        await Expect(tab.Page.Locator(".record .notice")).ToContainTextAsync($"{id + 1_000}");

        await tab.EnterAsync("Search keys, values and headers", "value.total > 100 and berlin");
        await tab.SeesAsync("Searched 5 records");
        await Expect(tab.Page.Locator("mark")).ToHaveTextAsync("Berlin");
        await Expect(tab.Rows.Locator(".cell")).ToHaveTextAsync("180.25");
        await tab.Rows.ClickAsync();
        await Expect(tab.Field("Value")).ToHaveTextAsync("""{ "total": 180.25, "city": "Berlin" }""");
        await tab.CheckLayoutAsync("decoded");
        await tab.AuditAsync();
        await tab.Button("Hex").ClickAsync();
        await Expect(tab.Field("Value")).ToContainTextAsync($"00 00 00 00 {id:x2}");
    }

    [HeavyFact]
    public async Task A_topics_enforcement_is_switched_on_shown_and_switched_off()
    {
        string site = await shop.SiteAsync();
        int id = (await shop.Client.Schemas.RegisterAsync("bids-value", Order(Fields))).Version.Id;
        await Shop.WriteAsync(shop.Client, "bids", 1, [Avro(id, 1, "Oslo")]);
        await using Producer producer = shop.Client.CreateProducer();
        var plain = new ProducerRecord("plain"u8.ToArray());
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/bids");
        await tab.Field("Topic").GetByText("Settings").ClickAsync();
        await SetAsync("confluent.value.schema.validation", "true");
        await tab.SeesAsync("enforces its schema (value ids)");
        await SetAsync("schema.content.validation", "true");
        await tab.SeesAsync("enforces its schema (value ids, content)");
        var refused = await Assert.ThrowsAsync<LogBrokerException>(async () => await producer.ProduceAsync("bids", plain));
        Assert.Equal(ErrorCode.InvalidRecord, refused.Reason);

        await SetAsync("confluent.value.schema.validation", "");
        await tab.SeesAsync("enforces its schema (content)");
        await SetAsync("schema.content.validation", "");
        await Expect(tab.Page.Locator("p.facts")).Not.ToContainTextAsync("enforces");
        Assert.Equal(1, (await producer.ProduceAsync("bids", plain)).Offset);

        async Task SetAsync(string key, string value)
        {
            await tab.Button($"Change {key}").ClickAsync();
            await tab.EnterAsync("New value", value);
        }
    }

    [HeavyFact]
    public async Task A_subject_shows_its_versions_and_their_difference_as_text()
    {
        const string Subject = "refunds/" + Markup;
        string site = await shop.SiteAsync();
        await shop.Client.Schemas.RegisterAsync(Subject, Order(Fields));
        await shop.Client.Schemas.RegisterAsync(
            Subject, Order($$"""{"name":"note","type":"string","default":"{{Markup}}"},""" + Fields.Replace("string", "bytes")));
        await using Tab tab = await browser.OpenAsync(site, "/");
        await tab.Link("Schemas").ClickAsync();
        await Expect(tab.TableRow(Subject)).ToContainTextAsync("AvroBACKWARD2");
        await tab.CheckLayoutAsync("schemas");
        await tab.AuditAsync();
        await tab.Link(Subject).ClickAsync();
        await Expect(tab.Field("Schema")).ToContainTextAsync($"\"default\": \"{Markup}\"");

        await tab.Field("Compare with").SelectOptionAsync("1");
        await tab.SeesAsync("Changes from version 1 to 2");
        await tab.Page.ReloadAsync();
        await tab.SeesAsync("6 lines added, 1 removed");
        await Expect(tab.Page.Locator("del")).ToHaveTextAsync("- \"type\": \"string\"");
        await tab.CheckLayoutAsync("schema");
        await tab.AuditAsync();

        await tab.Page.GotoAsync(site + "/console/schema?subject=missing");
        await Expect(tab.Page.Locator(".notice.bad")).ToContainTextAsync("missing");
    }

    private static SchemaDefinition Order(string fields) =>
        new(SchemaFormat.Avro, $$"""{"type":"record","name":"Order","fields":[{{fields}}]}""");

    /// <summary>Confluent's framing, and then a double and a short string as Avro encodes them.</summary>
    private static ProducerRecord Avro(int schemaId, double total, string city)
    {
        byte[] value = [.. new byte[13], (byte)(2 * city.Length), .. Encoding.ASCII.GetBytes(city)];
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(1), schemaId);
        BinaryPrimitives.WriteDoubleLittleEndian(value.AsSpan(5), total);
        return new ProducerRecord(value);
    }
}
