using LogBroker.WebConsole.Tests;
using Microsoft.Playwright;

[assembly: CollectionBehavior(DisableTestParallelization = true)]
[assembly: AssemblyFixture(typeof(Chromium))]
[assembly: AssemblyFixture(typeof(Shop))]
[assembly: AssemblyFixture(typeof(SecuredCluster))]

namespace LogBroker.WebConsole.Tests;

/// <summary>One headless browser for all tests, started by the first that needs it.</summary>
public sealed class Chromium : IAsyncDisposable
{
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public Chromium()
    {
        // Brokers must be healthy on a nearly full disk too, and run too briefly to gain from JIT recompilation.
        Environment.SetEnvironmentVariable("LOGBROKER__Storage__DiskLowWatermark", "1%");
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCountThreshold", "1000");
    }

    /// <summary>A tab with cookies and storage of its own.</summary>
    public async Task<Tab> OpenAsync(string site, string path, string? timeZone = null)
    {
        _playwright ??= await Playwright.CreateAsync();
        _browser ??= await _playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = FindProgram(),

            // No name resolves, so the browser reaches nothing but the brokers of the tests.
            Args = ["--disable-gpu", "--disable-quic", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
        });
        Assertions.SetDefaultExpectTimeout(Tab.WaitLimitMs);
        IBrowserContext context = await _browser.NewContextAsync(new()
        {
            BaseURL = site,
            IgnoreHTTPSErrors = true,
            TimezoneId = timeZone,
            ViewportSize = new() { Width = 1280, Height = 800 },
        });
        context.SetDefaultTimeout(Tab.WaitLimitMs);
        var tab = new Tab(await context.NewPageAsync());
        await tab.Page.GotoAsync(path);
        return tab;
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _playwright?.Dispose();
    }

    /// <summary>The headless shell is cheaper, because the full browser builds an invisible window for each test.</summary>
    private static string FindProgram() => ((string[])["chromium-headless-shell", "chromium"])
        .SelectMany(name => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Select(d => Path.Combine(d, name)))
        .FirstOrDefault(File.Exists)
        ?? throw new FileNotFoundException("chromium is not on PATH; tests/integration/LogBroker.WebConsole.Tests/run.sh installs it");
}
