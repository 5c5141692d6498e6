using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Issues tickets to calls, and attaches each direct connection (a second socket, outside HTTP/2; see <see cref="DirectProtocol"/>) to the
/// call whose ticket it presents. A ticket is valid once, and only while its call runs. It grants nothing by itself: no message moves until
/// the caller has sent its switch marker on HTTP/2. Thread-safe.
/// </summary>
internal sealed class DirectListener(GrpcServerOptions options)
{
    /// <summary>How long the client may take to close the connection after the last response.</summary>
    private static readonly TimeSpan LingerTime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, ServerCall> _tickets = new();
    private int _attached;

    /// <summary>Direct connections are optional, so they may use only an eighth of the connection limit.</summary>
    private long AttachedMax => Math.Min(options.ConnectionsMax, options.Descriptors.Limit - options.Descriptors.Reserve) / 8;

    /// <summary>Puts a ticket into the response headers of a call that asks for one and may have it. Returns it, or null.</summary>
    public string? Issue(HttpContext context, ServerCall call)
    {
        if (!options.OffersDirectConnections
            || call.Method.Type != Grpc.Core.MethodType.DuplexStreaming
            || context.Request.Headers[DirectProtocol.RequestHeader] != DirectProtocol.Version
            || call.Authorization is { MayConnectDirectly: false })
        {
            return null;
        }

        string ticket = RandomNumberGenerator.GetHexString(DirectProtocol.TicketBytes);
        _tickets[ticket] = call;
        context.Response.Headers[DirectProtocol.TicketHeader] = ticket;
        return ticket;
    }

    /// <summary>Invalidates the ticket of a call that has ended.</summary>
    public void Revoke(string? ticket)
    {
        if (ticket is not null)
        {
            _tickets.TryRemove(ticket, out _);
        }
    }

    /// <summary>Serves a connection until its call has ended. Returns false when it does not begin with the preface.</summary>
    /// <exception cref="OperationCanceledException">The ticket did not arrive in time.</exception>
    public async Task<bool> ServeAsync(ConnectionContext connection, CancellationToken handshake)
    {
        var direct = new DirectConnection(connection);
        if (await ReadTicketAsync(direct.Input, handshake) is not { } ticket)
        {
            return false;
        }

        bool hasCapacity = Interlocked.Increment(ref _attached) <= AttachedMax;
        try
        {
            if (_tickets.TryRemove(ticket, out ServerCall? call) && hasCapacity && call.TryAttach(direct))
            {
                await ServeCallAsync(direct);
                return true;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _attached);
        }

        options.Observer?.DirectConnectionRejected();
        direct.Output.Write(DirectProtocol.Rejected);
        await direct.Output.FlushAsync(handshake);
        return true;
    }

    private static async Task<string?> ReadTicketAsync(PipeReader input, CancellationToken handshake)
    {
        int bytes = DirectProtocol.Preface.Length + DirectProtocol.TicketBytes;
        ReadOnlySequence<byte> read = (await input.ReadAtLeastAsync(bytes, handshake)).Buffer;
        byte[] request = read.Slice(0, Math.Min(bytes, read.Length)).ToArray();
        input.AdvanceTo(read.GetPosition(request.Length));
        return request.Length == bytes && request.AsSpan().StartsWith(DirectProtocol.Preface)
            ? Encoding.Latin1.GetString(request.AsSpan(DirectProtocol.Preface.Length))
            : null;
    }

    private async Task ServeCallAsync(DirectConnection direct)
    {
        options.Observer?.DirectConnectionsChanged(1);
        try
        {
            await direct.AcceptAsync();
            if (await direct.Released)
            {
                await LingerAsync(direct.Input).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            options.Observer?.DirectConnectionsChanged(-1);
        }
    }

    /// <summary>Discards requests until the client closes. A socket that is closed with unread bytes drops what it has not sent.</summary>
    private async Task LingerAsync(PipeReader input)
    {
        using var timeout = new CancellationTokenSource(LingerTime, options.TimeProvider);
        await input.CopyToAsync(Stream.Null, timeout.Token);
    }
}
