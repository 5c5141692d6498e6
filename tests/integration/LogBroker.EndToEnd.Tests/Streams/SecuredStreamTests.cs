using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Rpc;
using static LogBroker.EndToEnd.Tests.RawFetchStream;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A stream on a direct connection has TLS, and the identity, the ACLs and the quotas of its call.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class SecuredStreamTests(SecuredServer secured)
{
    [Fact]
    public async Task No_record_is_sent_after_the_permission_was_revoked()
    {
        string user = await secured.UserAsync("direct-revoked");
        await using GrpcChannel channel = secured.Channel(secured.Authority.Issue(user));
        using RawFetchStream stream = await FollowAsync(channel, user);
        await secured.Admin.Access.CreateRulesAsync(
            [new("User:" + user, AccessOperation.Read, AccessResource.Topic, user) { Permission = AccessPermission.Deny }]);
        await ProduceAsync(user);
        Assert.Contains("not authorised", (await Assert.ThrowsAsync<RpcException>(stream.NextAsync)).Message, StringComparison.Ordinal);
        await secured.LoggedAsync(user, "not authorised");
    }

    [Fact]
    public async Task The_stream_ends_with_its_token()
    {
        string user = await secured.UserAsync("direct-brief");
        await using GrpcChannel channel = secured.Channel();

        // Eight seconds are left of the clock skew.
        string token = secured.Provider.Token(user, ("exp", TestProvider.In(-22)));
        using var stream = new RawFetchStream(channel, headers: new Rpc.Metadata { { "authorization", "Bearer " + token } });
        await stream.UntilDirectAsync(user);
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(stream.NextAsync)).StatusCode);
        await Wait.UntilAsync(() => File.ReadLines(secured.AuditFile).Any(line => line.Contains(user) && line.Contains("has expired")));
    }

    [Fact]
    public async Task Stream_bytes_count_against_the_quota_of_the_caller()
    {
        string user = await secured.UserAsync("direct-greedy");
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.ConsumerByteRate, 1);
        await using GrpcChannel channel = secured.Channel(secured.Authority.Issue(user));
        using RawFetchStream stream = await FollowAsync(channel, user);
        Task next = stream.NextAsync();
        await ProduceAsync(user);
        await using var kafka = await secured.KafkaAsync(secured.Authority.Issue(user));
        var fetch = new SampleRequests(user, "", default).Of(KafkaApi.Fetch);
        Assert.True(await kafka.RequestAsync<FetchResponse>(fetch, 12) is { Responses: [], ThrottleTimeMs: > 0 });
        Assert.False(next.IsCompleted);
        await secured.Admin.Access.DeleteQuotaAsync(new(user), QuotaKeys.ConsumerByteRate);
        await next;
    }

    [Fact]
    public async Task A_caller_with_a_quota_of_connections_gets_no_ticket()
    {
        string user = await secured.UserAsync("direct-frugal");
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.MaxConnections, 3);
        await using GrpcChannel channel = secured.Channel(secured.Authority.Issue(user));
        using var stream = new RawFetchStream(channel);
        await stream.PingAsync(user);
        Assert.Null(await stream.TicketAsync());
    }

    /// <summary>A stream that has got one record on its direct connection.</summary>
    private async Task<RawFetchStream> FollowAsync(GrpcChannel channel, string topic)
    {
        await ProduceAsync(topic);
        var stream = new RawFetchStream(channel);
        await stream.UntilDirectAsync(topic);
        await stream.SendAsync(new() { Add = { Partition(1, topic) }, CreditBytes = 1 << 24 });
        Assert.Equal(500_000, Assert.Single(TestClient.Records((await stream.NextAsync())[0].Batches)).Value.Length);
        return stream;
    }

    private async Task ProduceAsync(string topic)
    {
        await using Producer<string, string> producer = secured.Admin.CreateProducer<string, string>(topic);
        await producer.ProduceAsync("k", new string('v', 500_000));
    }
}
