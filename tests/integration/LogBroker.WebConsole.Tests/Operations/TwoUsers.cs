using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>The same page of a secured cluster in two tabs: one of a read-only user, and one of an administrator.</summary>
public sealed class TwoUsers(SecuredCluster cluster, Tab viewer, Tab admin) : IAsyncDisposable
{
    public Tab Viewer => viewer;

    public Tab Admin => admin;

    /// <summary>The viewer's page cannot learn its permissions, so its buttons stay enabled, and the broker has to refuse.</summary>
    public static async Task<TwoUsers> OpenAsync(Chromium browser, SecuredCluster cluster, string path)
    {
        Tab viewer = await cluster.SignInAsync(browser, "viewer", path);
        await viewer.Page.RouteAsync("**/api/permissions", route => route.AbortAsync());
        await viewer.Page.ReloadAsync();
        return new TwoUsers(cluster, viewer, await cluster.SignInAsync(browser, "admin", path));
    }

    public Task GoAsync(string path) => Task.WhenAll(viewer.Page.GotoAsync(path), admin.Page.GotoAsync(path));

    /// <summary>
    /// Runs an operation as both users. The viewer must be refused at the plan or its confirmation. The administrator's plan must change
    /// nothing until it is confirmed.
    /// </summary>
    /// <param name="open">Leads to the plan.</param>
    /// <param name="plan">A text of the plan.</param>
    /// <param name="verb">The button that confirms it.</param>
    /// <param name="missing">The viewer's missing permission.</param>
    /// <param name="audited">A text of the change's audit event; null if the broker audits none, as for records.</param>
    public async Task DoAsync(Func<Tab, Task> open, string plan, string verb, string missing, string? audited)
    {
        await open(viewer);
        ILocator refusal = viewer.Page.Locator("dialog [role=alert]");
        await Expect(refusal.Or(viewer.Button(verb))).ToBeVisibleAsync();
        if (!await refusal.IsVisibleAsync())
        {
            await viewer.Button(verb).ClickAsync();
        }

        await Expect(refusal).ToContainTextAsync("User:viewer is not authorised: no permission to " + missing);
        await viewer.Page.Keyboard.PressAsync("Escape");
        await Wait.UntilAsync(() => cluster.Audited("viewer", "denied").Any(detail => detail.Contains(missing, StringComparison.Ordinal)));
        Assert.Empty(cluster.Audited("viewer", "changed"));

        bool IsAudited() => cluster.Audited("admin", "changed").Any(detail => detail.Contains(audited!, StringComparison.Ordinal));
        await open(admin);
        await Expect(admin.Page.Locator("dialog")).ToContainTextAsync(plan);
        await admin.CheckLayoutAsync("plan-" + string.Concat(plan.Where(char.IsAsciiLetter).Take(24)));
        Assert.False(audited is not null && IsAudited());
        await admin.Button(verb).ClickAsync();
        await Expect(admin.Page.Locator("dialog")).ToHaveCountAsync(0);
        await Wait.UntilAsync(() => audited is null || IsAudited());
    }

    public async ValueTask DisposeAsync()
    {
        await viewer.DisposeAsync();
        await admin.DisposeAsync();
    }
}
