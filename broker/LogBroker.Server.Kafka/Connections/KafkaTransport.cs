using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace LogBroker.Server.Kafka;

/// <summary>A connection's byte stream, plaintext or TLS. One reader and one writer at a time.</summary>
internal abstract class KafkaTransport
{
    /// <summary>The socket, if log pages can be sent to it without copying; else null.</summary>
    public abstract SafeHandle? PlainSocket { get; }

    /// <summary>The transport of a connection that Kestrel has accepted.</summary>
    public static KafkaTransport Of(ConnectionContext connection) => connection is AcceptedConnection { HasPipes: false } plain
        ? new Plain(plain.Socket)
        : new Encrypted(connection, connection.Features.GetRequiredFeature<ISslStreamFeature>().SslStream);

    /// <summary>Returns the number of bytes received. At the end of the stream, returns 0 or throws.</summary>
    public abstract ValueTask<int> ReceiveAsync(Memory<byte> destination);

    /// <summary>Returns the number of bytes sent.</summary>
    /// <exception cref="SocketException">The client has disconnected.</exception>
    public abstract ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes);

    /// <summary>Ends receiving, or both directions. Any thread.</summary>
    public abstract void Shutdown(SocketShutdown direction);

    private sealed class Plain(Socket socket) : KafkaTransport
    {
        public override SafeHandle PlainSocket => socket.SafeHandle;

        public override ValueTask<int> ReceiveAsync(Memory<byte> destination) => socket.ReceiveAsync(destination);

        public override ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes) => socket.SendAsync(bytes);

        public override void Shutdown(SocketShutdown direction)
        {
            try
            {
                socket.Shutdown(direction);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // Already closed.
            }
        }
    }

    private sealed class Encrypted(ConnectionContext connection, SslStream stream) : KafkaTransport
    {
        private readonly CancellationTokenSource _receiving = new();
        private readonly TlsOutput _output = connection.Features.GetRequiredFeature<TlsOutput>();

        public override SafeHandle? PlainSocket => null;

        public override ValueTask<int> ReceiveAsync(Memory<byte> destination) => stream.ReadAsync(destination, _receiving.Token);

        public override async ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes)
        {
            try
            {
                _output.Hold();
                await stream.WriteAsync(bytes);
                await _output.SendAsync();
                return bytes.Length;
            }
            catch (Exception e) when (e is IOException or OperationCanceledException)
            {
                throw new SocketException((int)SocketError.ConnectionReset);
            }
        }

        public override void Shutdown(SocketShutdown direction)
        {
            _ = _receiving.CancelAsync();
            if (direction == SocketShutdown.Both)
            {
                connection.Abort();
            }
        }
    }
}
