using System.Net;
using System.Net.Sockets;

namespace LogBroker.Rpc;

/// <summary>
/// Connects to the first address of a host that accepts. <see cref="Socket"/> tries the next one only after a failure, which takes minutes
/// for a machine that is switched off. Here the attempts overlap, as in RFC 8305.
/// </summary>
public static class HostConnector
{
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>A <see cref="SocketsHttpHandler.ConnectCallback"/>. Without one, the handler looks names up on the thread pool.</summary>
    public static async ValueTask<Stream> OpenStreamAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        Socket socket = await ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation).ConfigureAwait(false);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <exception cref="SocketException">The name is unknown, or every address has failed.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        IPEndPoint[] endPoints = await HostResolver.Shared.ResolveAsync(host, port, cancellation).ConfigureAwait(false);
        return await ConnectAsync(endPoints, cancellation).ConfigureAwait(false);
    }

    internal static async Task<Socket> ConnectAsync(IPEndPoint[] endPoints, CancellationToken cancellation)
    {
        using var others = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var attempts = new List<Task<Socket>>();
        Task<Socket>? last = null;
        for (int next = 0; last is not { IsCompletedSuccessfully: true } && (next < endPoints.Length || attempts.Count > 0); next++)
        {
            if (next < endPoints.Length)
            {
                attempts.Add(ConnectAsync(endPoints[next], others.Token));
            }

            Task anyEnded = Task.WhenAny(attempts);
            await anyEnded.WaitAsync(next + 1 < endPoints.Length ? AttemptDelay : Timeout.InfiniteTimeSpan, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempts.Find(static attempt => attempt.IsCompleted) is { } ended)
            {
                attempts.Remove(ended);
                _ = last?.Exception; // only the last failure is thrown
                last = ended;
            }
        }

        await others.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(attempts.Select(CloseAsync)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await (last ?? throw new SocketException((int)SocketError.NoData)).ConfigureAwait(false);
    }

    private static async Task CloseAsync(Task<Socket> attempt) => (await attempt.ConfigureAwait(false)).Dispose();

    private static async Task<Socket> ConnectAsync(IPEndPoint endPoint, CancellationToken cancellation)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(endPoint, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
