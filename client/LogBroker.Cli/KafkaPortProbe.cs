using System.Net.Sockets;
using LogBroker.Client;
using LogBroker.Rpc;

namespace LogBroker.Cli;

/// <summary>
/// Finds out whether a port that closed a gRPC connection speaks Kafka's protocol. Such a port closes without a response, so the failure
/// alone does not show it.
/// </summary>
internal static class KafkaPortProbe
{
    /// <summary>A Kafka request that needs no authentication: size 10, ApiVersions (18) v0, correlation id "port", no client id.</summary>
    private static readonly byte[] Request = [0, 0, 0, 10, 0, 18, 0, 0, .. "port"u8, 0xFF, 0xFF];

    /// <summary>True when the server of the failed call responds to a Kafka request in plaintext.</summary>
    public static async Task<bool> IsKafkaPortAsync(LogBrokerException failure, TimeSpan timeout, CancellationToken ct)
    {
        if (!ErrorText.WasClosedByServer(failure) || !Uri.TryCreate("http://" + failure.Endpoint, UriKind.Absolute, out Uri? server))
        {
            return false;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(timeout);
        try
        {
            using Socket socket = await HostConnector.ConnectAsync(server.IdnHost, server.Port, limit.Token);
            await using var connection = new NetworkStream(socket);
            await connection.WriteAsync(Request, limit.Token);
            byte[] sizeAndId = new byte[8];
            await connection.ReadExactlyAsync(sizeAndId, limit.Token);
            return sizeAndId.AsSpan().EndsWith("port"u8);
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
