using System.Text.RegularExpressions;
using LogBroker.Client;
using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>The first page, charts, lag trends and connections.</summary>
public sealed class ActivityTests(Chromium browser)
{
    private static readonly string[] QuickSamples = ["--console:sampleinterval", "500ms", "--groups:offsetspartitions", "1"];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_new_user_finds_the_group_that_falls_behind_and_why()
    {
        await using BusyShop shop = await BusyShop.OpenAsync("1s");
        await using Tab tab = await browser.OpenAsync(shop.Site, "/");
        await tab.SeesAsync("The group billing is falling behind");
        await Expect(tab.Page.Locator(".flow a.behind .label")).ToHaveTextAsync(["billing"]);
        await Expect(tab.Page.Locator(".flow ul").First.Locator(".label")).ToHaveTextAsync(["checkout", "storefront", "payment-gateway"]);
        await Expect(tab.Page.Locator(".flow a", new() { HasText = "send-email" })).ToContainTextAsync("reads emails");
        await Expect(tab.Page.Locator(".plot canvas")).ToHaveCountAsync(6);
        await Expect(Legend(tab, "Produce latency", "mean")).ToHaveTextAsync(new Regex(@"\d m?s"));
        await CheckLayoutAndAuditAsync(tab, "first-page");

        await tab.Link("billing").ClickAsync();
        await tab.SeesAsync("It has 2 members for 6 partitions, so more members would help");
        await Expect(Legend(tab, "Records per second", "in")).ToHaveTextAsync(new Regex(@"^[1-9]\d\d$"));
        await CheckLayoutAndAuditAsync(tab, "group-behind");
        await tab.Button("12 minutes").ClickAsync();
        await Expect(tab.Button("12 minutes")).ToHaveAttributeAsync("aria-pressed", "true");
        Assert.EndsWith("&range=long", tab.Page.Url, StringComparison.Ordinal);

        await tab.Page.GotoAsync("/console/groups");
        await Expect(tab.Page.Locator("tbody tr").First).ToContainTextAsync(new Regex("^billing.*Grows by"));
        await Expect(tab.TableRow("billing").Locator(".sparkline .line")).ToHaveAttributeAsync("d", new Regex("^M.*L"));
        await CheckLayoutAndAuditAsync(tab, "groups-busy");

        await tab.TableRow("billing").GetByText("orders").ClickAsync();
        await Expect(tab.TableRow("checkout")).ToContainTextAsync(new Regex(@"logbroker-dotnet \d.*[1-9]\d\d/s"));
        await Expect(tab.Field("Table of groups and queues").Locator("td.name a")).ToHaveCountAsync(3);
        await CheckLayoutAndAuditAsync(tab, "topic-overview");

        await tab.Link("checkout").ClickAsync();
        await Expect(tab.TableRow("emails, orders")).ToContainTextAsync("gRPC");
        await tab.Field("Filter connections").FillAsync("");
        await Expect(tab.TableRow("mailer").Filter(new() { HasText = "emails" })).ToContainTextAsync(new Regex(@"\d/s"));
        await CheckLayoutAndAuditAsync(tab, "connections");

        await tab.Link("Node 1").First.ClickAsync();
        await Expect(Legend(tab, "Free disk space", "free")).ToContainTextAsync("iB");
        await CheckLayoutAndAuditAsync(tab, "node");
        await tab.Link("Topics").ClickAsync();
        await Expect(tab.TableRow("page-views").Locator(".sparkline .line")).ToHaveAttributeAsync("d", new Regex("^M.*L"));
        await CheckLayoutAndAuditAsync(tab, "topics-busy");
    }

    [HeavyFact]
    public async Task An_empty_broker_offers_a_first_step_and_then_shows_any_name_as_text()
    {
        const string Name = "<img src=x onerror=alert(1)>\u202Egpj";
        const string Shown = @"<img src=x onerror=alert(1)>\u202egpj";
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: QuickSamples);
        await using Tab tab = await browser.OpenAsync("http://" + server.HttpAddress, "/console/connections");
        await tab.SeesAsync("No client is connected");
        await tab.CheckLayoutAsync("connections-empty");
        await tab.Link("The first page").ClickAsync();
        await tab.SeesAsync($"bootstrap.servers={server.KafkaAddress}");
        await tab.SeesAsync($"logbroker -s {server.GrpcAddress} produce orders");
        await CheckLayoutAndAuditAsync(tab, "first-page-empty");
        await tab.Button("Create the first topic").ClickAsync();
        await tab.EnterAsync("Name", "first");
        await tab.Link("Overview").ClickAsync();
        await tab.SeesAsync("No group or queue reads this topic");
        await CheckLayoutAndAuditAsync(tab, "topic-overview-empty");

        await using (var client = new LogBrokerClient(new LogBrokerClientOptions { Servers = server.GrpcAddress, ClientId = Name }))
        {
            await Shop.WriteAsync(client, "first", 1, Enumerable.Range(0, 9).Select(Shop.Order));
            await (await client.Groups.PlanResetAsync(Name, Position.Start, ["first"], Cancellation)).ApplyAsync(false, Cancellation);
            await tab.Link("Connections").ClickAsync();
            await Expect(tab.TableRow("first")).ToContainTextAsync(Shown);
        }

        await tab.Link("Cluster").ClickAsync();
        await tab.SeesAsync($"The group {Shown} has stalled with a lag of 9 records");
        await Expect(tab.Page.Locator(".flow .label")).ToHaveTextAsync([Shown, "first", Shown]);
        await tab.CheckLayoutAsync("first-page-stalled");
        await tab.Link(Shown).ClickAsync();
        await tab.SeesAsync("It has no members. Start its consumers");
        Assert.DoesNotContain('\u202E', await tab.Page.Locator("body").InnerTextAsync());
        await tab.Page.GotoAsync("/console/node?id=7");
        await tab.SeesAsync("There is no node 7. The nodes are 1.");
    }

    /// <summary>Users of other consoles ask to sort and filter groups by lag and state (tchiotludo/akhq#1287).</summary>
    [HeavyFact]
    public async Task A_list_sorts_and_filters_all_its_rows_and_keeps_that_in_its_address()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: QuickSamples);
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await Shop.WriteAsync(client, "orders", 1, Enumerable.Range(0, 120).Select(Shop.Order));
        await Parallel.ForAsync(0, 120, Cancellation, async (lag, cancellation) =>
            await (await client.Groups.PlanResetAsync($"g{lag}", Position.At(120 - lag), ["orders"], cancellation)).ApplyAsync());
        await using Tab tab = await browser.OpenAsync("http://" + server.HttpAddress, "/console/groups");
        var names = tab.Page.Locator("td.name");
        await Expect(names.First).ToHaveTextAsync("g119");
        await Expect(names).ToHaveCountAsync(100);
        await Expect(tab.Page.Locator("[aria-sort=descending]")).ToHaveTextAsync("Lag");

        await tab.Button("Lag").PressAsync("Enter");
        await Expect(names.First).ToHaveTextAsync("g0");
        await Expect(tab.Button("Lag")).ToBeFocusedAsync();
        await tab.Button("Group").ClickAsync();
        await tab.Button("Show more").ClickAsync();
        await Expect(names).ToHaveTextAsync(Enumerable.Range(0, 120).Select(lag => $"g{lag}"));

        await tab.Field("Filter groups").FillAsync("caught up");
        await tab.Page.ReloadAsync();
        await tab.SeesAsync("1 of 120 groups");
        await Expect(tab.Page.Locator("[aria-sort=ascending]")).ToHaveTextAsync("Group");
        await Expect(names).ToHaveTextAsync(["g0"]);
    }

    [HeavyFact]
    public async Task A_user_sees_traffic_and_connections_only_for_resources_that_it_may_describe()
    {
        using var directory = new TestDirectory();
        var authority = new TestAuthority();
        string node = authority.Write(directory.File("node"), authority.Issue("node", ["127.0.0.1"]));
        await using var server = await ServerProcess.StartAsync(arguments: ["--tls-dir", node, "--super-user", "admin", .. QuickSamples]);
        var tls = TlsOptions.FromDirectory(authority.Write(directory.File("admin"), authority.Issue("admin")));
        await using var admin = new LogBrokerClient(new LogBrokerClientOptions { Servers = server.GrpcAddress, Tls = tls });
        await Shop.WriteAsync(admin, "orders", 1, [Shop.Order(1)]);
        await Shop.WriteAsync(admin, "salaries", 1, Enumerable.Range(0, 50).Select(Shop.Order));
        foreach (string group in (string[])["payroll", "audit"])
        {
            await (await admin.Groups.PlanResetAsync(group, Position.Start, ["orders", "salaries"], Cancellation)).ApplyAsync();
        }

        await admin.Access.SetUserAsync("shop", "a long password", Cancellation);
        await admin.Access.CreateRulesAsync(
        [
            new("User:shop", AccessOperation.Describe, AccessResource.Topic, "orders"),
            new("User:shop", AccessOperation.Describe, AccessResource.Group, "audit"),
        ]);

        await using Tab tab = await browser.OpenAsync("https://" + server.HttpAddress, "/");
        await tab.Field("User").FillAsync("shop");
        await tab.EnterAsync("Password", "a long password");
        await tab.SeesAsync("The group audit has stalled with a lag of 1 record");
        await Expect(tab.Page.Locator(".flow .label")).ToHaveTextAsync(["orders", "audit"]);
        await Expect(Legend(tab, "Lag of groups", "lag")).ToHaveTextAsync("1");
        await tab.SeesAsync("security.protocol=SASL_SSL");
        await CheckLayoutAndAuditAsync(tab, "first-page-restricted");
        await tab.Link("Connections").ClickAsync();
        await tab.SeesAsync("You see only your own connections");
        await tab.Field("Include the console").CheckAsync();
        await Expect(tab.TableRow("logbroker-console").First).ToContainTextAsync("shop");
        await Expect(tab.TableRow("admin")).ToHaveCountAsync(0);
        await tab.Page.GotoAsync("/console/node?id=1");
        await tab.SeesAsync("no permission to Describe the cluster");
    }

    /// <summary>Makes docs/guides/console.png, if LOGBROKER_PICTURE names a file.</summary>
    [HeavyFact]
    public async Task The_screenshot_of_the_first_page_is_saved_on_request()
    {
        string? path = Environment.GetEnvironmentVariable("LOGBROKER_PICTURE");
        Assert.SkipWhen(path is null, "LOGBROKER_PICTURE is not set");
        await using BusyShop shop = await BusyShop.OpenAsync("5s");
        await Wait.ForAsync(TimeSpan.FromMinutes(3), Cancellation);
        await using Tab tab = await browser.OpenAsync(shop.Site, "/");
        await tab.Page.SetViewportSizeAsync(1360, 950);
        await tab.SeesAsync("The group billing is falling behind");
        await tab.SeesAsync("Healthy");
        await Expect(tab.Page.Locator(".plot canvas")).ToHaveCountAsync(6);
        await tab.Page.ScreenshotAsync(new() { Path = path });
    }

    private static Microsoft.Playwright.ILocator Legend(Tab tab, string chart, string line) =>
        tab.Page.Locator(".chart", new() { HasText = chart }).Locator($".legend .{line} dd");

    private static async Task CheckLayoutAndAuditAsync(Tab tab, string name)
    {
        await tab.CheckLayoutAsync(name);
        await tab.AuditAsync();
    }
}
