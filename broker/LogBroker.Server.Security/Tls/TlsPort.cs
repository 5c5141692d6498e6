using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Security;

/// <summary>The remote side of a TLS connection. Stored in the connection's feature collection.</summary>
public sealed class TlsPeer
{
    /// <summary>Its certificate, if it presented a trusted one.</summary>
    public X509Certificate2? Certificate => Chain.Count > 0 ? Chain[0] : null;

    /// <summary>The chain of that certificate and its CAs; empty without a trusted certificate.</summary>
    internal IReadOnlyList<X509Certificate2> Chain { get; private set; } = [];

    /// <summary>Why the certificate that it presented is not trusted, or null.</summary>
    public string? Problem { get; private set; }

    /// <summary>True when the handshake is complete.</summary>
    internal bool IsEstablished { get; set; }

    /// <summary>Records the certificate and the validation result of the handshake.</summary>
    public void OnHandshake(X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, RevocationFile? revocations)
    {
        if (certificate is not null && chain is not null)
        {
            var path = CertificatePath.Of(chain);
            Problem = CertificateChecks.PathProblemOf(certificate, path, errors) ?? revocations?.Current.ProblemOf(path.Certificates);
            Chain = Problem is null ? path.Certificates : [];
        }
    }
}

/// <summary>
/// Adds Kestrel's TLS to a port, and logs failed connections. A bad client certificate does not fail the handshake, because the client
/// would see only a closed connection; the listener rejects the caller with the reason instead. Thread-safe.
/// </summary>
public sealed class TlsPort(ListenerKind listener, TlsCertificates certificates, TimeSpan timeLimit, ILogger log)
{
    /// <summary>The supported TLS versions.</summary>
    public const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    private const byte HandshakeRecord = 0x16;

    private static readonly TimeSpan LogPeriod = TimeSpan.FromSeconds(10);

    /// <summary>The fatal alert protocol_version (RFC 8446, section 6), by which clients recognise a TLS port.</summary>
    private static readonly byte[] Alert = [0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x46];

    private static readonly byte[] HttpHint = [.. "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\nThis port needs https://\n"u8];

    /// <summary>Kestrel's TLS needs services that only a host can make; the ports for Kafka and HTTP run without one.</summary>
    private static readonly Lazy<IServiceProvider> KestrelServices = new(() =>
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        return builder.Build().Services;
    });

    private readonly LogRateLimiter _plaintext = new(LogPeriod, TimeProvider.System);
    private readonly LogRateLimiter _failed = new(LogPeriod, TimeProvider.System);

    /// <summary>True when a client certificate is requested.</summary>
    public bool RequestsCertificate { get; init; }

    /// <summary>True when plaintext connections are accepted too: for peers, while a cluster migrates to TLS.</summary>
    public bool AllowsPlaintext { get; init; }

    /// <summary>Adds TLS to the middleware of a port.</summary>
    public void AddTo(ListenOptions listen)
    {
        ConnectionDelegate? inner = null;
        listen.KestrelServerOptions.ApplicationServices ??= KestrelServices.Value;
        listen.Use(tls => connection => ServeAsync(connection, tls, inner!));
        listen.UseHttps(new TlsHandshakeCallbackOptions { HandshakeTimeout = timeLimit, OnConnection = OptionsOf });
        listen.Use(next =>
        {
            inner = next;
            return connection =>
            {
                TlsPeer peer = connection.Features.GetRequiredFeature<TlsPeer>();
                peer.IsEstablished = true;
                connection.Transport = connection.Features.GetRequiredFeature<TlsOutput>().WrapPlaintextSide(connection.Transport);
                return certificates.Revocations?.ServeAsync(connection, listener, peer, next) ?? next(connection);
            };
        });
    }

    /// <summary>Closes and logs TLS connections to a plaintext port whose own protocol handler would not report them.</summary>
    public static void RefuseTls(ListenOptions listen, ListenerKind listener, TimeSpan timeLimit, ILogger log)
    {
        var limiter = new LogRateLimiter(LogPeriod, TimeProvider.System);
        listen.Use(next => async connection =>
        {
            if (await PeekAsync(connection.Transport.Input, timeLimit) != HandshakeRecord)
            {
                await next(connection);
            }
            else if (limiter.TryAcquire(out long skipped))
            {
                SecurityLog.ConnectionClosed(
                    log, listener.Name, $"{connection.RemoteEndPoint}", "it speaks TLS, and this port does not", skipped);
            }
        });
    }

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate tls, ConnectionDelegate plain)
    {
        if (listener == ListenerKind.Kafka && connection is AcceptedConnection accepted)
        {
            accepted.UseSocketPipes(); // the other ports keep Kestrel's pipes, which its HTTP needs to notice a disconnect
        }

        switch (await PeekAsync(connection.Transport.Input, timeLimit))
        {
            case null:
                break;
            case HandshakeRecord:
                var peer = new TlsPeer();
                var output = new TlsOutput(connection.Transport);
                connection.Features.Set(peer);
                connection.Features.Set(output);
                connection.Transport = output.SocketSide;
                await tls(connection);
                if (!peer.IsEstablished)
                {
                    LogClosed(_failed, connection,
                        "the TLS handshake was not completed. The other end may not trust this node's certificate, "
                        + $"present a forged one, offer neither TLS 1.2 nor 1.3, or take more than {timeLimit.TotalSeconds} s");
                }

                break;
            case not null when AllowsPlaintext:
                await plain(connection);
                break;
            default:
                LogClosed(_plaintext, connection, $"it speaks plaintext, and this port needs TLS: {listener.TlsHint}");
                bool isHttp = listener == ListenerKind.Http || listener == ListenerKind.Registry;
                await SendRefusalAsync(connection.Transport.Output, isHttp ? HttpHint : Alert);
                break;
        }
    }

    private static async Task SendRefusalAsync(PipeWriter output, byte[] refusal)
    {
        try
        {
            await output.WriteAsync(refusal);
        }
        catch (IOException)
        {
            // The client has disconnected.
        }
    }

    /// <summary>Peeks at the first byte; null when none arrives, as with a port probe.</summary>
    private static async Task<byte?> PeekAsync(PipeReader input, TimeSpan timeLimit)
    {
        using var timeout = new CancellationTokenSource(timeLimit);
        try
        {
            ReadResult read = await input.ReadAsync(timeout.Token);
            byte? first = read.Buffer.IsEmpty ? null : read.Buffer.FirstSpan[0];
            input.AdvanceTo(read.Buffer.Start);
            return first;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            return null;
        }
    }

    private ValueTask<SslServerAuthenticationOptions> OptionsOf(TlsHandshakeCallbackContext context)
    {
        TlsMaterial material = certificates.Current;
        TlsPeer peer = context.Connection.Features.GetRequiredFeature<TlsPeer>();
        return ValueTask.FromResult(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = material.Identity,
            EnabledSslProtocols = Protocols,
            ApplicationProtocols = listener == ListenerKind.Kafka ? [] : null,
            ClientCertificateRequired = RequestsCertificate,
            CertificateChainPolicy = CertificateChecks.PolicyOf(material.Authorities),

            // A resumed session comes without the client's chain.
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                peer.OnHandshake(certificate as X509Certificate2, chain, errors, certificates.Revocations);
                return true;
            },
        });
    }

    private void LogClosed(LogRateLimiter limiter, ConnectionContext connection, string reason)
    {
        if (limiter.TryAcquire(out long suppressed))
        {
            SecurityLog.ConnectionClosed(log, listener.Name, connection.RemoteEndPoint?.ToString() ?? "", reason, suppressed);
        }
    }
}
