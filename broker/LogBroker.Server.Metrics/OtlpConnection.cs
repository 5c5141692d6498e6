using System.Net.Security;
using LogBroker.Protocol;
using LogBroker.Rpc;
using LogBroker.Server.Configuration;

namespace LogBroker.Server.Metrics;

/// <summary>
/// The HTTP handler for a collector. Unlike that of OpenTelemetry's library, it blocks no thread of the pool, neither for a name look-up
/// nor for a handshake. Thread-safe.
/// </summary>
internal sealed class OtlpConnection : DelegatingHandler
{
    private OtlpConnection(HttpMessageHandler sockets)
        : base(sockets)
    {
    }

    /// <exception cref="InvalidDataException">A certificate file cannot be used.</exception>
    public static HttpClient CreateClient(OtlpTarget target)
    {
        var tls = new SslClientAuthenticationOptions();
        if (target.AuthorityFile is { } authorities)
        {
            tls.CertificateChainPolicy = CertificateChecks.PolicyOf(PemFiles.ReadCertificates(authorities));
        }

        if (target.CertificateFile is { } certificate)
        {
            tls.ClientCertificateContext = PemFiles.ReadIdentity(certificate, target.KeyFile ?? certificate);
        }

        var sockets = new SocketsHttpHandler
        {
            ConnectCallback = HostConnector.OpenStreamAsync,
            ConnectTimeout = target.Timeout,
            SslOptions = tls,
            AllowAutoRedirect = false,
            UseCookies = false,
        };
        return new HttpClient(new OtlpConnection(sockets)) { Timeout = target.Timeout, MaxResponseContentBufferSize = 4 * 1024 * 1024 };
    }

    /// <summary>Only the exporter's own thread waits. For a synchronous request, .NET would connect synchronously on the pool.</summary>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendAsync(request, cancellationToken).GetAwaiter().GetResult();
}
