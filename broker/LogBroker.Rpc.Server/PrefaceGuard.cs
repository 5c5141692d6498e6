using System.Buffers;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Inspects the first bytes of each connection before Kestrel does, and closes it unless the HTTP/2 preface (RFC 9113 §3.4) arrives within
/// the handshake timeout. Otherwise a silent connection would live as long as an idle one. Direct connections, which carry a call's
/// messages outside HTTP/2, go to the <see cref="DirectListener"/>. Thread-safe.
/// </summary>
internal sealed class PrefaceGuard(GrpcServerOptions options, DirectListener direct, ILogger logger)
{
    private readonly LogRateLimiter _refusals = new(TimeSpan.FromSeconds(10), options.TimeProvider);

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    private static ReadOnlySpan<byte> Http1Response =>
        "HTTP/1.1 505 HTTP Version Not Supported\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n"u8;

    private static ReadOnlySpan<byte> Http1Text => "This port speaks gRPC: HTTP/2 with prior knowledge only.\r\n"u8;

    public ConnectionDelegate Wrap(ConnectionDelegate next) => connection => GuardAsync(connection, next);

    private async Task GuardAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using var timeout = new CancellationTokenSource(options.HandshakeTimeout, options.TimeProvider);
        try
        {
            if (options.OffersDirectConnections && await PeekAsync(connection, timeout.Token) == DirectProtocol.Preface[0])
            {
                if (!await direct.ServeAsync(connection, timeout.Token))
                {
                    LogRefusal(connection, "begins with the preface of neither HTTP/2 nor a direct connection");
                }

                return;
            }

            var input = connection.Transport.Input;
            while (true)
            {
                var result = await input.ReadAsync(timeout.Token);
                var verdict = Inspect(result.Buffer);
                if (verdict == Verdict.Good)
                {
                    input.AdvanceTo(result.Buffer.Start);
                    break;
                }
                if (verdict == Verdict.Bad || result.IsCompleted)
                {
                    if (!result.Buffer.IsEmpty)
                    {
                        await RefuseAsync(connection, result.Buffer);
                    }

                    return;
                }
                input.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            }
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            LogRefusal(connection, $"no HTTP/2 preface within {options.HandshakeTimeout.TotalSeconds} s");
            connection.Abort(new ConnectionAbortedException("No HTTP/2 preface within the handshake timeout."));
            return;
        }
        catch (Exception e) when (DirectConnection.IsConnectionLoss(e))
        {
            return;
        }
        await next(connection);
    }

    /// <summary>The first byte, which stays unread, or 0 when none comes. It does not start the pipes of the connection.</summary>
    private static async Task<byte> PeekAsync(ConnectionContext connection, CancellationToken cancellation)
    {
        byte[] first = [0];
        if (connection is AcceptedConnection { HasPipes: false } plain)
        {
            await plain.Socket.ReceiveAsync(first, SocketFlags.Peek, cancellation);
            return first[0];
        }

        ReadOnlySequence<byte> read = (await connection.Transport.Input.ReadAsync(cancellation)).Buffer;
        read.Slice(0, Math.Min(1, read.Length)).CopyTo(first);
        connection.Transport.Input.AdvanceTo(read.Start);
        return first[0];
    }

    private static Verdict Inspect(in ReadOnlySequence<byte> buffer)
    {
        Span<byte> start = stackalloc byte[Preface.Length];
        var length = (int)Math.Min(buffer.Length, Preface.Length);
        buffer.Slice(0, length).CopyTo(start);
        if (!Preface.StartsWith(start[..length]))
        {
            return Verdict.Bad;
        }

        return length == Preface.Length ? Verdict.Good : Verdict.Incomplete;
    }

    private async Task RefuseAsync(ConnectionContext connection, ReadOnlySequence<byte> buffer)
    {
        var first = Encoding.Latin1.GetString(buffer.Slice(0, Math.Min(buffer.Length, 256)).ToArray());

        // Only the first line: a password may follow it.
        LogRefusal(connection, first is ['\x16', '\x03', ..]
            ? "it speaks TLS, and this port does not"
            : $"begins with '{Escaped.Truncate(first.Split('\n')[0])}'");
        if (first.Contains(" HTTP/1.", StringComparison.Ordinal))
        {
            connection.Transport.Output.Write(Http1Response);
            connection.Transport.Output.Write(Http1Text);
            await connection.Transport.Output.FlushAsync();
        }
    }

    private void LogRefusal(ConnectionContext connection, string reason)
    {
        if (_refusals.TryAcquire(out var suppressed))
        {
            RpcLog.NotGrpc(logger, connection.RemoteEndPoint?.ToString() ?? "unknown", reason, suppressed, _refusals.PeriodSeconds);
        }
    }

    private enum Verdict
    {
        Incomplete,
        Good,
        Bad,
    }
}
