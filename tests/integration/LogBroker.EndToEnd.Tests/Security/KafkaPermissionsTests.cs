using LogBroker.Kafka;
using LogBroker.Server.Kafka;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// The table <see cref="KafkaPermissions"/> is complete. <see cref="PermissionsTests"/> checks that the handlers enforce it.
/// </summary>
public sealed class KafkaPermissionsTests
{
    [Fact]
    public void Every_api_is_in_the_permissions_table() => Assert.All(KafkaApis.All, versions => KafkaPermissions.Of(versions.Api));

    [Fact]
    public void An_api_missing_from_the_permissions_table_is_an_error() =>
        Assert.Throws<InvalidOperationException>(() => KafkaPermissions.Of((KafkaApi)short.MaxValue));

    [Fact]
    public void Only_the_apis_that_precede_authentication_allow_anonymous_clients() => Assert.Equal(
        [KafkaApi.SaslHandshake, KafkaApi.ApiVersions, KafkaApi.SaslAuthenticate],
        KafkaApis.All.Select(versions => versions.Api).Where(api => KafkaPermissions.Of(api).AllowsAnonymous).Order());
}
