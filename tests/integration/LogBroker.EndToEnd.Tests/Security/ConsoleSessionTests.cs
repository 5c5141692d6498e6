using System.Net;
using System.Net.Http.Json;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The sessions of the web console, and the permissions of their users.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class ConsoleSessionTests(SecuredServer secured)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_session_has_the_permissions_of_its_user_and_ends_at_logout()
    {
        string user = await secured.UserAsync("console-reader");
        await secured.Admin.Topics.EnsureAsync("console-secret", cancellationToken: Cancellation);

        using HttpClient http = secured.Http();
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

    [Fact]
    public async Task A_client_certificate_needs_no_login()
    {
        string user = await secured.UserAsync("console-holder");
        using HttpClient http = secured.Http(secured.Authority.Issue(user));

        Assert.Contains($"\"user\":\"{user}\",\"hasCertificate\":true", await http.GetStringAsync("/console/api/session", Cancellation));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(http, "export?topic=" + user));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(http, "cluster"));
    }

    [Fact]
    public async Task An_ACL_for_a_host_applies_to_the_address_of_the_browser()
    {
        string user = await secured.UserAsync("console-roamer");
        var rule = new AccessRule("User:" + user, AccessOperation.Read, AccessResource.Topic, user);
        await secured.Admin.Access.CreateRulesAsync([rule with { Host = "127.0.0.2", Permission = AccessPermission.Deny }], Cancellation);
        await using var producer = secured.Admin.CreateProducer<string, string>(user);
        await producer.ProduceAsync("k", "v", cancellationToken: Cancellation);
        using HttpClient allowed = secured.Http();
        using var denied = new HttpCaller(secured.Server.HttpAddress, secured.Tls(), "127.0.0.2");
        using HttpResponseMessage signedIn = await SignInAsync(allowed, user);
        (await SignInAsync(denied.Http, user)).EnsureSuccessStatusCode().Dispose();

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(allowed, "export?topic=" + user));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(denied.Http, "export?topic=" + user));
        using var moved = new HttpCaller(secured.Server.HttpAddress, secured.Tls(), "127.0.0.2");
        moved.With("Cookie", signedIn.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
        (await moved.GetAsync("/console/api/topics")).Fails(401, "your address has changed");
    }

    private static Task<HttpResponseMessage> SignInAsync(HttpClient http, string user) =>
        http.PostAsJsonAsync("/console/api/session", new { user, password = SecuredServer.Password }, Cancellation);

    private static async Task<HttpStatusCode> StatusAsync(HttpClient http, string call)
    {
        using HttpResponseMessage response = await http.GetAsync("/console/api/" + call, Cancellation);
        return response.StatusCode;
    }
}
