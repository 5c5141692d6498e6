using LogBroker.Client;
using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>The console of a node with TLS and identities.</summary>
public sealed class SignInTests(Chromium browser)
{
    [HeavyFact]
    public async Task A_user_logs_in_has_its_own_permissions_and_is_logged_out_when_its_password_changes()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using var directory = new TestDirectory();
        await using var provider = new TestProvider();
        await provider.StartAsync();
        var authority = new TestAuthority();
        string node = authority.Write(directory.File("node"), authority.Issue("node", ["127.0.0.1"]));
        await using ServerProcess server = await ServerProcess.StartAsync(arguments:
            ["--tls-dir", node, "--super-user", "admin", "--auth:tokenissuer", provider.Issuer, "--groups:offsetspartitions", "1"]);
        var tls = TlsOptions.FromDirectory(authority.Write(directory.File("admin"), authority.Issue("admin")));
        await using var admin = new LogBrokerClient(new LogBrokerClientOptions { Servers = server.GrpcAddress, Tls = tls });
        await Shop.WriteAsync(admin, "orders", 1, [Shop.Order(1)]);
        await Shop.WriteAsync(admin, "salaries", 1, [Shop.Record("boss", "plenty")]);
        await admin.Access.SetUserAsync("shop", "a long password", cancellation);
        await admin.Access.CreateRulesAsync([new("User:shop", AccessOperation.Read, AccessResource.Topic, "orders")], cancellation);

        await using Tab tab = await browser.OpenAsync("https://" + server.HttpAddress, "/console/topics/orders");
        await tab.Field("User").FillAsync("shop");
        await tab.EnterAsync("Password", "a wrong password");
        await tab.SeesAsync("the user name or the password is wrong");
        await tab.CheckLayoutAsync("sign-in");
        await tab.EnterAsync("Password", "a long password");
        await Expect(tab.Rows).ToHaveCountAsync(1);
        Assert.Equal("", await tab.Page.EvaluateAsync<string>("document.cookie"));

        await tab.Link("Produce").ClickAsync();
        await Expect(tab.Button("Produce…")).ToBeDisabledAsync();
        await tab.Button("Produce…").PressAsync("Enter");
        await tab.SeesAsync("You have no permission to Write topic orders.");
        await tab.Link("Cluster").ClickAsync();
        await tab.Link("Go to your topics").ClickAsync();
        await Expect(tab.Page.Locator("td.name")).ToHaveTextAsync(["orders"]);

        await admin.Access.SetUserAsync("shop", "another password", cancellation);
        await tab.SeesAsync("Signed out: ");
        await Expect(tab.Page.Locator(".notice")).ToContainTextAsync("password");
        await tab.Button("Use a token instead").ClickAsync();
        await tab.EnterAsync("Access token", provider.Token("admin"));
        await Expect(tab.Page.Locator("td.name")).ToHaveTextAsync(["orders", "salaries"]);
        await tab.Button("Sign out").ClickAsync();
        await tab.SeesAsync("Sign in to node 1");
    }
}
