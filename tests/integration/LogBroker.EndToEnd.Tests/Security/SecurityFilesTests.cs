using System.Security.Cryptography.X509Certificates;
using System.Text;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Configuration and files of a secured node: what is refused, and what happens when they change.</summary>
public sealed class SecurityFilesTests : IDisposable
{
    private const string Cluster = "--cluster 1@127.0.0.1:17071,2@127.0.0.1:17072,3@127.0.0.1:17073";

    private readonly TestDirectory _directory = new();
    private readonly TestAuthority _authority = new();

    public SecurityFilesTests()
    {
        _authority.Write(_directory.File("good"), _authority.Issue("node", ["127.0.0.1"], node: 1));
        _authority.Write(_directory.File("expired"), _authority.Issue("node", ["127.0.0.1"], fromDay: -2, untilDay: -1));
        _authority.Write(_directory.File("foreign"), new TestAuthority("foreign").Issue("node", ["127.0.0.1"]));
        _authority.Write(_directory.File("pods"), _authority.Issue("node", ["*.pods.test"]));
        File.WriteAllLines(_directory.File("cut.key"), File.ReadAllLines(_directory.File("good/tls.key"))[..^2]);
        File.WriteAllText(
            _directory.File("reversed.crt"),
            _authority.Certificate.ExportCertificatePem() + File.ReadAllText(_directory.File("good/tls.crt")));
    }

    [Theory]
    [InlineData("--tls-dir ./missing", "tls.crt does not exist")]
    [InlineData("--tls-dir ./expired", "tls.crt expired at")]
    [InlineData("--tls-dir ./good --host 127.0.0.2", "is not for the host 127.0.0.2; it names 127.0.0.1")]
    [InlineData("--tls-dir ./good --tls-key ./expired/tls.key", "is not the RSA or ECDSA key of")]
    [InlineData("--tls-dir ./good --tls-key ./good/tls.crt", "has no private key")]
    [InlineData("--tls-cert ./good/tls.crt", "--tls-key")]
    [InlineData($"--tls-dir ./good --node-id 2 {Cluster}", "is that of node 1, not of node 2")]
    [InlineData($"--tls-dir ./foreign {Cluster}", "not a trusted authority")]
    [InlineData($"--tls-dir ./good --peer-tls prefer --peer 0.0.0.0:17071 {Cluster}", "peers are not authenticated")]
    [InlineData("--super-user admin", "has no effect without TLS")]
    [InlineData("--tls-dir ./good --auth:methods none --super-user admin", "has no effect without authentication")]
    [InlineData("--host 127.0.0.1:7070", "without a port")]
    [InlineData("--tls-dir ./good --auth:methods token", "needs Auth:TokenIssuer")]
    [InlineData("--tls-dir ./good --auth:methods password,none", "is not an authentication method")]
    [InlineData("--tls-dir ./good --auth:tokenissuer http://login.example", "https")]
    [InlineData("--tls-dir ./good --auth:methods none --http 0.0.0.0:7080", "--insecure")]
    [InlineData("--tls-dir ./good --tls:clients false --http 0.0.0.0:7080", "--insecure")]
    [InlineData("--tls-dir ./good --host 127.0.0.1 --kafka-listeners PLAINTEXT://:19092", "--insecure")]
    [InlineData("--tls-dir ./good --grpc-listeners out://127.0.0.2:17070", "is not for the host 127.0.0.2")]
    [InlineData("--tls-dir ./good --auth:methods password --listener-security default:MTLS", "no way to authenticate")]
    [InlineData("--auth:methods none --listener-security default:SASL_PLAINTEXT", "no way to authenticate")]
    [InlineData("--kafka-listeners SSL://127.0.0.1:19092", "the listener ssl uses SSL")]
    [InlineData("--kafka-listeners out://127.0.0.1:7070", "listens already")]
    [InlineData("--kafka-listeners 127.0.0.1:19092", "NAME://HOST:PORT")]
    [InlineData("--kafka-listeners a://127.0.0.1:0,A://127.0.0.1:0", "twice")]
    [InlineData("--kafka-listeners a=b://127.0.0.1:0", "letters, digits")]
    [InlineData("--insecure true --kafka-listeners out://:19092", "that clients can connect to")]
    [InlineData("--listeners:advertisedgrpc out://log.example:7070", "is not a listener")]
    [InlineData("--listener-security out:SSL", "is not a listener")]
    [InlineData("--listener-security default:SASL", "is not a security protocol")]
    [InlineData("--tls-dir ./good --tls-key ./cut.key", "is cut off")]
    [InlineData("--tls-dir ./good --tls-cert ./reversed.crt", "put that certificate first")]
    [InlineData("--tls-dir ./pods --peer 127.0.0.1:17071 --cluster 1@a.pods.test", "only by a wildcard")]
    [InlineData($"--tls-dir ./good --peer-tls-dir ./foreign {Cluster}", "not a trusted authority")]
    [InlineData("--peer-tls-dir ./good", "has no effect without TLS")]
    [InlineData("--tls-dir ./good --tls-crl ./good/ca.crt", "is not a CRL")]
    [InlineData("--tls-dir ./good --auth:principalmappingrules RULE:a/b", "has no rule at")]
    [InlineData("--tls-dir ./good --auth:principalmappingrules RULE:(/b/", "invalid pattern")]
    [InlineData("--tls-dir ./good --auth:principalmappingrules RULE:(.*)/$2/", "is not a group")]
    [InlineData("--tls-dir ./good --auth:tokenkeys ./cut.key", "without Auth:TokenIssuer")]
    [InlineData("--tls-dir ./good --auth:tokenissuer https://login.example --auth:tokenkeys ./cut.key", "not a JSON Web Key Set")]
    [InlineData("--tls-dir ./good --auth:tokenissuer https://login.example --auth:tokenkeys http://login.example", "https")]
    public void An_insecure_or_unworkable_configuration_is_refused(string flags, string expected)
    {
        Assert.Null(From(flags, out IReadOnlyList<ConfigError> faults));
        Assert.Contains(expected, Assert.Single(faults).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Listeners_that_a_controller_would_not_register_are_refused()
    {
        string listeners = string.Join(',', Enumerable.Range(0, 20).Select(n => $"net{n}://127.0.0.1:0"));
        Assert.Null(From($"--kafka-listeners {listeners} {Cluster}", out IReadOnlyList<ConfigError> faults));
        Assert.Contains("a cluster stores 384", Assert.Single(faults).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Ports_beyond_loopback_are_secured_or_reported_as_insecure()
    {
        Assert.Empty(From($"--tls-dir ./good --http 0.0.0.0:7080 --peer 0.0.0.0:17071 {Cluster}", out _)!.InsecurePorts);
        Assert.Equal(
            ["the http port 0.0.0.0:7080 has no TLS and no authentication"],
            From("--insecure true --http 0.0.0.0:7080", out _)!.InsecurePorts);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void Files_saved_on_Windows_are_read(string encoding)
    {
        foreach (string file in Directory.GetFiles(_directory.File("good")))
        {
            File.WriteAllText(file, File.ReadAllText(file).TrimEnd().ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));
        }

        Assert.NotNull(From($"--tls-dir ./good {Cluster}", out _));
    }

    /// <summary>The PEM parser silently skips a certificate that follows a byte-order mark.</summary>
    [Theory]
    [InlineData("utf-8", "\ufeff{0}\r\n\ufeff{0}")]
    [InlineData("utf-8", "\ufeff{0}\ufeff{0}")]
    [InlineData("utf-16", "\ufeff{0}\r\n\ufeff{0}")]
    [InlineData("utf-16", "{0}{0}")]
    [InlineData("latin1", "# Köln\n{0}\nfriendlyName: Zürich\n{0}")]
    public void Every_certificate_of_joined_files_is_read(string encoding, string layout)
    {
        string text = layout.Replace("{0}", _authority.Certificate.ExportCertificatePem(), StringComparison.Ordinal);
        File.WriteAllBytes(_directory.File("joined.crt"), Encoding.GetEncoding(encoding).GetBytes(text));
        Assert.Equal(2, PemFiles.ReadCertificates(_directory.File("joined.crt")).Count);
    }

    /// <summary>Kubernetes swaps a link, which other brokers have missed until the certificate expired (redpanda #9976).</summary>
    [Fact]
    public void A_swapped_symlink_renews_the_certificate_and_bad_files_change_nothing()
    {
        string link = _directory.File("link");
        Directory.CreateSymbolicLink(link, "good");
        (TlsFiles files, TlsMaterial first) = From("--tls-dir ./link", out _)!.Security.Tls!.Value;
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        using var certificates = new TlsCertificates(files, first, time, NullLogger.Instance);
        X509Certificate2 Swap(string target)
        {
            File.Delete(link);
            Directory.CreateSymbolicLink(link, target);
            time.Advance(TimeSpan.FromSeconds(2));
            return certificates.Current.Identity.TargetCertificate;
        }

        Assert.Equal(first.Identity.TargetCertificate, Swap("expired"));
        Assert.Contains("are not used", certificates.Problem, StringComparison.Ordinal);
        X509Certificate2 aged = _authority.Issue("node", fromDay: -360, untilDay: 5);
        Assert.Equal(aged, Swap(_authority.Write(_directory.File("aged"), aged)));
        Assert.Contains("expires at", certificates.Problem, StringComparison.Ordinal);
        Swap("good");
        Assert.Null(certificates.Problem);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Of_two_CAs_the_one_in_use_decides_the_expiry(bool usesOld)
    {
        var old = new TestAuthority("old", untilDay: 5);
        X509Certificate2 own = (usesOld ? old : _authority).Issue("node");
        File.AppendAllText(_authority.Write(_directory.File("both"), own) + "/ca.crt", old.Certificate.ExportCertificatePem());
        (TlsFiles files, TlsMaterial first) = From("--tls-dir ./both", out _)!.Security.Tls!.Value;
        using var certificates = new TlsCertificates(files, first, new FakeTimeProvider(DateTimeOffset.UtcNow), NullLogger.Instance);
        Assert.Equal((usesOld ? old.Certificate : own).NotAfter, first.ExpiresAt);
        Assert.Equal(usesOld, certificates.Problem is not null);
    }

    [Fact]
    public void A_subject_with_commas_is_one_super_user_and_needs_mapping_rules_that_keep_it_whole()
    {
        const string Flags = "--tls-dir ./good --super-user User:CN=a,O=x;CN=b,admin";
        SecurityOptions security = From(Flags, out _)!.Security;
        Assert.Equal(["CN=a,O=x", "CN=b", "admin"], security.SuperUsers);
        Assert.Equal(2, security.Warnings.Count(warning => warning.Contains("matches no certificate", StringComparison.Ordinal)));
        Assert.Empty(From(Flags + " --auth:principalmappingrules DEFAULT", out _)!.Security.Warnings);
    }

    [Fact]
    public void The_command_for_a_new_node_has_the_security_settings_of_a_member()
    {
        Array.ForEach([1, 4], id => _authority.Write(_directory.File($"node-{id}"), _authority.Issue("node", ["127.0.0.1"], id)));
        const string Flags = "--host 127.0.0.1 --tls-dir ./foreign --peer-tls-dir ./node-1 --super-user node-1 --auth:methods password";
        Client.NodeConfigEntry[] member =
        [
            .. From($"{Flags} {Cluster}", out _)!.Config.Values
                .Select(value => new Client.NodeConfigEntry(value.Key.Name, value.Text, ConfigText.Origin(value.Origin), "", "")),
        ];
        string printed = string.Join(' ', LogBroker.Cli.NodeStartCommandLine.FlagsOf(member, 4, "127.0.0.1:17074"));
        SecurityOptions added = From($"--node-id 4 --join 127.0.0.1:17071 {printed}", out _)!.Security;
        Assert.StartsWith("--host 127.0.0.1 ", printed, StringComparison.Ordinal);
        Assert.Equal(("node-1", "password"), (Assert.Single(added.SuperUsers), Assert.Single(added.Methods)));
    }

    [Fact]
    public void The_audit_log_keeps_four_old_files()
    {
        var file = new AuditFile(_directory.File("audit"), TimeProvider.System, NullLogger.Instance, bytesMax: 1);
        Array.ForEach("1234567"u8.ToArray(), line => file.Append([line]));
        Assert.Equal("76543", string.Concat(Directory.GetFiles(_directory.Path, "audit*").Order().Select(File.ReadAllText)));
    }

    public void Dispose() => _directory.Dispose();

    private BrokerOptions? From(string flags, out IReadOnlyList<ConfigError> faults) =>
        ServerFlags.Read([.. flags.Split(' ').Select(word => word is ['.', '/', .. var name] ? _directory.File(name) : word)], out faults);
}
