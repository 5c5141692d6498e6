using System.Security.Cryptography.X509Certificates;
using System.Text;
using LogBroker.Replication;
using LogBroker.Server.Peers;
using LogBroker.Server.Security;
using LogBroker.TestTools;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Peers.Tests;

/// <summary>Nodes prove by their certificates which node they are.</summary>
[Guarantee("Every call is authenticated and authorised")]
public sealed class MutualTlsTests : IDisposable
{
    private static readonly string[] Here = ["127.0.0.1"];

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("logbroker-peers-");
    private readonly TestAuthority _authority = new();
    private readonly ClusterNode[] _nodes = TestNode.Nodes(2);

    /// <summary>Node 2 has a certificate that names only its host, as a third-party CA issues it.</summary>
    [Theory]
    [InlineData(null, "Accept")]
    [InlineData("Accept", "Prefer")]
    [InlineData("Prefer", "Require")]
    [InlineData("Require", "Require")]
    public async Task Nodes_at_adjacent_steps_of_the_TLS_migration_can_link(string? first, string second)
    {
        await using TestNode one = await StartAsync(1, _authority.Issue("one", Here, node: 1), first);
        await using TestNode two = await StartAsync(2, _authority.Issue("two", Here), second);
        await one.Receiver.WaitAsync<LinkUpEvent>(2);
        await two.Receiver.WaitAsync<LinkUpEvent>(2);
        Assert.Empty(one.Log.Of(1057).Concat(two.Log.Of(1057)));
    }

    [Theory]
    [InlineData("is that of node 3, not of node 2")]
    [InlineData("it names elsewhere.example")]
    [InlineData("it names no host")]
    [InlineData("not a trusted authority")]
    [InlineData("is self-signed")]
    [InlineData("expired at")]
    public async Task A_node_with_a_wrong_certificate_is_refused_in_both_directions(string fault)
    {
        await using TestNode two = await StartAsync(2, fault switch
        {
            "is that of node 3, not of node 2" => _authority.Issue("three", Here, node: 3),
            "it names elsewhere.example" => _authority.Issue("two", ["elsewhere.example"]),
            "it names no host" => _authority.Issue("127.0.0.1"),
            "not a trusted authority" => new TestAuthority("foreign").Issue("two", Here, node: 2),
            "is self-signed" => _authority.Issue("two", Here, node: 2, isSelfSigned: true),
            _ => _authority.Issue("two", Here, node: 2, fromDay: -2, untilDay: -1),
        });
        await using TestNode one = await StartAsync(1, _authority.Issue("one", Here, node: 1));

        Assert.Contains(fault, await one.Log.WaitAsync(1057), StringComparison.Ordinal);
        Assert.Contains(fault, await one.Log.WaitAsync(1056), StringComparison.Ordinal);
        Assert.Empty(one.Log.Of(1051).Concat(one.Log.Of(1052)));
    }

    [Fact]
    public async Task The_secret_does_not_open_a_port_that_requires_TLS()
    {
        await using TestNode one = await StartAsync(1, _authority.Issue("one", Here, node: 1));
        await using TestNode two = await TestNode.StartAsync(_nodes, 2);
        Assert.Contains("it speaks plaintext", await one.Log.WaitAsync(1072), StringComparison.Ordinal);
        Assert.Contains("it speaks TLS", await two.Log.WaitAsync(7002), StringComparison.Ordinal);
        Assert.Empty(one.Log.Of(1052));
    }

    /// <summary>
    /// Any host with a certificate of the CA could claim any id, so its member list is ignored and it learns no addresses.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_unknown_node_is_authenticated_only_by_a_certificate_that_names_it(bool namesNode)
    {
        await using TestNode one = await StartAsync(1, _authority.Issue("one", Here, node: 1), knowsPeers: false);
        await using TestNode two = await StartAsync(2, _authority.Issue("two", Here, node: namesNode ? 2 : null), knowsPeers: false);
        (Task<HandshakeData> atOne, Task<HandshakeData> atTwo) = (HandshakeDataSentTo(one), HandshakeDataSentTo(two));
        two.Transport.Probe(one.Address);
        Assert.Equal(namesNode, (await atOne).Members is not null);
        Assert.Equal(namesNode, (await atTwo).Members!.Members.Count > 0);
    }

    /// <summary>Node 1 requires TLS and has a secret. Both certificates are good.</summary>
    [Theory]
    [InlineData("ours", false, null)]
    [InlineData("theirs", false, "has another peer secret")]
    [InlineData(null, false, "uses no peer secret")]
    [InlineData(null, true, "runs a version before 0.6.0")]
    public async Task The_secret_is_checked_over_TLS(string? secret, bool claimsToBeOld, string? refusal)
    {
        await using TestNode two = await StartAsync(2, _authority.Issue("two", Here, node: 2), change: settings => settings with
        {
            Secret = secret is null ? null : PeerSecret.Of(Encoding.UTF8.GetBytes(secret)),
            Features = [.. settings.Features.Where(feature => !claimsToBeOld || feature.Name != "peer-secret-tls")],
        });
        await using TestNode one = await StartAsync(1, _authority.Issue("one", Here, node: 1), change: settings => settings with
        {
            Secret = PeerSecret.Of("ours"u8),
        });
        if (refusal is null)
        {
            await Task.WhenAll(one.Receiver.WaitAsync<LinkUpEvent>(2), two.Receiver.WaitAsync<LinkUpEvent>(2));
            return;
        }

        Assert.Contains(refusal, await one.Log.WaitAsync(1056), StringComparison.Ordinal);
        await two.Log.WaitAsync(1056);
        Assert.Empty(one.Log.Of(1051).Concat(one.Log.Of(1052)));
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private static Task<HandshakeData> HandshakeDataSentTo(TestNode node)
    {
        var shown = new TaskCompletionSource<HandshakeData>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Receiver.Handshake = new HandshakeData("", PeerSamples.MemberList);
        node.Receiver.HandshakeCheck = (_, peerData) =>
        {
            shown.TrySetResult(peerData);
            return null;
        };
        return shown.Task.WaitAsync(TimeSpan.FromSeconds(60));
    }

    /// <summary>A node that does not check its own certificate, and has the secret until it requires TLS.</summary>
    private Task<TestNode> StartAsync(
        int node,
        X509Certificate2 certificate,
        string? mode = "Require",
        bool knowsPeers = true,
        Func<PeerTransportSettings, PeerTransportSettings>? change = null)
    {
        string at = _authority.Write(Path.Combine(_directory.FullName, $"{node}"), certificate);
        var files = new TlsFiles($"{at}/tls.crt", $"{at}/tls.key", $"{at}/ca.crt");
        var certificates = new TlsCertificates(files, files.Read(certificate.NotBefore), new FakeTimeProvider(), NullLogger.Instance);
        change ??= settings => settings;
        return TestNode.StartAsync(_nodes, node, settings => change(settings with
        {
            Nodes = knowsPeers ? settings.Nodes : [],
            Tls = mode is null ? null : new PeerTls(certificates, Enum.Parse<PeerTlsMode>(mode)),
            Secret = mode == "Require" ? null : settings.Secret,
        }));
    }
}
