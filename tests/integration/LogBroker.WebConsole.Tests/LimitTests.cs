using System.Net;
using System.Net.Http.Json;
using System.Text;
using LogBroker.HttpApi;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.WebConsole.Tests;

/// <summary>Sessions and streams are bounded. No browser is needed for that.</summary>
public sealed class LimitTests(Shop shop)
{
    [Fact]
    public async Task A_session_ends_after_an_idle_hour_and_after_twelve_busy_ones()
    {
        var time = new FakeTimeProvider();
        await using var console = new ConsoleApplication(new TrustingNode(), time, NullLogger.Instance);
        (string idle, string busy) = (await SignInAsync(console, "ann"), await SignInAsync(console, "ann"));
        for (int halfHours = 1; halfHours <= 25; halfHours++)
        {
            time.Advance(TimeSpan.FromMinutes(30));
            Assert.Equal(halfHours <= 24, await IsSignedInAsync(console, busy));
            Assert.False(halfHours == 3 && await IsSignedInAsync(console, idle));
        }
    }

    [Fact]
    public async Task A_session_over_the_limit_ends_only_the_oldest_one_of_the_same_user()
    {
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMilliseconds(1) };
        await using var console = new ConsoleApplication(new TrustingNode(), time, NullLogger.Instance);
        List<string> cookies = [await SignInAsync(console, "bob")];
        for (int i = 0; i < 17; i++)
        {
            cookies.Add(await SignInAsync(console, "ann"));
        }

        bool[] areIn = await Task.WhenAll(cookies.Select(cookie => IsSignedInAsync(console, cookie)));
        Assert.Equal([true, false, .. Enumerable.Repeat(true, 16)], areIn);
    }

    [Fact]
    public async Task A_browser_that_returns_later_learns_why_its_session_has_ended()
    {
        var time = new FakeTimeProvider();
        await using var console = new ConsoleApplication(new TrustingNode(), time, NullLogger.Instance);
        string cookie = await SignInAsync(console, "ann");
        time.Advance(TimeSpan.FromHours(2));
        Assert.Contains("the session has expired", await DescribeSessionAsync(console, cookie));
        Assert.Contains("may have restarted", await DescribeSessionAsync(console, cookie + "0"));
        Assert.Contains("\"signOutReason\":null", await DescribeSessionAsync(console, ""));
    }

    [HeavyFact]
    public async Task The_seventeenth_tail_is_refused_until_a_browser_leaves()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using var http = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { BaseAddress = new(await shop.SiteAsync()) };
        var responses = new List<HttpResponseMessage>();
        async Task<bool> FollowsAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/console/api/tail?topic=orders");
            request.Content = JsonContent.Create(new { });
            responses.Add(await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation));
            return responses[^1].IsSuccessStatusCode;
        }

        try
        {
            for (int i = 0; i < 16; i++)
            {
                await Wait.UntilAsync(FollowsAsync);
            }

            Assert.False(await FollowsAsync());
            Assert.Equal(HttpStatusCode.ServiceUnavailable, responses[^1].StatusCode);
            Assert.Contains("orders", await http.GetStringAsync("/console/api/topics", cancellation));
            responses.First(response => response.IsSuccessStatusCode).Dispose();
            await Wait.UntilAsync(FollowsAsync);
        }
        finally
        {
            responses.ForEach(response => response.Dispose());
        }
    }

    private static async Task<string> SignInAsync(ConsoleApplication console, string user)
    {
        DefaultHttpContext call = SessionCall(HttpMethods.Post);
        call.Features.Set<IHttpMaxRequestBodySizeFeature>(new BodyLimit());
        call.Request.ContentType = "application/json";
        call.Request.Body = new MemoryStream(Encoding.UTF8.GetBytes($$"""{"token":"{{user}}"}"""));
        await console.ServeAsync(call);
        return call.Response.Headers.SetCookie.ToString().Split(';')[0];
    }

    private static async Task<bool> IsSignedInAsync(ConsoleApplication console, string cookie) =>
        (await DescribeSessionAsync(console, cookie)).Contains("\"user\":\"", StringComparison.Ordinal);

    private static async Task<string> DescribeSessionAsync(ConsoleApplication console, string cookie)
    {
        DefaultHttpContext call = SessionCall(HttpMethods.Get);
        using var response = new MemoryStream();
        (call.Request.Headers.Cookie, call.Response.Body) = (cookie, response);
        await console.ServeAsync(call);
        return Encoding.UTF8.GetString(response.ToArray());
    }

    private static DefaultHttpContext SessionCall(string method) => new() { Request = { Method = method, Path = "/console/api/session" } };

    /// <summary>Takes every token for the name of a user. Nothing connects to its address: these tests make no call to a broker.</summary>
    private sealed record TrustingNode(string Name = "") : IConsoleHost, IConsoleUser
    {
        public string Key => Name;

        public IUserAccess Access => throw new NotSupportedException();

        public int NodeId => 1;

        public string Version => "1";

        public IEnumerable<(string Key, string Value, string Documentation)> OptionalTopicSettings => [];

        public IReadOnlyList<string> Methods => ["token"];

        public bool IsSuperUser(string user) => false;

        public NodeEndpoint FindEndpoint() => new("127.0.0.1:1", "127.0.0.1:1", UsesTls: true, AuthorityFile: null);

        public Task<Result<IConsoleUser>> SignInAsync(HttpContext request, string authorization) =>
            Task.FromResult<Result<IConsoleUser>>(new TrustingNode(authorization));

        public Task<Result<IConsoleUser>> AuthenticateAsync(HttpContext request) => throw new NotSupportedException();

        public bool HasCertificate(HttpContext request) => false;

        public BrokerError? Revalidate() => null;

        public bool MayCallFrom(HttpContext request) => true;

        public IForwardedCaller? Forward() => null;
    }

    private sealed class BodyLimit : IHttpMaxRequestBodySizeFeature
    {
        public bool IsReadOnly => false;

        public long? MaxRequestBodySize { get; set; }
    }
}
