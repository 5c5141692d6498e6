using System.Security.Cryptography.X509Certificates;

namespace LogBroker.Bench.Systems.Nodes;

/// <summary>
/// The certificates of a cluster's nodes, and their TLS ports for Kafka's clients, by index. They are beside the plaintext ports,
/// because a second cluster would need minutes for Kafka's warm-up.
/// </summary>
internal sealed record TlsListeners(string Directory, IReadOnlyList<int> Ports)
{
    public string Servers => string.Join(',', Ports.Select(port => $"127.0.0.1:{port}"));

    public string AuthorityFile => Path.Combine(DirectoryOf(0), "ca.crt");

    /// <summary>Issues a certificate for each node from a new CA.</summary>
    public static TlsListeners Create(string directory, IReadOnlyList<int> ports)
    {
        var tls = new TlsListeners(directory, ports);
        var authority = new TestAuthority();
        for (int i = 0; i < ports.Count; i++)
        {
            using X509Certificate2 certificate = authority.Issue($"node-{i + 1}", ["127.0.0.1", "localhost"], node: i + 1);
            string own = authority.Write(tls.DirectoryOf(i), certificate);
            File.Copy(Path.Combine(own, "tls.key"), tls.KeyStoreOf(i));
            File.AppendAllText(tls.KeyStoreOf(i), certificate.ExportCertificatePem());
        }

        return tls;
    }

    public string DirectoryOf(int index) => Path.Combine(Directory, $"tls{index + 1}");

    /// <summary>The key and the certificate in one file, as Kafka reads them.</summary>
    public string KeyStoreOf(int index) => Path.Combine(DirectoryOf(index), "keystore.pem");

    /// <summary>The listener in the notation of both brokers.</summary>
    public string ListenerOf(int index) => $"SSL://127.0.0.1:{Ports[index]}";
}
