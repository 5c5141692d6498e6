using System.Net;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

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
    public async Task A_session_ends_with_its_token_unless_the_same_user_presents_another()
    {
        await using KafkaConnection renewed = await secured.KafkaAsync();
        await using KafkaConnection expiring = await secured.KafkaAsync();
        Assert.InRange((await SignInAsync(renewed, Provider.Token("brief"))).SessionLifetimeMs, 3_500_000, 3_630_000);

        // Five seconds are left of the clock skew.
        string brief = Provider.Token("brief", ("exp", TestProvider.In(-25)));
        Assert.InRange((await SignInAsync(expiring, brief)).SessionLifetimeMs, 1, 5_000);
        Assert.InRange((await SignInAsync(renewed, brief)).SessionLifetimeMs, 1, 5_000);
        await SignInAsync(renewed, Provider.Token("brief"));

        Assert.Null(await expiring.ReceiveFrameAsync());
        Assert.Single((await renewed.RequestAsync<MetadataResponse>(new MetadataRequest(), 12)).Brokers);
        Assert.Equal(58, (await SignInAsync(renewed, Provider.Token("admin"))).ErrorCode);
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
