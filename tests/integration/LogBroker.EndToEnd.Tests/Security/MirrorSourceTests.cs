using LogBroker.Mirror.Source;
using LogBroker.Mirror.Source.Client;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The mirror's Kafka client against a secured LogBroker.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class MirrorSourceTests(SecuredServer secured)
{
    [Theory]
    [InlineData("PLAIN")]
    [InlineData("SCRAM-SHA-256")]
    [InlineData("SCRAM-SHA-512")]
    public async Task A_user_fetches_by_topic_id_and_may_not_list_ACLs(string mechanism)
    {
        string user = await secured.UserAsync("source-" + mechanism);
        await using KafkaSource source = Open(user, mechanism);
        SourceTopic topic = Assert.Single((await source.GetMetadataAsync(default)).Topics, topic => topic.Name == user);
        Assert.NotEqual(Guid.Empty, topic.Id);
        var position = new FetchPosition(new(user, 0), 0, topic.Partitions[0].LeaderEpoch, topic.Id);
        using SourceFetch fetch = await source.FetchAsync(topic.Partitions[0].Leader, [position], new(100, 100, TimeSpan.Zero), default);
        Assert.Equal([(position.Partition, 0L)], fetch.Partitions.Select(fetched => (fetched.Partition, fetched.HighWatermark)));
        Assert.Equal(SourceFailure.Authorization, (await Assert.ThrowsAsync<SourceException>(() => source.GetAclsAsync(default))).Failure);
    }

    [Fact]
    public async Task A_super_user_lists_ACLs_quotas_and_users()
    {
        string user = await secured.UserAsync("source-listed");
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.ProducerByteRate, 10);
        using var directory = new TestDirectory();
        string admin = secured.Authority.Write(directory.File("admin"), secured.Authority.Issue("admin"));
        File.AppendAllText($"{admin}/tls.key", File.ReadAllText($"{admin}/tls.crt"));
        await using KafkaSource source = Open(["security.protocol=SSL", $"ssl.keystore.location={admin}/tls.key"]);

        var acl = new SourceAcl(SourceResourceType.Group, user, IsPrefix: false, "User:" + user, "*", SourceOperation.All, IsDeny: false);
        Assert.Contains(acl, (await source.GetAclsAsync(default))!);
        Assert.Contains(user, (await source.GetScramUsersAsync(default))!);
        SourceQuota quota = Assert.Single((await source.GetQuotasAsync(default))!, q => q.Entity.GetValueOrDefault("user") == user);
        Assert.Equal(10, quota.Values["producer_byte_rate"]);
        await secured.Admin.Access.DeleteQuotaAsync(new(user), QuotaKeys.ProducerByteRate);
    }

    [Theory]
    [InlineData("kafka", "security.protocol=SSL or SASL_SSL")]
    [InlineData("kafka.mesh", "security.protocol=SASL_PLAINTEXT")]
    [InlineData("grpc.plaintext", "Kafka port")]
    public async Task A_wrong_port_is_named(string listener, string advice)
    {
        await using var source = KafkaSource.Open(secured.Server.Ready.Fields[listener], null);
        SourceException thrown = await Assert.ThrowsAsync<SourceException>(() => source.GetMetadataAsync(default));
        Assert.Contains(advice, thrown.Message, StringComparison.Ordinal);
    }

    private KafkaSource Open(string user, string mechanism) => Open(
    [
        "security.protocol=SASL_SSL", "sasl.mechanism=" + mechanism,
        $"sasl.jaas.config=Module required username=\"{user}\" password=\"{SecuredServer.Password}\";",
    ]);

    private KafkaSource Open(string[] properties)
    {
        using var directory = new TestDirectory();
        File.WriteAllLines(directory.File("source.properties"), [.. properties, "ssl.truststore.location=" + secured.AuthorityFile]);
        return KafkaSource.Open(secured.Server.KafkaAddress, directory.File("source.properties"));
    }
}
