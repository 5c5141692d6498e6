using System.Net;
using System.Text;
using LogBroker.Metadata;
using LogBroker.Server.Kafka;
using LogBroker.Server.Security;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The SCRAM exchange, with the example of RFC 7677, section 3, and the delays after failures.</summary>
public sealed class ScramTests
{
    private const string Own = "rOprNGfwEbeRWgbNEkqO";
    private const string Servers = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private const string Salt = "W22ZaJ0SNY7soEsUEjb6gQ==";
    private const string First = $"r={Own}{Servers},s={Salt},i=4096";

    private static readonly ScramMechanism Scram = ScramMechanism.All[0];
    private static readonly ScramCredential Credential = Scram.CredentialOf("pencil", Convert.FromBase64String(Salt), 4096);
    private static readonly AccessState State = AccessState.Empty.With([new AccessChange.OfUser("user", Scram, Credential)]);

    [Fact]
    public async Task The_exchange_matches_the_example_of_the_RFC()
    {
        (string response, AuthResult? proof) = await FinishAsync($"c=biws,r={Own}{Servers},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
        Assert.Equal(("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", "User:user"), (response, proof!.Identity!.Principal));
    }

    /// <summary>Nonce and header are checked (redpanda #3015), and old librdkafka may double its part (kcat #462).</summary>
    [Theory]
    [InlineData($"c=biws,r={Own}{Own}{Servers}", "pencil", true)]
    [InlineData($"c=biws,r={Own}{Servers}", "eraser", false)]
    [InlineData($"c=biws,r={Own}", "pencil", false)]
    [InlineData($"c=eSws,r={Own}{Servers}", "pencil", false)]
    public async Task The_final_message_must_match_the_first(string last, string password, bool isTaken)
    {
        byte[] salted = System.Security.Cryptography.Rfc2898DeriveBytes.Pbkdf2(password, Credential.Salt, 4096, Scram.Algorithm, 32);
        byte[] key = Scram.Hmac(salted, "Client Key"u8);
        byte[] signature = Scram.Hmac(Scram.Hash(key), Encoding.UTF8.GetBytes($"n=user,r={Own},{First},{last}"));
        (_, AuthResult? proof) = await FinishAsync($"{last},p={Convert.ToBase64String([.. key.Zip(signature, (a, b) => (byte)(a ^ b))])}");
        Assert.Equal(isTaken, proof!.Identity is not null);
    }

    [Theory]
    [InlineData("")]
    [InlineData("n,,n=,r=abc")]
    [InlineData("n,a=admin,n=user,r=abc")]
    [InlineData("p=tls-unique,,n=user,r=abc")]
    public async Task A_malformed_first_message_gets_an_error_response(string message) =>
        Assert.Contains("must be n,,n=USER", (await Exchange().StepAsync(message, default)).Proof!.Problem, StringComparison.Ordinal);

    [Fact]
    public async Task An_unknown_user_has_the_same_salt_each_time() =>
        Assert.Equal(await Exchange().StepAsync("n,,n=nobody,r=a", default), await Exchange().StepAsync("n,,n=nobody,r=a", default));

    [Fact]
    public void Unknown_users_have_the_salts_and_iterations_of_the_tools_in_use()
    {
        ScramCredential ofJava = Scram.CredentialOf("pencil", [.. "1abcdefghijklmnopqrstuvwxy"u8], 4096);
        AccessState state = AccessState.Empty.With([new AccessChange.OfUser("java", Scram, ofJava)]);
        var passwords = new Passwords(() => state, (_, _) => null, TimeProvider.System);
        ScramCredential[] Decoys() => [.. Enumerable.Range(0, 200).Select(n => passwords.Find($"nobody-{n}", Scram))];
        Assert.All(Decoys(), d => Assert.Matches("^4096 [0-9a-z]{22,26}$", $"{d.Iterations} {Encoding.UTF8.GetString(d.Salt)}"));

        state = state.With("abc".Select(user => new AccessChange.OfUser($"{user}", Scram, Scram.CredentialOf("pencil"))));
        Assert.InRange(Decoys().Count(decoy => decoy is { Iterations: 8192, Salt.Length: 24 }), 130, 170);
        Assert.Equal(4096, passwords.Find("java", ScramMechanism.All[1]).Iterations);
    }

    [Theory]
    [InlineData("user")]
    [InlineData("nobody")]
    public async Task Failures_take_the_same_time_and_after_three_every_attempt_waits(string user)
    {
        var time = new FakeTimeProvider();
        var passwords = new Passwords(() => State, (_, _) => null, time);
        for (int i = 0; i < 3; i++)
        {
            Task<AuthResult> failure = passwords.CheckAsync(user, $"wrong-{i}", IPAddress.Loopback, default);
            time.Advance(TimeSpan.FromMilliseconds(99));
            Assert.False(failure.IsCompleted);
            time.Advance(TimeSpan.FromMilliseconds(1));
            Assert.Null((await failure).Identity);
        }

        Task<AuthResult>[] slowed =
            [.. Enumerable.Range(0, 6).Select(_ => passwords.CheckAsync(user, "pencil", IPAddress.Loopback, default))];
        time.Advance(TimeSpan.FromMilliseconds(999));
        Assert.DoesNotContain(slowed[..5], attempt => attempt.IsCompleted);
        Assert.True(await slowed[5] is { Identity: null, IsRetriable: true });
        Assert.NotNull((await passwords.CheckAsync("user", "pencil", IPAddress.IPv6Loopback, default)).Identity);
    }

    [Theory]
    [InlineData("user", "previous previous previous previous guess-1 guess-2", false)]
    [InlineData("user", "guess-1 guess-2 guess-1 guess-2 guess-1 guess-2", false)]
    [InlineData("nobody", "guess-1 guess-2 guess-1 guess-2 guess-1 guess-2", false)]
    [InlineData("user", "guess-1 previous guess-2 guess-1 guess-3", true)]
    [InlineData("nobody", "guess-1 previous guess-2", true)]
    public async Task The_previous_password_and_a_repeated_one_are_refused_but_not_counted_as_failures(
        string user, string tried, bool isLimited)
    {
        var time = new FakeTimeProvider();
        ScramCredential previous = Scram.CredentialOf("previous");
        var passwords = new Passwords(() => State, (name, _) => name == "user" ? previous : null, time);
        foreach (string password in tried.Split(' '))
        {
            Task<AuthResult> failure = passwords.CheckAsync(user, password, IPAddress.Loopback, default);
            time.Advance(TimeSpan.FromMilliseconds(99));
            Assert.False(failure.IsCompleted);
            time.Advance(TimeSpan.FromMilliseconds(1));
            AuthResult result = await failure.WaitAsync(TimeSpan.FromSeconds(30));
            Assert.Equal((null, "the user name or the password is wrong"), (result.Identity, result.Problem));
        }

        Task<AuthResult>[] next =
            [.. Enumerable.Range(0, 6).Select(_ => passwords.CheckAsync(user, "guess-1", IPAddress.Loopback, default))];
        time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(isLimited, (await next[5].WaitAsync(TimeSpan.FromSeconds(30))).IsRetriable);
    }

    private static ScramExchange Exchange() =>
        new(Scram, new(() => State, (_, _) => null, TimeProvider.System), IPAddress.Loopback) { Nonce = Servers };

    private static async Task<(string, AuthResult?)> FinishAsync(string last)
    {
        ScramExchange exchange = Exchange();
        Assert.Equal(First, (await exchange.StepAsync($"n,,n=user,r={Own}", default)).Answer);
        return await exchange.StepAsync(last, default);
    }
}
