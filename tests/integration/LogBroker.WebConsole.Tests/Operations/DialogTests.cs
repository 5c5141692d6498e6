using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;
using Position = LogBroker.Client.Position;

namespace LogBroker.WebConsole.Tests;

/// <summary>What every dialog does about a typing error, a double click, a plan that is out of date, and a lost response.</summary>
public sealed class DialogTests(Chromium browser, Shop shop)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_time_or_a_size_needs_a_unit_and_shows_how_it_was_read()
    {
        await using Tab tab = await OpenTopicAsync("units", "settings");
        (string Key, string Typed, string Shown, bool IsValid)[] cases =
        [
            ("retention.ms", "1M", "M could mean minutes or months", false),
            ("retention.ms", "30", "30 needs a unit", false),
            ("retention.ms", "0", "0 needs a unit", false),
            ("retention.ms", "1h 30", "needs a unit", false),
            ("retention.ms", "1 month", "month is not a unit", false),
            ("retention.ms", "1,5h", "Write a number with a unit", false),
            ("retention.ms", "1m", "Read as: 1 minute.", true),
            ("retention.ms", "1.5d 30min", "Read as: 1 day 12 hours 30 minutes.", true),
            ("retention.bytes", "100", "100 needs a unit", false),
            ("retention.bytes", "1M", "Read as: 1 MiB (1,048,576 bytes).", true),
            ("segment.ms", "forever", "Write a number with a unit", false),
            ("retention.ms", "Forever", "Read as: forever.", true),
        ];
        foreach (var ofKey in cases.GroupBy(one => one.Key).Reverse())
        {
            await tab.Page.Keyboard.PressAsync("Escape");
            await tab.Button("Change " + ofKey.Key).ClickAsync();
            foreach ((_, string typed, string shown, bool isValid) in ofKey)
            {
                await tab.Field("New value").FillAsync(typed);
                await Expect(tab.Page.Locator(".reading")).ToContainTextAsync(shown);
                Assert.Equal(isValid, await tab.Page.Locator("dialog form").EvaluateAsync<bool>("form => form.checkValidity()"));
            }
        }

        await tab.CheckLayoutAsync("duration-field");
        await tab.AuditAsync();
        await tab.Field("New value").PressAsync("Enter");
        await tab.SeesAsync("Changed retention.ms to forever");
        Assert.Equal("-1", await SettingAsync("units", "retention.ms"));

        // The form changes no other setting, and shows the topic's own value.
        await tab.Button("Change segment.ms").ClickAsync();
        await tab.EnterAsync("New value", "36h");
        await tab.SeesAsync("Changed segment.ms to 1 day 12 hours");
        Assert.Equal("-1", await SettingAsync("units", "retention.ms"));
        await tab.Button("Change segment.ms").ClickAsync();
        await Expect(tab.Field("New value")).ToHaveValueAsync("36h");
        await tab.Page.Keyboard.PressAsync("Escape");

        // The largest value of a setting is more than a JavaScript number holds.
        await tab.Button("Change max.compaction.lag.ms").ClickAsync();
        await Expect(tab.Field("New value")).ToHaveValueAsync($"{long.MaxValue}ms");

        await tab.Page.GotoAsync("/console/topics/units/partitions");
        await tab.Button("Purge…").ClickAsync();
        await tab.EnterAsync("Delete the records before", "@-1M");
        await tab.SeesAsync("could mean minutes or months");
        await tab.EnterAsync("Delete the records before", "@-30");
        await tab.SeesAsync("\"@-30\" needs a unit");
    }

    [HeavyFact]
    public async Task The_second_click_of_a_double_click_does_not_apply_the_plan()
    {
        await using Tab tab = await OpenTopicAsync("twice", "partitions");
        await tab.Button("Purge…").ClickAsync();

        // The second click comes when the plan is there, on its button, and later than any delay.
        await tab.Button("Show the plan").ClickAsync();
        await tab.Button("Delete records").HoverAsync();
        await tab.Page.Mouse.DownAsync(new() { ClickCount = 2 });
        await tab.Page.Mouse.UpAsync(new() { ClickCount = 2 });
        Assert.Null(await tab.Page.Locator("dialog form").GetAttributeAsync("aria-busy"));

        // A double tap is two single clicks. The browser's clock stands still, so the second one comes at once.
        await tab.Button("Back").ClickAsync();
        await tab.Button("Show the plan").HoverAsync();
        await tab.Page.Clock.InstallAsync();
        await tab.Page.Clock.PauseAtAsync(DateTime.UtcNow.AddMinutes(1));
        await tab.Button("Show the plan").ClickAsync();
        await tab.Button("Delete records").ClickAsync(new() { Force = true });
        Assert.Null(await tab.Page.Locator("dialog form").GetAttributeAsync("aria-busy"));
        Assert.Equal(0, (await shop.Client.ListOffsetsAsync("twice", Position.Start, null, Cancellation))[0].Offset);

        await tab.Page.Clock.ResumeAsync();
        await tab.Button("Delete records").ClickAsync();
        await tab.SeesAsync("Deleted 20 records");
    }

    [HeavyFact]
    public async Task A_reset_is_shown_again_after_the_offsets_change_but_not_after_new_records()
    {
        await using Tab tab = await OpenTopicAsync("moved", "records");
        await CommitAsync("movers", "moved", 16);
        await tab.Page.GotoAsync("/console/group?id=movers");
        await tab.SeesAsync("Lag in records4");
        await tab.Button("Reset offsets…").ClickAsync();
        await tab.EnterAsync("To", "end");
        await tab.SeesAsync("skips 4");

        await CommitAsync("movers", "moved", 1);
        await tab.Button("Reset offsets").ClickAsync();
        await tab.SeesAsync("has changed since it was shown");
        await tab.SeesAsync("skips 19");
        await tab.CheckLayoutAsync("changed-plan");
        Assert.Equal(1, (await shop.Client.Groups.GetCommittedAsync("movers", Cancellation))[0].Offset);

        await Shop.WriteAsync(shop.Client, "moved", 1, [Shop.Order(99)]);
        await tab.Button("Reset offsets").ClickAsync();
        await tab.SeesAsync("Reset 1 partition");
        Assert.Equal(20, (await shop.Client.Groups.GetCommittedAsync("movers", Cancellation))[0].Offset);
    }

    [HeavyFact]
    public async Task A_setting_is_shown_again_after_another_one_has_changed()
    {
        await using Tab tab = await OpenTopicAsync("prices", "settings");
        await SetAsync("prices", "cleanup.policy", "compact");
        await tab.Button("Change cleanup.policy").ClickAsync();
        await tab.EnterAsync("New value", "delete");
        await tab.SeesAsync("retention now applies, and deletes even the newest record of a key");
        await tab.SeesAsync("Nothing is due for deletion now.");

        await SetAsync("prices", "retention.ms", "0");
        await tab.Button("Change anyway").ClickAsync();
        await tab.SeesAsync("Deletes prices: up to 20 of 20 records");
        await tab.CheckLayoutAsync("changed-setting");
        await tab.AuditAsync();
        Assert.Equal("compact", await SettingAsync("prices", "cleanup.policy"));
    }

    [HeavyFact]
    public async Task A_running_change_cannot_be_cancelled_and_its_failure_is_shown_after_the_page_is_left()
    {
        await using Tab tab = await OpenTopicAsync("slow", "records");
        await tab.Field("Topic").GetByText("Settings").ClickAsync();
        await tab.Button("Change segment.bytes").ClickAsync();
        await tab.Page.Keyboard.PressAsync("Escape");
        await Expect(tab.Button("Change segment.bytes")).ToBeFocusedAsync();

        var held = new TaskCompletionSource<IRoute>();
        await tab.Page.RouteAsync("**/api/topic-setting?*", held.SetResult);
        await tab.Button("Change segment.bytes").ClickAsync();
        await tab.EnterAsync("New value", "1MiB");
        IRoute request = await held.Task;
        await Expect(tab.Button("Cancel")).ToBeDisabledAsync();
        await tab.Page.Keyboard.PressAsync("Escape");
        await tab.Page.Keyboard.PressAsync("Escape");
        await Expect(tab.Page.Locator("dialog")).ToContainTextAsync("This cannot be cancelled");

        await tab.Page.GoBackAsync();
        await Expect(tab.Page.Locator("dialog")).ToHaveCountAsync(0);
        await shop.Client.Topics.DeleteAsync("slow", cancellationToken: Cancellation);
        await request.ContinueAsync();
        await Expect(tab.Page.Locator(".toasts .bad")).ToContainTextAsync("Change segment.bytes of slow: Failed.");
        await Expect(tab.Page.Locator(".toasts .good")).ToHaveCountAsync(0);
        await tab.CheckLayoutAsync("failed-toast");
        await tab.Button("Dismiss").ClickAsync();
        await Expect(tab.Page.Locator(".toasts div")).ToHaveCountAsync(0);
    }

    [HeavyFact]
    public async Task After_a_lost_response_the_change_is_said_to_have_perhaps_happened()
    {
        await using Tab tab = await OpenTopicAsync("lost", "produce");
        await tab.Page.RouteAsync("**/api/record?*", LoseResponseAsync);
        await tab.Field("Value").FillAsync("once");
        await tab.Button("Produce…").ClickAsync();
        await tab.Button("Write").ClickAsync();
        await Expect(tab.Page.Locator("dialog")).ToContainTextAsync("The record may have been written");
        await tab.CheckLayoutAsync("lost-response");
        Assert.Equal(21, (await shop.Client.ListOffsetsAsync("lost", Position.End, null, Cancellation))[0].Offset);
        await tab.Button("Cancel").ClickAsync();
        await Expect(tab.Page.Locator("main")).ToContainTextAsync("The record may have been written");
        await tab.Button("Produce…").ClickAsync();
        await tab.SeesAsync("The previous attempt may have written its record");

        // A plan changes nothing, so its lost response raises no such doubt.
        await tab.Page.GotoAsync("/console/topics/lost/partitions");
        await tab.Page.RouteAsync("**/api/purge?*", LoseResponseAsync, new() { Times = 1 });
        await tab.Button("Purge…").ClickAsync();
        await tab.Button("Show the plan").ClickAsync();
        await Expect(tab.Page.Locator("dialog [role=alert]")).ToContainTextAsync("does not respond");
        await Expect(tab.Page.Locator("dialog")).Not.ToContainTextAsync("may have happened");
    }

    [HeavyFact]
    public async Task A_change_that_times_out_is_said_to_have_perhaps_happened()
    {
        await using Tab tab = await OpenTopicAsync("late", "settings");
        var sent = new TaskCompletionSource();
        await tab.Page.RouteAsync("**/api/topic-setting?*", _ => sent.SetResult());
        await tab.Page.Clock.InstallAsync();
        await tab.Button("Change segment.bytes").ClickAsync();
        await tab.EnterAsync("New value", "1MiB");
        await sent.Task;
        await tab.Page.Clock.FastForwardAsync("01:00");
        await Expect(tab.Page.Locator("dialog")).ToContainTextAsync("The change may have happened");
        await Expect(tab.Button("Cancel")).ToBeEnabledAsync();
    }

    [HeavyFact]
    public async Task The_focus_stays_nearby_when_the_button_of_a_cancelled_dialog_is_gone()
    {
        await using Tab tab = await OpenTopicAsync("focus", "partitions");
        await tab.Button("Purge…").ClickAsync();
        await tab.Page.Locator("main button.caution").EvaluateAsync("button => button.remove()");
        await tab.Button("Cancel").ClickAsync();
        await Expect(tab.Button("Add partitions…")).ToBeFocusedAsync();
    }

    /// <summary>The broker gets the request, and the browser gets no response.</summary>
    private static async Task LoseResponseAsync(IRoute route)
    {
        await route.FetchAsync();
        await route.AbortAsync("connectionreset");
    }

    private async Task<Tab> OpenTopicAsync(string topic, string tab)
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, topic, 1, Enumerable.Range(0, 20).Select(Shop.Order));
        return await browser.OpenAsync(site, $"/console/topics/{topic}/{tab}");
    }

    private async Task CommitAsync(string group, string topic, long offset) =>
        await (await shop.Client.Groups.PlanResetAsync(group, Position.At(offset), [topic], Cancellation)).ApplyAsync(false, Cancellation);

    private async Task SetAsync(string topic, string key, string value) =>
        await shop.Client.Topics.UpdateAsync(topic, new Dictionary<string, string> { [key] = value }, [], false, Cancellation);

    private async Task<string> SettingAsync(string topic, string key) =>
        (await shop.Client.Topics.GetAsync(topic, Cancellation)).Config.Single(entry => entry.Key == key).Value;
}
