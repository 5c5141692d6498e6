using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using LogBroker.Mirror.Source.Configuration;
using LogBroker.Rpc;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Opens a connection: TCP, TLS, version negotiation and SASL. Explains a failure by the step at which it happened.</summary>
internal static class BrokerConnector
{
    public static async Task<BrokerConnection> ConnectAsync(BrokerAddress address, SourceOptions options, CancellationToken cancellation)
    {
        IDisposable? opened = null;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        IPEndPoint[]? endPoints = null;
        string advice = "check the address, and that the broker is running";
        try
        {
            // Commands such as "mirror plan" make one attempt, so a slow name server must not use up the time to connect.
            deadline.CancelAfter(options.RequestTimeout);
            endPoints = await HostResolver.Shared.ResolveAsync(address.Host, address.Port, deadline.Token);
            deadline.CancelAfter(options.ConnectTimeout);
            Socket socket = await HostConnector.ConnectAsync(endPoints, deadline.Token);
            opened = socket;
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            advice = "check that this is a Kafka port; if it expects TLS, set security.protocol=SSL or SASL_SSL in --command-config";
            if (options.Tls is { } tls)
            {
                var secured = new SslStream(stream);
                opened = stream = secured;
                advice = $"the TLS handshake failed: check that this port has security.protocol={options.SecurityProtocol}, "
                    + "and whether it requires a client certificate (ssl.keystore.location)";
                await secured.AuthenticateAsClientAsync(tls.For(address.Host), deadline.Token);

                // In TLS 1.3, the server checks the client's certificate after the client's handshake has ended.
                advice = "check that this is a Kafka port, and that ssl.keystore.location has a client certificate that the broker trusts";
            }

            var connection = new BrokerConnection(stream, address, options);
            await connection.NegotiateAsync(cancellation);
            if (options.Sasl is { } credentials)
            {
                advice = "check security.protocol, sasl.mechanism and sasl.jaas.config";
                await SaslAuthentication.RunAsync(connection, credentials, cancellation);
            }

            opened = null;
            return connection;
        }
        catch (Exception e) when (
            e is SocketException or IOException or AuthenticationException or OperationCanceledException or ArgumentException)
        {
            cancellation.ThrowIfCancellationRequested();
            string cause = e switch
            {
                OperationCanceledException when endPoints is null =>
                    $"the host name was not resolved within {options.RequestTimeout.TotalSeconds} s",
                OperationCanceledException => $"no response within {options.ConnectTimeout.TotalSeconds} s",
                SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData } =>
                    "the host name cannot be resolved",
                IOException { InnerException: null or SocketException } => "it closed the connection",
                _ => e.GetBaseException().Message.TrimEnd('.'),
            };
            throw new SourceException(
                e is AuthenticationException ? SourceFailure.Authentication : SourceFailure.Unavailable,
                $"cannot connect to the source at {address}: {cause}; {advice}");
        }
        finally
        {
            opened?.Dispose();
        }
    }
}
