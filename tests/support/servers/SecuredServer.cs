using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.Rpc;

namespace LogBroker.TestTools;

/// <summary>A broker with TLS and all three authentication methods. An intermediate CA issues its certificates.</summary>
public sealed class SecuredServer : IAsyncLifetime
{
    /// <summary>The password of every user. Colon, comma, equals sign and umlaut are each special in one of the mechanisms.</summary>
    public const string Password = "wäs:a,well=kept-secret";

    private const string Listeners = "PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0,MTLS://127.0.0.1:0,mesh://127.0.0.1:0";

    private readonly TestDirectory _directory = new();

    public TestAuthority Authority { get; } = new("issuing authority", new TestAuthority("root authority"));

    public TestProvider Provider { get; } = new();

    public ServerProcess Server { get; private set; } = null!;

    public LogBrokerClient Admin { get; private set; } = null!;

    public string NodeDirectory => _directory.File("node");

    public string AuthorityFile => Path.Combine(NodeDirectory, "ca.crt");

    public string AuditFile => Path.Combine(Server.DataDirectory, "audit.jsonl");

    public static string Basic(string user, string password = Password) =>
        "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));

    public async ValueTask InitializeAsync()
    {
        await Provider.StartAsync();
        Authority.Write(NodeDirectory, Authority.Issue("node", ["127.0.0.1"]));
        await StartAsync([]);
    }

    /// <summary>Kills the broker, and starts it with its data on other ports. Not for the broker that tests share.</summary>
    public async Task RestartAsync(params string[] flags)
    {
        await Admin.DisposeAsync();
        await Server.KillAsync();
        await Server.DisposeAsync();
        await StartAsync(flags);
    }

    private async Task StartAsync(string[] flags)
    {
        Server = await ServerProcess.StartAsync(_directory.File("data"), arguments:
        [
            "--tls-dir", NodeDirectory, "--super-user", "admin", "--auth:tokenissuer", Provider.Issuer, "--logging:level", "Debug",
            "--groups:offsetspartitions", "1", "--groups:initialrebalancedelay", "0", "--topicdefaults:partitions", "1",
            "--grpc-listeners", Listeners, "--kafka-listeners", Listeners, "--listener-security", "mesh:SASL_PLAINTEXT",
            "--registry", "127.0.0.1:0", "--queues:partitions", "1", "--transactions:partitions", "1", .. flags,
        ]);
        string admin = Authority.Write(_directory.File("admin"), Authority.Issue("admin"));
        Admin = new LogBrokerClient(new LogBrokerClientOptions { Servers = Server.GrpcAddress, Tls = TlsOptions.FromDirectory(admin) });
    }

    /// <summary>A user with <see cref="Password"/> who may do everything to a topic and a group of its own name.</summary>
    public async Task<string> UserAsync(string name)
    {
        await Admin.Topics.EnsureAsync(name);
        await Admin.Access.SetUserAsync(name, Password);
        var rule = new AccessRule("User:" + name, AccessOperation.All, AccessResource.Topic, name);
        await Admin.Access.CreateRulesAsync([rule, rule with { Resource = AccessResource.Group }]);
        return name;
    }

    public LogBrokerClient Client(Credentials? credentials) => new(new LogBrokerClientOptions
    {
        Servers = Server.GrpcAddress,
        Tls = new() { AuthorityFile = AuthorityFile },
        Credentials = credentials,
    });

    public SslClientAuthenticationOptions Tls(X509Certificate2? own = null) => new()
    {
        TargetHost = "127.0.0.1",
        CertificateChainPolicy = CertificateChecks.PolicyOf(PemFiles.ReadCertificates(AuthorityFile)),
        ClientCertificateContext = own is null ? null : SslStreamCertificateContext.Create(own, [Authority.Certificate], offline: true),
    };

    public GrpcChannel Channel(X509Certificate2? own = null) =>
        GrpcChannel.ForAddress("https://" + Server.GrpcAddress, new() { Tls = () => Tls(own), ConnectTimeout = TestClient.CallTime });

    public HttpClient Http(X509Certificate2? own = null) =>
        new(new SocketsHttpHandler { SslOptions = Tls(own), UseProxy = false }) { BaseAddress = new("https://" + Server.HttpAddress) };

    public static async Task<NetworkStream> ConnectAsync(string address)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPEndPoint.Parse(address));
        return new NetworkStream(socket, ownsSocket: true);
    }

    public static async Task<SslStream> ConnectAsync(string address, SslClientAuthenticationOptions tls)
    {
        var stream = new SslStream(await ConnectAsync(address));
        await stream.AuthenticateAsClientAsync(tls);
        return stream;
    }

    public async Task<KafkaConnection> KafkaAsync(X509Certificate2? own = null) => new(await ConnectAsync(Server.KafkaAddress, Tls(own)));

    /// <summary>Handshake and first message of SASL.</summary>
    public static async Task<SaslAuthenticateResponse> SaslAsync(KafkaConnection kafka, string mechanism, string message)
    {
        Assert.Equal(0, (await kafka.RequestAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = mechanism }, 1)).ErrorCode);
        return await SaslAsync(kafka, message);
    }

    public static Task<SaslAuthenticateResponse> SaslAsync(KafkaConnection kafka, string message) =>
        kafka.RequestAsync<SaslAuthenticateResponse>(new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(message) }, 2);

    /// <summary>Waits for a line of the broker's log that has all of these.</summary>
    public Task LoggedAsync(params string[] parts) => Server.WaitForErrorAsync(line => parts.All(line.Contains), TestClient.CallTime);

    /// <summary>Checks that no secret of the tests appears in the broker's output, metrics, configuration, command line or files.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await AssertNoSecretsAsync();
        }
        finally
        {
            await Admin.DisposeAsync();
            await Server.DisposeAsync();
            await Provider.DisposeAsync();
            _directory.Dispose();
        }
    }

    public async Task AssertNoSecretsAsync()
    {
        using HttpClient http = Http(Authority.Issue("admin"));
        string key = File.ReadAllLines(Path.Combine(NodeDirectory, "tls.key"))[2];

        // The Base64 form of a password depends on the length of the user name before it. Every token begins with {"alg".
        string[] secrets = ["kept-secret", key, "eyJhbGci", .. ((string[])["a", "ab", "abc"]).Select(user => Basic(user)[^20..^4])];
        string shown = string.Join('\n', Server.ErrorLines.Concat(Server.OutputLines))
            + await http.GetStringAsync("/metrics/detail")
            + string.Join('\n', await Admin.Cluster.ListConfigAsync())
            + (OperatingSystem.IsLinux() ? File.ReadAllText($"/proc/{Server.ProcessId}/cmdline") : "");
        Assert.All(secrets, secret => Assert.DoesNotContain(secret, shown, StringComparison.Ordinal));

        // Windows has no grep, and locks the files that the broker has open.
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        string[] patterns = [.. secrets.SelectMany(secret => (string[])["-e", secret])];
        ProgramResult inFiles = await ProgramRun.RunAsync("grep", ["-rlFs", .. patterns, Server.DataDirectory]);
        Assert.Equal("", inFiles.Output);
    }
}

/// <summary>Tests that share a secured broker, one after the other.</summary>
[CollectionDefinition(Name)]
public sealed class SecuredDefinition : ICollectionFixture<SecuredServer>
{
    public const string Name = "a secured broker";
}
