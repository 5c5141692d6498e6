using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Kafka's admin API works on the same users, ACLs and quotas as the SDK.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class KafkaAccessTests(SecuredServer secured)
{
    [Fact]
    public async Task Confluent_authenticates_with_a_token_and_administers_users_and_ACLs()
    {
        var config = new AdminClientConfig
        {
            BootstrapServers = secured.Server.KafkaAddress,
            SecurityProtocol = SecurityProtocol.SaslSsl,
            SslCaLocation = secured.AuthorityFile,
            SaslMechanism = SaslMechanism.OAuthBearer,
        };
        using IAdminClient admin = new AdminClientBuilder(config).SetOAuthBearerTokenRefreshHandler(
            (client, _) => client.OAuthBearerSetToken(secured.Provider.Token("admin"), TestProvider.In(3600) * 1000, "admin")).Build();
        var user = new UserScramCredentialUpsertion
        {
            User = "made",
            Password = Encoding.UTF8.GetBytes(SecuredServer.Password),
            ScramCredentialInfo = new() { Mechanism = ScramMechanism.ScramSha512, Iterations = 5000 },
        };
        var rule = new AclBinding
        {
            Pattern = new() { Type = ResourceType.Topic, Name = "made-", ResourcePatternType = ResourcePatternType.Prefixed },
            Entry = new() { Principal = "User:made", Host = "*", Operation = AclOperation.All, PermissionType = AclPermissionType.Allow },
        };
        await admin.AlterUserScramCredentialsAsync([user]);
        await admin.CreateAclsAsync([rule]);

        await using LogBrokerClient made = secured.Client(Credentials.Password("made", SecuredServer.Password));
        await made.Topics.EnsureAsync("made-here");
        var described = Assert.Single((await admin.DescribeUserScramCredentialsAsync(["made"])).UserScramCredentialsDescriptions);
        Assert.Equal(5000, Assert.Single(described.ScramCredentialInfos).Iterations);
        AclBindingFilter filter = rule.ToFilter();
        (filter.PatternFilter.Name, filter.PatternFilter.ResourcePatternType) = ("made-here", ResourcePatternType.Match);
        Assert.Equal([rule], (await admin.DescribeAclsAsync(filter)).AclBindings);
        Assert.Equal([rule], (await admin.DeleteAclsAsync([filter]))[0].AclBindings);
        Assert.Empty(await made.Topics.ListAsync().ToListAsync());
    }

    [Fact]
    public async Task A_new_password_revokes_the_one_from_user_set_and_other_SCRAM_credentials_stay_independent()
    {
        await secured.Admin.Access.SetUserAsync("rotated", SecuredServer.Password);
        await using KafkaConnection admin = await secured.KafkaAsync(secured.Authority.Issue("admin"));
        async Task<IEnumerable<int>> SetAsync(sbyte mechanism)
        {
            byte[] salted = new byte[32 * mechanism];
            var change = new AlterUserScramCredentialsRequest
            {
                Upsertions =
                    [new() { Name = "rotated", Mechanism = mechanism, Iterations = 8192, Salt = salted[..24], SaltedPassword = salted }],
            };
            Assert.Equal(0, (await admin.RequestAsync<AlterUserScramCredentialsResponse>(change, 0)).Results[0].ErrorCode);
            var query = new DescribeUserScramCredentialsRequest { Users = [new() { Name = "rotated" }] };
            var described = await admin.RequestAsync<DescribeUserScramCredentialsResponse>(query, 0);
            return described.Results[0].CredentialInfos.Select(info => (int)info.Mechanism);
        }

        Assert.Equal([2], await SetAsync(2));
        Assert.Equal([1, 2], await SetAsync(1));
        Assert.Equal([1, 2], await SetAsync(2));
    }

    /// <summary>After three failures, no more than five attempts of an address may wait, so some of a burst would be turned away.</summary>
    [Theory]
    [InlineData("PLAIN")]
    [InlineData("SCRAM-SHA-256")]
    [InlineData("SCRAM-SHA-512")]
    public async Task Clients_with_the_previous_password_lock_no_client_out(string mechanism)
    {
        string user = "stale-" + mechanism;
        await secured.Admin.Access.SetUserAsync(user, "the-previous-password");
        await secured.Admin.Access.SetUserAsync(user, SecuredServer.Password);
        Task<short[]> BurstAsync(string password) =>
            Task.WhenAll(Enumerable.Range(0, 12).Select(_ => AuthenticateAsync(mechanism, user, password)));
        for (int burst = 0; burst < 2; burst++)
        {
            Assert.All(await BurstAsync("the-previous-password"), code => Assert.Equal(58, code));
        }

        Assert.All(await BurstAsync(SecuredServer.Password), code => Assert.Equal(0, code));
        await secured.LoggedAsync("previous password", user);
    }

    [Fact]
    public async Task Version_0_of_the_ACL_requests_knows_only_literal_names()
    {
        await using KafkaConnection admin = await secured.KafkaAsync(secured.Authority.Issue("admin"));
        var prefixed = new Protocol.AccessRule("User:old-tool", Protocol.AccessOperation.Read, Protocol.AccessResource.Topic, "old");
        await secured.Admin.Access.CreateRulesAsync([prefixed with { Pattern = Protocol.AccessPattern.Prefixed }]);
        const sbyte Topic = 2;
        object[] rule = ["User:old-tool", "*", (sbyte)3, (sbyte)3];
        object[] success = [(short)0, RawKafka.NullString];
        await admin.ExpectAsync(KafkaApi.CreateAcls, 0, [1, Topic, "old", rule], [0, 1, success]);
        await admin.ExpectAsync(KafkaApi.DescribeAcls, 0, [Topic, "old", rule], [0, success, 1, Topic, "old", 1, rule]);
        await admin.ExpectAsync(KafkaApi.DeleteAcls, 0, [1, Topic, "old", rule], [0, 1, success, 1, success, Topic, "old", rule]);
        await admin.ExpectAsync(KafkaApi.DescribeAcls, 0, [Topic, "old", rule], [0, success, 0]);
    }

    [Fact]
    public async Task The_most_specific_quota_applies()
    {
        await using KafkaConnection admin = await secured.KafkaAsync(secured.Authority.Issue("admin"));
        AlterClientQuotasRequest.EntryData Entry(string? clientId, string key, double value) => new()
        {
            Entity = [new() { EntityType = "user", EntityName = "ranked" }, new() { EntityType = "client-id", EntityName = clientId }],
            Ops = [new() { Key = key, Value = value }],
        };
        var change = new AlterClientQuotasRequest
        {
            Entries = [Entry(null, "producer_byte_rate", 1), Entry("fast", "producer_byte_rate", 1e9), Entry("slow", "unknown", 1)],
        };
        Assert.Equal([0, 0, 42], (await admin.RequestAsync<AlterClientQuotasResponse>(change, 1)).Entries.Select(e => (int)e.ErrorCode));
        var defaults = new DescribeClientQuotasRequest { Components = [new() { EntityType = "client-id", MatchType = 1 }] };
        Assert.Equal(1, Assert.Single((await admin.RequestAsync<DescribeClientQuotasResponse>(defaults, 1)).Entries!).Values[0].Value);

        await using KafkaConnection kafka = await secured.KafkaAsync(secured.Authority.Issue("ranked"));
        foreach (string clientId in (string[])["fast", "slow"])
        {
            kafka.ClientId = clientId;
            ProduceResponse response = await kafka.RequestAsync<ProduceResponse>(new ProduceRequest { Acks = 1 }, 9);
            Assert.Equal(clientId == "slow", response.ThrottleTimeMs > 0);
        }
    }

    [Fact]
    public async Task The_fetch_session_of_another_user_is_not_found()
    {
        string topic = await secured.UserAsync("session");
        await using KafkaConnection owner = await secured.KafkaAsync(secured.Authority.Issue(topic));
        await using KafkaConnection other = await secured.KafkaAsync(secured.Authority.Issue("other"));
        var first = new FetchRequest { SessionEpoch = 0, Topics = [new() { Topic = topic, Partitions = [new()] }] };
        var next = new FetchRequest { SessionEpoch = 1, SessionId = (await owner.RequestAsync<FetchResponse>(first, 12)).SessionId };

        Assert.Equal((short)KafkaError.FetchSessionIdNotFound, (await other.RequestAsync<FetchResponse>(next, 12)).ErrorCode);
        Assert.Equal(0, (await owner.RequestAsync<FetchResponse>(next, 12)).ErrorCode);
    }

    /// <summary>Returns the error code of one SASL exchange on a new connection.</summary>
    private async Task<short> AuthenticateAsync(string mechanism, string user, string password)
    {
        await using KafkaConnection kafka = await secured.KafkaAsync();
        if (Metadata.ScramMechanism.All.FirstOrDefault(known => known.Name == mechanism) is not { } scram)
        {
            return (await SecuredServer.SaslAsync(kafka, mechanism, $"\0{user}\0{password}")).ErrorCode;
        }

        string first = $"n={user},r=nonce";
        string challenge = Encoding.UTF8.GetString((await SecuredServer.SaslAsync(kafka, mechanism, "n,," + first)).AuthBytes);
        string[] values = [.. challenge.Split(',').Select(attribute => attribute[2..])];
        int iterations = int.Parse(values[2], CultureInfo.InvariantCulture);
        byte[] salted =
            Rfc2898DeriveBytes.Pbkdf2(password, Convert.FromBase64String(values[1]), iterations, scram.Algorithm, scram.KeyBytes);
        byte[] clientKey = scram.Hmac(salted, "Client Key"u8);
        string last = $"c=biws,r={values[0]}";
        byte[] signature = scram.Hmac(scram.Hash(clientKey), Encoding.UTF8.GetBytes($"{first},{challenge},{last}"));
        byte[] proof = [.. clientKey.Zip(signature, (a, b) => (byte)(a ^ b))];
        return (await SecuredServer.SaslAsync(kafka, $"{last},p={Convert.ToBase64String(proof)}")).ErrorCode;
    }
}
