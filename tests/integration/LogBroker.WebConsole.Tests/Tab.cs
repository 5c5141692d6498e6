using System.Collections.Concurrent;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace LogBroker.WebConsole.Tests;

/// <summary>The console in a browser. A script error, a breach of the Content-Security-Policy or an alert fails the test.</summary>
public sealed class Tab : IAsyncDisposable
{
    public const int WaitLimitMs = 60_000;

    private static readonly string? Screenshots = Environment.GetEnvironmentVariable("LOGBROKER_SCREENSHOTS");
    private static readonly (int Width, int Height)[] Sizes = [(390, 800), (820, 900), (1280, 800)];

    private readonly ConcurrentQueue<string> _faults = new();

    public Tab(IPage page)
    {
        Page = page;
        page.PageError += (_, error) => _faults.Enqueue(error);
        page.Dialog += (_, dialog) => _faults.Enqueue("alert: " + dialog.Message);
        page.Console += (_, message) =>
        {
            if (message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal))
            {
                _faults.Enqueue(message.Text);
            }
        };
    }

    public IPage Page { get; }

    /// <summary>The records of a list.</summary>
    public ILocator Rows => Page.Locator("summary.row");

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    public ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true });

    public ILocator TableRow(string text) => Page.Locator("tbody tr", new() { HasText = text });

    /// <summary>Waits until the page has a text.</summary>
    public Task SeesAsync(string text) => Assertions.Expect(Page.Locator("body")).ToContainTextAsync(text);

    /// <summary>Types into a field and presses Enter.</summary>
    public async Task EnterAsync(string label, string text)
    {
        await Field(label).FillAsync(text);
        await Field(label).PressAsync("Enter");
    }

    /// <summary>The view must fit a phone. With LOGBROKER_SCREENSHOTS it is saved at all sizes, in light and dark.</summary>
    public async Task CheckLayoutAsync(string name)
    {
        foreach ((int width, int height) in Screenshots is null ? Sizes[..1] : Sizes)
        {
            await Page.SetViewportSizeAsync(width, height);
            Assert.True(await Page.EvaluateAsync<int>("document.documentElement.scrollWidth") <= width, $"{name} is wider than {width}px");
            foreach (ColorScheme scheme in Screenshots is null ? [] : (ColorScheme[])[ColorScheme.Dark, ColorScheme.Light])
            {
                await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
                string file = Path.Combine(Screenshots!, $"{name}-{width}-{scheme}.png".ToLowerInvariant());
                await Page.ScreenshotAsync(new() { Path = file, FullPage = true });
            }
        }

        await Page.SetViewportSizeAsync(Sizes[^1].Width, Sizes[^1].Height);
    }

    /// <summary>Has axe check names, roles and contrast.</summary>
    public async Task AuditAsync()
    {
        string[] found = [.. (await Page.RunAxe()).Violations.SelectMany(rule => rule.Nodes.Select(node => $"{rule.Id}: {node.Html}"))];
        Assert.True(found.Length == 0, string.Join('\n', found.Take(10)));
    }

    public async ValueTask DisposeAsync()
    {
        await Page.Context.DisposeAsync();
        Assert.True(_faults.IsEmpty, string.Join('\n', _faults));
    }
}
