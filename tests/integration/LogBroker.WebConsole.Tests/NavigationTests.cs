using LogBroker.Client;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>The keyboard, the navigation on a phone, and the defaults of a new topic.</summary>
public sealed class NavigationTests(Chromium browser, Shop shop)
{
    [HeavyFact]
    public async Task An_order_is_found_with_the_keyboard_only()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/settings");
        IKeyboard keys = tab.Page.Keyboard;
        await tab.SeesAsync("Console:Enabled");
        await keys.PressAsync("?");
        await Expect(tab.Page.Locator("dialog")).ToContainTextAsync("gtTopics");
        await tab.CheckLayoutAsync("keys");
        await tab.AuditAsync();
        await keys.PressAsync("Escape");
        await keys.TypeAsync("gt");
        await Expect(tab.Link("orders")).ToBeVisibleAsync();
        await keys.TypeAsync("/orders");
        await Expect(tab.TableRow("")).ToHaveCountAsync(1);
        await keys.PressAsync("Escape");
        await keys.TypeAsync("j\n");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("orders");
        if (!tab.Page.Url.EndsWith("/records", StringComparison.Ordinal))
        {
            await keys.PressAsync("]");
        }

        await Expect(tab.Rows).ToHaveCountAsync(50);
        await keys.TypeAsync("jjjk");
        await keys.PressAsync("ArrowDown");
        await Expect(tab.Rows.Nth(2)).ToBeFocusedAsync();
        await keys.TypeAsync("/A-4711\n");
        await Expect(tab.Rows).ToHaveCountAsync(1);
        await keys.PressAsync("Escape");
        await keys.TypeAsync("j\n");
        await Expect(tab.Field("Value")).ToContainTextAsync("\"id\": \"A-4711\"");
        await keys.PressAsync("]");
        await tab.SeesAsync("This topic is not a table");
    }

    [HeavyFact]
    public async Task A_phone_reaches_every_page_and_a_new_topic_gets_the_defaults_that_its_form_shows()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/topics");
        await tab.Page.SetViewportSizeAsync(390, 800);
        await Expect(tab.Link("Access")).ToBeHiddenAsync();
        await tab.Button("More").ClickAsync();
        await tab.CheckLayoutAsync("more");
        await tab.Page.SetViewportSizeAsync(390, 800);
        await tab.AuditAsync();
        await tab.Link("Access").ClickAsync();
        await tab.SeesAsync("stored but not enforced");
        await tab.CheckLayoutAsync("users-none");

        await tab.Link("Topics").ClickAsync();
        await tab.Button("New topic").ClickAsync();
        await Expect(tab.Field("Keep records for")).ToHaveAttributeAsync("placeholder", "7 days (default)");
        string? partitions = await tab.Field("Partitions").GetAttributeAsync("placeholder");
        await tab.CheckLayoutAsync("topic-defaults");
        await tab.Field("Keep records for").FillAsync("12 h");
        await tab.EnterAsync("Name", "defaulted");
        await tab.SeesAsync("Created defaulted");
        TopicDescription created = await shop.Client.Topics.GetAsync("defaulted", TestContext.Current.CancellationToken);
        Assert.Equal($"{created.Partitions.Count} (default)", partitions);
        Assert.Equal("43200000", created.Config.Single(entry => entry.Key == "retention.ms").Value);
    }
}
