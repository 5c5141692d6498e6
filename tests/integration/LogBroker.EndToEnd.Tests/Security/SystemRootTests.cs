using System.Security.Cryptography.X509Certificates;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A root CA that the system trusts, in the ca.crt of --tls-dir. It may be a public CA or a company's own.</summary>
public sealed class SystemRootTests : IDisposable
{
    private static readonly TestAuthority Root = new("root");

    private readonly TestDirectory _directory = new();

    [Fact]
    public async Task A_system_root_issues_no_users_when_peers_have_their_own_files()
    {
        await using ServerProcess server = await StartAsync("--peer-tls-dir", NodeFiles(new TestAuthority("peers")));
        var refusal = await Assert.ThrowsAnyAsync<LogBrokerException>(() => PrincipalAsync(server));
        Assert.Contains("not a trusted authority", refusal.Message);
        await server.WaitForErrorAsync(line => line.Contains("It is ignored", StringComparison.Ordinal), TestClient.CallTime);
    }

    [Fact]
    public async Task A_system_root_issues_users_when_the_operator_names_it()
    {
        await using ServerProcess server = await StartAsync(
            "--peer-tls-dir", NodeFiles(new TestAuthority("peers")), "--tls-ca", NodeFiles(Root) + "/ca.crt");
        Assert.Equal("User:admin", await PrincipalAsync(server));
    }

    /// <summary>Regression: the node only warned, and every certificate of a public CA authenticated a client.</summary>
    [Fact]
    public async Task A_node_does_not_start_with_a_system_root_that_would_issue_users()
    {
        string own = NodeFiles(Root);
        string[] listeners = ["--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0", "--kafka", "127.0.0.1:0"];
        ProgramResult run = await ServerProcess.RunAsync(
            ["--data-dir", _directory.File("data"), "--tls-dir", own, .. listeners], new() { ["SSL_CERT_FILE"] = own + "/ca.crt" });
        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains("name your own CA with --tls-ca", run.Error);
    }

    [Fact]
    public async Task A_system_root_only_gets_a_warning_where_clients_need_a_password()
    {
        await using ServerProcess server = await StartAsync("--Auth:Methods=password");
        await Assert.ThrowsAnyAsync<LogBrokerException>(() => PrincipalAsync(server));
        await server.WaitForErrorAsync(line => line.Contains("It can issue any identity", StringComparison.Ordinal), TestClient.CallTime);
    }

    public void Dispose() => _directory.Dispose();

    private async Task<ServerProcess> StartAsync(params string[] flags)
    {
        string own = NodeFiles(Root);
        return await ServerProcess.StartAsync(
            arguments: ["--tls-dir", own, .. flags], environment: new() { ["SSL_CERT_FILE"] = own + "/ca.crt" });
    }

    private async Task<string> PrincipalAsync(ServerProcess server)
    {
        var tls = TlsOptions.FromDirectory(Write(Root, Root.Issue("admin")));
        await using var client = new LogBrokerClient(new LogBrokerClientOptions { Servers = server.GrpcAddress, Tls = tls });
        return (await client.Access.WhoAmIAsync()).Principal;
    }

    private string NodeFiles(TestAuthority issuer) => Write(issuer, issuer.Issue("node", ["127.0.0.1"], node: 1));

    private string Write(TestAuthority issuer, X509Certificate2 own) => issuer.Write(_directory.File(own.SerialNumber), own);
}
