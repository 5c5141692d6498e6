using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using LogBroker.Protocol;

namespace LogBroker.Archive.S3;

/// <summary>
/// Creates the AWS SDK's HTTP clients with <see cref="S3Settings.Connect"/>. The SDK applies none of its settings to such a client, so
/// this does. Thread-safe.
/// </summary>
internal sealed class AwsHttpClients(Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> connect) : HttpClientFactory
{
    private const string CaBundleVariable = "AWS_CA_BUNDLE";

    public override HttpClient CreateHttpClient(IClientConfig clientConfig)
    {
        X509ChainPolicy? trust = ReadCaBundle();
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = connect,
            AllowAutoRedirect = clientConfig.AllowAutoRedirect,
            Proxy = clientConfig.GetWebProxy(), // null means the proxy variables
            SslOptions = { CertificateChainPolicy = trust },
        };
        var client = new HttpClient(handler);
        client.Timeout = clientConfig.Timeout ?? client.Timeout;
        return client;
    }

    private static X509ChainPolicy? ReadCaBundle()
    {
        if (Environment.GetEnvironmentVariable(CaBundleVariable) is not { Length: > 0 } file)
        {
            return null;
        }

        try
        {
            return CertificateChecks.PolicyOf(PemFiles.ReadCertificates(file));
        }
        catch (InvalidDataException e)
        {
            throw new CryptographicException($"{CaBundleVariable} cannot be used: {e.Message}; name a PEM file with the server's CA");
        }
    }
}
