using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The record routes of a broker with authentication.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class HttpSecurityTests(SecuredServer secured)
{
    [Theory]
    [InlineData("password")]
    [InlineData("token")]
    [InlineData("certificate")]
    public async Task A_caller_has_its_own_permissions(string method)
    {
        string user = await secured.UserAsync("http-" + method);
        await secured.Admin.Topics.EnsureAsync("http-secret", spec => spec.Config["cleanup.policy"] = "compact");
        await secured.Admin.Access.CreateRulesAsync([new("User:" + user, AccessOperation.Describe, AccessResource.Topic, "http-secret")]);
        await using var producer = secured.Admin.CreateProducer<string, string>("http-secret");
        await producer.ProduceAsync("k", "secret");
        using HttpCaller http = method switch
        {
            "password" => Caller().With("Authorization", SecuredServer.Basic(user)),
            "token" => Caller().With("Authorization", "Bearer " + secured.Provider.Token(user)),
            _ => new HttpCaller(secured.Server.HttpAddress, secured.Tls(secured.Authority.Issue(user))),
        };

        await http.WriteAsync(user, "mine");
        Assert.Equal("mine", (await http.GetAsync($"topics/{user}/records")).Values);
        HttpResult written = await http.PostAsync("topics/http-secret/records/raw?key=k", "v");
        written.Fails(403, $"User:{user} is not authorised: no permission to Write");
        Assert.Equal("none", written["written"]);
        (await http.PostAsync("topics/http-secret/records/lines?keyField=k", """{"k":1}""")).Fails(403, "no permission to Write");
        string[] reads =
            ["topics/http-secret/records", "topics/http-secret/records?limit=1", "topics/http-secret/events", "tables/http-secret?key=k"];
        foreach (string path in reads)
        {
            (await http.GetAsync(path)).Fails(403, "no permission to Read");
        }

        (await http.PostAsync("queues/http-secret/jobs")).Fails(403, "NOT_AUTHORIZED");
        (await http.PostAsync("queues/http-secret/jobs/http-secret~0~0~1~0~w/accept")).Fails(403, "NOT_AUTHORIZED");
    }

    [Theory]
    [InlineData("")]
    [InlineData("Basic aHR0cDp3cm9uZw==")]
    [InlineData("Ticket 1 00")]
    public async Task A_caller_without_valid_credentials_gets_nothing(string header)
    {
        using HttpCaller http = Caller().With("Authorization", header);
        (await http.GetAsync("topics/t/records")).Fails(401, "UNAUTHENTICATED");
        (await http.GetAsync("openapi.json")).Fails(401, "UNAUTHENTICATED");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stream_ends_with_its_password_or_its_permission(bool changesPassword)
    {
        string user = await secured.UserAsync($"http-follower-{changesPassword}");
        using HttpCaller http = Caller().With("Authorization", SecuredServer.Basic(user));
        using HttpCaller.EventReader events = await http.FollowAsync($"topics/{user}/events");
        var reading = new AccessRule("User:" + user, AccessOperation.Read, AccessResource.Topic, user);
        await (changesPassword
            ? secured.Admin.Access.SetUserAsync(user, "another password")
            : secured.Admin.Access.CreateRulesAsync([reading with { Permission = AccessPermission.Deny }]));
        await using var producer = secured.Admin.CreateProducer<string, string>(user);
        await producer.ProduceAsync("k", "too late");

        var last = await events.NextAsync();
        Assert.Equal("failure", last.EventType);
        Assert.Contains(changesPassword ? "UNAUTHENTICATED" : "NOT_AUTHORIZED", last.Data);
    }

    [Fact]
    public async Task A_write_waits_for_the_quota_of_its_user()
    {
        string user = await secured.UserAsync("http-loud");
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.ProducerByteRate, 10);
        using HttpCaller http = Caller().With("Authorization", SecuredServer.Basic(user));
        using var admin = new HttpCaller(secured.Server.HttpAddress, secured.Tls(secured.Authority.Issue("admin")));
        async Task<string?> ThrottledAsync() => (await admin.GetAsync("/metrics")).Body.Split('\n').FirstOrDefault(
            line => line.StartsWith("logbroker_throttle_seconds_total{quota=\"producer_byte_rate\"}", StringComparison.Ordinal));
        string? before = await ThrottledAsync();
        async Task WriteTwiceAsync()
        {
            await http.WriteAsync(user, new string('x', 10_000));
            await http.WriteAsync(user, "waits");
        }

        Task writes = WriteTwiceAsync();
        await Wait.UntilAsync(async () => await ThrottledAsync() != before);
        await admin.WriteAsync(user, "passes");
        Assert.False(writes.IsCompleted);
        await secured.Admin.Access.DeleteQuotaAsync(new(user), QuotaKeys.ProducerByteRate);
        await writes;
    }

    [Theory]
    [InlineData("http-greedy-key", "tables/http-greedy-key?key=k")]
    [InlineData("http-greedy-record", "topics/http-greedy-record/records?limit=1")]
    public async Task A_read_waits_for_the_quota_of_its_user(string user, string path)
    {
        await secured.Admin.Topics.EnsureAsync(user, spec => spec.Config["cleanup.policy"] = "compact");
        await secured.UserAsync(user);
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.ConsumerByteRate, 10);
        using HttpCaller http = Caller().With("Authorization", SecuredServer.Basic(user));
        using var admin = new HttpCaller(secured.Server.HttpAddress, secured.Tls(secured.Authority.Issue("admin")));
        async Task<string?> ThrottledAsync() => (await admin.GetAsync("/metrics")).Body.Split('\n').FirstOrDefault(
            line => line.StartsWith("logbroker_throttle_seconds_total{quota=\"consumer_byte_rate\"}", StringComparison.Ordinal));
        (await http.PostAsync($"topics/{user}/records/raw?key=k", new string('x', 10_000))).Ok();
        (await http.GetAsync(path)).Ok();
        string? before = await ThrottledAsync();

        Task<HttpResult> second = http.GetAsync(path);
        await Wait.UntilAsync(async () => await ThrottledAsync() != before);
        (await admin.GetAsync(path)).Ok();
        Assert.False(second.IsCompleted);
        await secured.Admin.Access.DeleteQuotaAsync(new(user), QuotaKeys.ConsumerByteRate);
        (await second).Ok();
    }

    [Fact]
    public async Task The_connections_of_an_address_count_against_its_quota()
    {
        string user = await secured.UserAsync("http-crowd");
        await secured.Admin.Access.SetQuotaAsync(new QuotaEntity(Ip: "127.0.0.7"), QuotaKeys.MaxConnections, 1);
        using HttpCaller first = Caller("127.0.0.7").With("Authorization", SecuredServer.Basic(user));
        using HttpCaller second = Caller("127.0.0.7").With("Authorization", SecuredServer.Basic(user));

        await first.WriteAsync(user, "a");
        (await second.GetAsync($"topics/{user}/records")).Fails(503, "is used up");
        (await second.GetAsync("/healthz/live")).Ok();
        await first.WriteAsync(user, "b");
    }

    [Fact]
    public async Task Only_the_open_connections_of_a_user_count_and_a_browser_may_try_again()
    {
        string user = await secured.UserAsync("http-functions");
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.MaxConnections, 1);
        using HttpCaller second = Caller("127.0.0.9").With("Authorization", SecuredServer.Basic(user));
        using (HttpCaller first = Caller("127.0.0.8").With("Authorization", SecuredServer.Basic(user)))
        {
            await first.WriteAsync(user, "a");
            (await second.GetAsync($"topics/{user}/records")).Fails(503, "is used up");
            Assert.StartsWith(": ", (await second.With("Accept", "text/event-stream").GetAsync($"topics/{user}/events")).Ok().Body);
        }

        await Wait.UntilAsync(async () => (await second.PostAsync($"topics/{user}/records/raw")).Status == 200);
    }

    private HttpCaller Caller(string from = "127.0.0.1") => new(secured.Server.HttpAddress, secured.Tls(), from);
}
