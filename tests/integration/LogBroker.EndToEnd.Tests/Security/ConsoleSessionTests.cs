using System.Net;
using System.Net.Http.Json;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The sessions of the web console, and the rights of who has one.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class ConsoleSessionTests(SecuredServer secured)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_session_has_the_rights_of_its_user_and_ends_with_signing_out()
    {
        string user = await secured.UserAsync("console-reader");
        await secured.Admin.Topics.EnsureAsync("console-secret", cancellationToken: Cancellation);

        // A certificate is no session: the console could not act with it.
        using HttpClient http = secured.Http(secured.Authority.Issue("admin"));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(http, "topics"));
        using HttpResponseMessage signedIn = await SignInAsync(http, user);
        string cookie = Assert.Single(signedIn.Headers.GetValues("Set-Cookie"));
        Assert.EndsWith("; path=/; secure; samesite=strict; httponly", cookie);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(http, "export?topic=" + user));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(http, "export?topic=console-secret"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(http, "cluster"));

        (await http.DeleteAsync("/console/api/session", Cancellation)).Dispose();
        http.DefaultRequestHeaders.Add("Cookie", cookie.Split(';')[0]);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(http, "topics"));
    }

    /// <summary>The console calls from the node's address, so it would get round a rule that denies the browser's.</summary>
    [Fact]
    public async Task A_user_with_a_rule_for_a_host_cannot_use_the_console()
    {
        string user = await secured.UserAsync("console-roamer");
        using HttpClient http = secured.Http();
        (await SignInAsync(http, user)).EnsureSuccessStatusCode().Dispose();
        var rule = new AccessRule("User:" + user, AccessOperation.Read, AccessResource.Topic, user);
        await secured.Admin.Access.CreateRulesAsync([rule with { Host = "127.0.0.2", Permission = AccessPermission.Deny }], Cancellation);

        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(http, "topics"));
        using HttpResponseMessage refused = await SignInAsync(http, user);
        Assert.Contains("names a host", await refused.Content.ReadAsStringAsync(Cancellation));
    }

    private static Task<HttpResponseMessage> SignInAsync(HttpClient http, string user) =>
        http.PostAsJsonAsync("/console/api/session", new { user, password = SecuredServer.Password }, Cancellation);

    private static async Task<HttpStatusCode> StatusAsync(HttpClient http, string call)
    {
        using HttpResponseMessage response = await http.GetAsync("/console/api/" + call, Cancellation);
        return response.StatusCode;
    }
}
