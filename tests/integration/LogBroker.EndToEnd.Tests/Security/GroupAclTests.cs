using System.Net;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>ACLs for the groups of an identity provider, on a node whose claim is set and removed.</summary>
[Guarantee("Every call is authenticated and authorised")]
public sealed class GroupAclTests : IAsyncLifetime
{
    private static readonly AccessRule Allow = new("Group:sales", AccessOperation.Read, AccessResource.Topic, "orders");
    private static readonly AccessRule Deny = Allow with { Principal = "Group:interns", Permission = AccessPermission.Deny };

    private readonly SecuredServer _secured = new();

    public ValueTask InitializeAsync() => _secured.InitializeAsync();

    public ValueTask DisposeAsync() => _secured.DisposeAsync();

    [Fact]
    public async Task Group_ACLs_apply_on_every_listener_while_the_claim_is_set_and_no_token_escapes_a_DENY()
    {
        await _secured.Admin.Topics.CreateAsync("orders");
        await using (Producer producer = _secured.Admin.CreateProducer())
        {
            await producer.ProduceAsync("orders", new ProducerRecord("placed"u8.ToArray()));
        }

        await _secured.Admin.Access.CreateRulesAsync([Allow]);
        await _secured.LoggedAsync("Group:sales", "until Auth:TokenGroupsClaim is set");
        Assert.False(await MayReadAsync("sales"));
        var refusal = await Assert.ThrowsAnyAsync<LogBrokerException>(() => _secured.Admin.Access.CreateRulesAsync([Deny]));
        Assert.Contains("needs the same Auth:TokenGroupsClaim on every node", refusal.Message, StringComparison.Ordinal);

        await _secured.RestartAsync("--auth:tokengroupsclaim", "groups");
        await _secured.Admin.Access.CreateRulesAsync([Deny, Allow with { Principal = "Group:admin", Name = "other" }]);
        await _secured.LoggedAsync("Group:interns", "passwords and certificates have no groups");
        Assert.True(await MayReadAsync([.. Enumerable.Range(0, 1_200).Select(_ => $"{Guid.NewGuid()}"), "sales"]));
        Assert.False(await MayReadAsync("sales", "interns"));
        Assert.False(await MayReadAsync("admin"));
        await ReauthenticateAsync();

        await _secured.RestartAsync();
        await using LogBrokerClient locked = _secured.Client(Credentials.Token(Token("sales")));
        refusal = await Assert.ThrowsAnyAsync<LogBrokerException>(() => locked.Access.WhoAmIAsync());
        Assert.Contains("this node accepts no token", refusal.Message, StringComparison.Ordinal);
        await _secured.Admin.Access.DeleteRulesAsync(new AccessRuleFilter { Principal = Deny.Principal });
        Assert.False(await MayReadAsync("sales"));
    }

    private static async Task<bool> MayReadAsync(KafkaConnection kafka, string token)
    {
        Assert.Equal(0, (await SecuredServer.SaslAsync(kafka, "OAUTHBEARER", $"n,,\u0001auth=Bearer {token}\u0001\u0001")).ErrorCode);
        var request = new FetchRequest { Topics = [new() { Topic = "orders", Partitions = [new() { PartitionMaxBytes = 1_000 }] }] };
        FetchResponse response = await kafka.RequestAsync<FetchResponse>(request, 12);
        return response.Responses[0].Partitions[0].ErrorCode != (short)KafkaError.TopicAuthorizationFailed;
    }

    private string Token(params string[] groups) => _secured.Provider.Token("ann", ("groups", groups));

    private async Task ReauthenticateAsync()
    {
        await using KafkaConnection kafka = await _secured.KafkaAsync();
        Assert.False(await MayReadAsync(kafka, Token()));
        Assert.True(await MayReadAsync(kafka, Token("sales")));
        Assert.False(await MayReadAsync(kafka, Token("support")));

        await using LogBrokerClient client = _secured.Client(Credentials.Token(Token("sales", "support")));
        Assert.Equal(["sales", "support"], (await client.Access.WhoAmIAsync()).Groups);
    }

    /// <summary>Asks through Kafka's protocol, gRPC, and HTTP, which passes the caller on with a ticket. They must agree.</summary>
    private async Task<bool> MayReadAsync(params string[] groups)
    {
        string token = Token(groups);
        await using KafkaConnection kafka = await _secured.KafkaAsync();
        bool mayRead = await MayReadAsync(kafka, token);

        await using LogBrokerClient client = _secured.Client(Credentials.Token(token));
        Exception? failure = await Record.ExceptionAsync(
            async () => await client.ReadAsync("orders", Position.Start, Position.End).ToArrayAsync());
        Assert.Equal(mayRead ? null : ErrorCode.NotAuthorized, (failure as LogBrokerException)?.Reason);

        using HttpClient http = _secured.Http();
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using HttpResponseMessage response = await http.GetAsync("/v1/topics/orders/records");
        Assert.Equal(mayRead ? HttpStatusCode.OK : HttpStatusCode.Forbidden, response.StatusCode);
        return mayRead;
    }
}
