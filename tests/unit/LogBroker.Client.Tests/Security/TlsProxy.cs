using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace LogBroker.Client.Tests;

/// <summary>
/// A TLS proxy for a fake broker. It accepts any client certificate, and responds to plaintext with an alert, as brokers do.
/// </summary>
internal sealed class TlsProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public TlsProxy(FakeBroker broker, X509Certificate2 certificate)
    {
        _listener.Start();
        _ = AcceptAsync(IPEndPoint.Parse(broker.Address), certificate);
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>The subject of each connection's client certificate.</summary>
    public ConcurrentQueue<string?> Subjects { get; } = new();

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(IPEndPoint broker, X509Certificate2 certificate)
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptSocketAsync(), broker, certificate);
        }
    }

    private async Task ServeAsync(Socket socket, IPEndPoint broker, X509Certificate2 certificate)
    {
        socket.NoDelay = true;
        await using var plain = new NetworkStream(socket, ownsSocket: true);
        byte[] first = new byte[1];
        await socket.ReceiveAsync(first, SocketFlags.Peek);
        if (first[0] != 0x16)
        {
            await plain.WriteAsync(Convert.FromHexString("15030300020246"));
            await plain.CopyToAsync(Stream.Null);
            return;
        }

        await using var tls = new SslStream(plain);
        await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = (_, _, _, _) => true,
            ServerCertificate = certificate,
        });
        Subjects.Enqueue(tls.RemoteCertificate?.Subject);
        using var backend = new TcpClient { NoDelay = true };
        await backend.ConnectAsync(broker);
        await Task.WhenAny(tls.CopyToAsync(backend.GetStream()), backend.GetStream().CopyToAsync(tls));
    }
}
