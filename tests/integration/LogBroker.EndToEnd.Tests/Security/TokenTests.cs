using System.Net;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Tokens of an OpenID Connect provider on every listener.</summary>
[Collection(SecuredDefinition.Name)]
[Guarantee("Every call is authenticated and authorised")]
public sealed class TokenTests(SecuredServer secured)
{
    private TestProvider Provider => secured.Provider;

    [Theory]
    [InlineData("no valid signature")]
    [InlineData("is not for the audience")]
    [InlineData("has no audience")]
    [InlineData("has the issuer")]
    [InlineData("algorithm \"none\"")]
    [InlineData("algorithm \"HS256\"")]
    [InlineData("token expired at")]
    [InlineData("token is not valid before")]
    [InlineData("has no expiry")]
    [InlineData("has no claim")]
    [InlineData("is not a JSON Web Token")]
    public async Task A_bad_token_of_a_super_user_is_refused_with_the_reason(string fault)
    {
        string token = fault switch
        {
            "no valid signature" => Provider.Token("admin", signer: TestProvider.NewKey()),
            "is not for the audience" => Provider.Token("admin", ("aud", "another")),
            "has no audience" => Provider.Token("admin", ("aud", null), clientId: "logbroker"),
            "has the issuer" => Provider.Token("admin", ("iss", "another")),
            "algorithm \"none\"" => Provider.Token("admin", algorithm: "none"),
            "algorithm \"HS256\"" => Provider.Token("admin", algorithm: "HS256"),
            "token expired at" => Provider.Token("admin", ("exp", TestProvider.In(-60))),
            "token is not valid before" => Provider.Token("admin", ("nbf", TestProvider.In(600))),
            "has no expiry" => Provider.Token("admin", ("exp", null)),
            "has no claim" => Provider.Token("admin", ("sub", null)),
            _ => Provider.Token("admin")[..40],
        };

        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(token));
        await using KafkaConnection kafka = await secured.KafkaAsync();
        Assert.Equal("""{"status":"invalid_token"}"""u8.ToArray(), (await SignInAsync(kafka, token)).AuthBytes);
        SaslAuthenticateResponse last = await SecuredServer.SaslAsync(kafka, "\u0001");
        Assert.Equal(58, last.ErrorCode);
        Assert.Contains(fault, last.ErrorMessage, StringComparison.Ordinal);
        await secured.LoggedAsync("http port", fault);
    }

    [Theory]
    [InlineData(null, "shop", "")]
    [InlineData("logbroker", "other", "")]
    [InlineData(null, "other", "the token has no audience, and its client_id \"other\" is not in Auth:TokenClientIds")]
    [InlineData(null, null, "the token has no audience, and its client_id \"\" is not in Auth:TokenClientIds")]
    [InlineData("another", "shop", "the token is not for the audience \"logbroker\"")]
    public async Task A_listed_client_id_stands_in_only_for_a_missing_audience(string? audience, string? clientId, string problem)
    {
        var options = new TokenOptions(Provider.Issuer, "logbroker", "sub", TimeSpan.Zero) { ClientIds = ["billing", "shop"] };
        using var tokens = new Tokens(options, TimeProvider.System, NullLogger.Instance);

        Assert.Equal(problem, (await tokens.CheckAsync(Provider.Token("user", ("aud", audience), clientId: clientId), default)).Problem);
    }

    [Fact]
    public async Task Known_keys_survive_a_provider_outage_and_a_new_key_works_at_once()
    {
        string old = Provider.Token("admin", ("nbf", TestProvider.In(20)));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(old));
        try
        {
            Provider.IsDown = true;
            Provider.Rotate();
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(Provider.Token("admin")));
            Assert.Equal(HttpStatusCode.OK, await StatusAsync(old));
            await secured.LoggedAsync("The identity provider is unreachable");
        }
        finally
        {
            Provider.IsDown = false;
        }

        await using LogBrokerClient client = secured.Client(Credentials.Token(Provider.Token("by-token")));
        Assert.Equal("User:by-token", (await client.Access.WhoAmIAsync()).Principal);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(old));
    }

    [Fact]
    public async Task A_connection_whose_token_has_expired_gets_nothing_but_reauthentication()
    {
        await secured.Admin.Topics.CreateAsync("awaited-with-a-token");
        await using KafkaConnection renewed = await secured.KafkaAsync();
        await using KafkaConnection requesting = await secured.KafkaAsync();
        await using KafkaConnection probing = await secured.KafkaAsync();
        await using KafkaConnection waiting = await secured.KafkaAsync();
        Assert.InRange((await SignInAsync(renewed, Provider.Token("admin"))).SessionLifetimeMs, 3_500_000, 3_630_000);

        // Five seconds are left of the clock skew.
        string brief = Provider.Token("admin", ("exp", TestProvider.In(-25)));
        foreach (KafkaConnection kafka in (KafkaConnection[])[renewed, requesting, probing, waiting])
        {
            Assert.InRange((await SignInAsync(kafka, brief)).SessionLifetimeMs, 1, 5_000);
        }

        // The end of a waiting fetch shows that the token has expired, and that the node has checked its connections since.
        FetchRequest.FetchTopic topic = new() { Topic = "awaited-with-a-token", Partitions = [new() { PartitionMaxBytes = 1_000 }] };
        await waiting.SendAsync(new FetchRequest { MaxWaitMs = 60_000, MinBytes = 1, Topics = [topic] }, 12);
        Assert.Null(await waiting.ReceiveFrameAsync());

        await requesting.SendAsync(new MetadataRequest(), 12);
        Assert.Null(await requesting.ReceiveFrameAsync());
        await probing.SendAsync(new ApiVersionsRequest(), 0);
        Assert.Null(await probing.ReceiveFrameAsync());

        Assert.InRange((await SignInAsync(renewed, Provider.Token("admin"))).SessionLifetimeMs, 3_500_000, 3_630_000);
        Assert.Single((await renewed.RequestAsync<MetadataResponse>(new MetadataRequest(), 12)).Brokers);
        Assert.Equal(58, (await SignInAsync(renewed, Provider.Token("brief"))).ErrorCode);
    }

    [Fact]
    public async Task A_token_with_many_groups_is_accepted_on_every_listener()
    {
        string token = Provider.Token("admin", ("groups", Enumerable.Range(0, 1_240).Select(_ => Guid.NewGuid())));
        Assert.InRange(token.Length, 63 * 1024, 64 * 1024);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(token));
        await using LogBrokerClient client = secured.Client(Credentials.Token(token));
        Assert.Equal("User:admin", (await client.Access.WhoAmIAsync()).Principal);
        await using KafkaConnection kafka = await secured.KafkaAsync();
        Assert.True((await SignInAsync(kafka, token)).SessionLifetimeMs > 0);
    }

    private static Task<SaslAuthenticateResponse> SignInAsync(KafkaConnection kafka, string token) =>
        SecuredServer.SaslAsync(kafka, "OAUTHBEARER", $"n,,\u0001auth=Bearer {token}\u0001\u0001");

    private async Task<HttpStatusCode> StatusAsync(string token)
    {
        using HttpClient http = secured.Http();
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using HttpResponseMessage response = await http.GetAsync("/");
        return response.StatusCode;
    }
}
