using System.Text;

namespace LogBroker.Client.Tests;

/// <summary>The profile file, and the settings that override it. No test here connects.</summary>
public sealed class ProfileTests : IAsyncLifetime
{
    private const string Profiles = ".config/logbroker/profiles.json";

    private readonly UserHome _home = new();

    public async ValueTask InitializeAsync() =>
        (await _home.RunAsync("profile set shop -s a.test,b.test --user shop --password-stdin", "secret \r\n")).MustSucceed();

    public ValueTask DisposeAsync()
    {
        _home.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task TheFirstProfileIsCurrentUntilAnotherIsChosen()
    {
        (await _home.RunAsync("profile set plain -s c.test")).MustSucceed();
        Assert.True(_home.IsPrivate(Profiles));
        File.WriteAllText(_home[Profiles], File.ReadAllText(_home[Profiles]), Encoding.Unicode);
        Assert.Equal("plain\tfalse\tc.test\t\t\nshop\ttrue\ta.test,b.test\tsystem\tshop\n", (await _home.RunAsync("profile list")).Output);
        (await _home.RunAsync("profile use plain")).MustSucceed();
        Assert.Equal("c.test", Complete(new()).Servers);
        (await _home.RunAsync("profile delete plain")).MustSucceed();
        Assert.Null(Complete(new()).Servers);
        Assert.Equal(3, (await _home.RunAsync("profile use plain")).ExitCode);
    }

    [Fact]
    public void AStoredPasswordIsUsedOnlyForItsUserAndServers()
    {
        Assert.Equal("secret ", Complete(new() { Servers = "B.test:7070" }).Password);
        Assert.NotNull(Complete(new()).ToOptions().Tls);
        Assert.Null(Complete(new() { Servers = "a.test,c.test" }).Password);
        Assert.Null(Complete(new() { User = "other" }).Password);
        Assert.Null(Complete(new() { TlsDirectory = "admin" }).Password);
        Assert.Throws<ArgumentException>(() => Complete(new() { Servers = "c.test" }, "shop"));
        _home.Variables["LOGBROKER_SERVERS"] = "c.test";
        _home.Variables["LOGBROKER_TOKEN"] = "of-c";
        Assert.Equal(new ClientProfile { Servers = "c.test", Token = "of-c" }, Complete(new()));
        Assert.Equal(new ClientProfile { Servers = "a.test,b.test", User = "shop", Password = "secret " }, Complete(new(), "shop"));
    }

    [Theory]
    [InlineData("--tls", "needs its servers")]
    [InlineData("-s a:b", "is not HOST:PORT")]
    [InlineData("-s a.test --tls-dir ~/none", "not a readable directory")]
    [InlineData("-s a.test --tls-ca ~/none", "does not exist")]
    [InlineData("-s a.test --user u --password-stdin", "is empty")]
    [InlineData("-s a.test --user u:secret", "has a colon")]
    [InlineData("-s a.test --user u --password secret", "unknown option")]
    [InlineData("-s a.test --user u secret", "unexpected argument")]
    public async Task BadInputChangesNothing(string options, string words)
    {
        string before = File.ReadAllText(_home[Profiles]);
        CliCall call = await _home.RunAsync("profile set shop " + options);
        Assert.Contains(words, call.Error);
        Assert.DoesNotContain("secret", call.Error);
        Assert.Equal((2, before), (call.ExitCode, File.ReadAllText(_home[Profiles])));
    }

    [Theory]
    [InlineData("""{"profiles": {"p": {"tls": tru, "password": "secret"}}}""")]
    [InlineData("""{"profiles": {"p": {"servers": "a.test", "pasword": "secret"}}}""")]
    [InlineData("""{"profiles": {"p": null}}""")]
    public async Task ADamagedFileIsNamedAndNotQuoted(string text)
    {
        File.WriteAllText(_home[Profiles], text);
        string message = Assert.Throws<InvalidDataException>(() => Complete(new())).ToString();
        Assert.Contains("profiles.json", message);
        Assert.DoesNotContain("secret", message);
        (await _home.RunAsync("version")).MustSucceed();
    }

    private ClientProfile Complete(ClientProfile given, string? name = null) => given.Complete(name, _home.Variable);
}
