using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole.Tests;

/// <summary>A page's own EventSource on the record routes.</summary>
public sealed class EventSourceTests(Chromium browser)
{
    private const string Follow = """
        () => {
            const source = new EventSource('/v1/topics/orders/events?from=start');
            source.onerror = () => document.body.append(source.readyState === EventSource.CLOSED ? '[closed]' : '[retries]');
            source.onmessage = event => document.body.append(JSON.parse(event.data).value);
        }
        """;

    /// <summary>A quota makes the node as busy as a start does, for as long as the test needs.</summary>
    [HeavyFact]
    public async Task An_EventSource_reconnects_after_the_node_was_busy()
    {
        await using ServerProcess node = await ServerProcess.StartAsync();
        await using var client = new LogBrokerClient(node.GrpcAddress);
        await Shop.WriteAsync(client, "orders", 1, [Shop.Record("k", "two coffees")]);
        await using Tab tab = await browser.OpenAsync("http://" + node.HttpAddress, "/console/app.js");
        var address = new QuotaEntity(Ip: "127.0.0.1");
        await client.Access.SetQuotaAsync(address, QuotaKeys.MaxConnections, 1);
        using var other = new HttpClient();
        await other.GetStringAsync(node.HttpUri("/v1/openapi.json"));

        await tab.Page.EvaluateAsync(Follow);
        await tab.SeesAsync("[retries]");
        await client.Access.DeleteQuotaAsync(address, QuotaKeys.MaxConnections);
        await tab.SeesAsync("two coffees");
    }
}
