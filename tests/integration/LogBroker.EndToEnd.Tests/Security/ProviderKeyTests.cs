using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The sources of an identity provider's keys.</summary>
public sealed class ProviderKeyTests
{
    [Fact]
    public Task A_bad_response_keeps_the_known_keys() => Task.WhenAll(
        from response in (string[])["", "{}", "<html>", """{"keys":[]}""", """{"keys":[{"kty":"RSA"}]}"""]
        from usesDiscovery in (bool[])[true, false]
        select KeepsKeysAsync(response, usesDiscovery));

    [Fact]
    public async Task Keys_come_from_a_provider_with_its_own_CA_or_from_a_file()
    {
        using var directory = new TestDirectory();
        var authority = new TestAuthority("issuing", new TestAuthority("root"));
        await using var provider = new TestProvider(authority.Issue("provider", ["127.0.0.1"]));
        await provider.StartAsync();
        File.WriteAllText(directory.File("ca"), authority.Certificate.ExportCertificatePem());
        File.WriteAllText(directory.File("other"), new TestAuthority().Certificate.ExportCertificatePem());
        File.WriteAllText(directory.File("keys"), provider.KeySet());
        async Task<string?> UserWith(TokenOptions options)
        {
            using var tokens = new Tokens(options, TimeProvider.System, NullLogger.Instance);
            return (await tokens.CheckAsync(provider.Token("shop"), default)).Identity?.User;
        }

        Assert.Equal("shop", await UserWith(OptionsOf(provider) with { AuthorityFile = directory.File("ca") }));
        Assert.Equal("shop", await UserWith(OptionsOf(provider) with { Keys = directory.File("keys") }));
        Assert.Null(await UserWith(OptionsOf(provider) with { AuthorityFile = directory.File("other") }));
    }

    [Theory]
    [InlineData("""{"kty":"RSA","kid":"a","n":5,"e":"AQAB"}""")]
    [InlineData("""{"kty":"RSA","kid":"a","n":"!","e":"AQAB"}""")]
    [InlineData("""{"kty":"RSA","kid":"a","x5c":["!"]}""")]
    [InlineData("""{"kty":"RSA","kid":"a","x5c":{},"key_ops":1}""")]
    [InlineData("""{"kty":"EC","kid":"a","crv":"P-256","x":"AA","y":"AA"}""")]
    [InlineData("""{"kty":"EC","kid":"a","crv":"unknown","x":"AA","y":"AA"}""")]
    [InlineData("""{"kty":"OKP","kid":7,"crv":"Ed25519","x":"AA"}""")]
    [InlineData("null")]
    [InlineData("[]")]
    public async Task An_unreadable_key_does_not_spoil_its_key_set(string key)
    {
        await using var provider = new TestProvider();
        await provider.StartAsync();
        provider.BadResponse = provider.KeySet().Replace("[", $"[{key},", StringComparison.Ordinal);
        using var tokens = new Tokens(OptionsOf(provider) with { Keys = provider.Issuer }, TimeProvider.System, NullLogger.Instance);

        Assert.Equal("shop", (await tokens.CheckAsync(provider.Token("shop"), default)).Identity?.User);
    }

    private static TokenOptions OptionsOf(TestProvider provider) => new(provider.Issuer, "logbroker", "sub", TimeSpan.Zero);

    private static async Task KeepsKeysAsync(string response, bool usesDiscovery)
    {
        await using var provider = new TestProvider();
        await provider.StartAsync();
        TokenOptions options = OptionsOf(provider) with { Keys = usesDiscovery ? "" : provider.Issuer + "/keys" };
        using var keys = new ProviderKeys(options, TimeProvider.System, NullLogger.Instance);
        Assert.True(await keys.RefreshAsync());
        provider.BadResponse = response;
        Assert.False(await keys.RefreshAsync());
        Assert.Single(keys.Current);
    }
}
