using LogBroker.Client;
using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>New records in a topic with a schema, and copies.</summary>
public sealed class ProduceTests(Chromium browser, Shop shop)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task JSON_is_encoded_by_the_schemas_of_the_topic_and_plain_text_is_warned_of()
    {
        string site = await shop.SiteAsync();
        int keyId = await RegisterAsync("scores-key", "\"string\"");
        int valueId = await RegisterAsync("scores-value", """{"type":"record","name":"Score","fields":[{"name":"n","type":"int"}]}""");
        await Shop.WriteAsync(shop.Client, "scores", 1, []);
        await using Tab tab = await browser.OpenAsync(site, "/console/topics/scores/produce");
        await Expect(tab.Field("Format of the value")).ToHaveValueAsync("schema");
        await tab.Field("Key").FillAsync("a");
        await tab.Field("Value").FillAsync("""{"n":"three"}""");
        await tab.Button("Produce…").ClickAsync();
        await tab.SeesAsync("the value does not fit version 1 of \"scores-value\"");
        await tab.Field("Value").FillAsync("""{"n":3}""");
        await tab.Button("Produce…").ClickAsync();
        await tab.SeesAsync("The value is encoded with version 1 of scores-value");
        await tab.CheckLayoutAsync("produce-avro");
        await tab.Button("Write").ClickAsync();
        await tab.SeesAsync("offset 0");

        await tab.Field("Format of the value").SelectOptionAsync("json");
        await tab.Button("Produce…").ClickAsync();
        await tab.SeesAsync("The value is written as it is, and is not encoded with version 1 of scores-value");

        await CopyAsync(tab, "scores", 0);
        List<ConsumedRecord> written = await ReadAsync("scores");
        Assert.Equal(2, written.Count);
        Assert.All(written, record =>
        {
            Assert.Equal([0, 0, 0, 0, (byte)keyId, 2, (byte)'a'], record.Key!.Value.ToArray());
            Assert.Equal([0, 0, 0, 0, (byte)valueId, 6], record.Value!.Value.ToArray());
        });
    }

    [HeavyFact]
    public async Task A_copy_keeps_its_bytes()
    {
        string site = await shop.SiteAsync();
        await RegisterAsync("copies-value", "\"string\"");
        ProducerRecord[] originals =
        [
            Shop.Record("", "") with { Headers = [new RecordHeader("", Array.Empty<byte>()), new RecordHeader("two\nlines", null)] },
            Shop.Record(null, null),
            Shop.Record("a\nb", "\uFEFF\"plain\"\r\n"),
        ];
        await Shop.WriteAsync(shop.Client, "copies", 1, originals);
        await using Tab tab = await browser.OpenAsync(site, "/");
        for (int offset = 0; offset < originals.Length; offset++)
        {
            await CopyAsync(tab, "copies", offset);
        }

        static string Hex(ReadOnlyMemory<byte>? bytes) => bytes is { } some ? Convert.ToHexString(some.Span) : "null";
        string[] written =
        [
            .. from record in await ReadAsync("copies")
               select $"{Hex(record.Key)} {Hex(record.Value)} {string.Join(' ', record.Headers.Select(h => $"{h.Key}={Hex(h.Value)}"))}",
        ];
        Assert.StartsWith("  = two\nlines=", written[0], StringComparison.Ordinal);
        Assert.Equal(written[..originals.Length], written[originals.Length..]);
    }

    private static async Task CopyAsync(Tab tab, string topic, int offset)
    {
        await tab.Page.GotoAsync($"/console/topics/{topic}/record?partition=0&offset={offset}");
        await tab.Link("Produce a copy").ClickAsync();
        await tab.Button("Produce…").ClickAsync();
        await tab.Button("Write").ClickAsync();
        await tab.SeesAsync("Written to");
    }

    private async Task<int> RegisterAsync(string subject, string schema) =>
        (await shop.Client.Schemas.RegisterAsync(subject, new SchemaDefinition(SchemaFormat.Avro, schema))).Version.Id;

    private async Task<List<ConsumedRecord>> ReadAsync(string topic) =>
        await shop.Client.ReadAsync(topic, Position.Start, Position.End).Select(record => record.Copy()).ToListAsync(Cancellation);
}
