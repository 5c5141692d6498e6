using System.Net.Sockets;
using LogBroker.Rpc;
using LogBroker.Server.Configuration;

namespace LogBroker.Server.Peers;

/// <summary>
/// Detects that a process has exited: its port refuses connections. A refusal is immediate, whereas a dead or partitioned host times out,
/// which proves nothing. An exiting process may close its connections before its port, and the kernel keeps accepting until then, so a
/// connection proves liveness only if it gets a response. Stateless.
/// </summary>
internal static class PeerProbe
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1);

    /// <summary>HTTP/2's preface and empty settings (RFC 9113 §3.4), which a server answers with its own.</summary>
    private static readonly byte[] Http2Preface = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0];

    private enum ProbeOutcome
    {
        Refused,
        Alive,
        Unclear,
    }

    /// <summary>True when the address refuses a connection within the time.</summary>
    public static async Task<bool> IsRefusedAsync(string address, TimeSpan time, CancellationToken cancellationToken)
    {
        HostPort.TryParse(address, out var at);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(time);
        try
        {
            for (var pause = PauseMin; ; pause *= 2)
            {
                var response = await ProbeAsync(at, timeout.Token);
                if (response is not ProbeOutcome.Unclear)
                {
                    return response is ProbeOutcome.Refused;
                }

                await Task.Delay(pause, timeout.Token);
            }
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private static async Task<ProbeOutcome> ProbeAsync(HostPort at, CancellationToken cancellationToken)
    {
        try
        {
            using Socket socket = await HostConnector.ConnectAsync(at.Host, at.Port, cancellationToken);
            await socket.SendAsync(Http2Preface, cancellationToken);
            return await socket.ReceiveAsync(new byte[1], cancellationToken) > 0 ? ProbeOutcome.Alive : ProbeOutcome.Unclear;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode is SocketError.ConnectionRefused ? ProbeOutcome.Refused : ProbeOutcome.Unclear;
        }
    }
}
