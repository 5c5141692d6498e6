using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;

namespace LogBroker.Rpc.Server;

/// <summary>
/// The server's end of a direct connection (<see cref="DirectProtocol"/>), which carries a call's messages outside HTTP/2. Its pipes belong
/// to one call, from the moment that the call's one-time ticket is accepted until <see cref="Release"/>. <see cref="Abort"/> is
/// thread-safe.
/// </summary>
internal sealed class DirectConnection
{
    private const int BufferBytes = 64 * 1024;

    private static readonly StreamPipeReaderOptions ReaderOptions = new(bufferSize: BufferBytes, minimumReadSize: 4096);
    private static readonly StreamPipeWriterOptions WriterOptions = new(minimumBufferSize: BufferBytes);

    private readonly ConnectionContext _connection;
    private readonly TaskCompletionSource<bool> _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isAccepted;

    public DirectConnection(ConnectionContext connection)
    {
        _connection = connection;
        if (connection is AcceptedConnection { HasPipes: false, Socket: var socket })
        {
            // These pipes receive and send on the thread of their caller, and a flush ends when the socket has all bytes.
            var stream = new PingPongStream(socket);
            Input = PipeReader.Create(stream, ReaderOptions);
            Output = PipeWriter.Create(stream, WriterOptions);
            PlainSocket = socket.SafeHandle;
        }
        else
        {
            Input = connection.Transport.Input;
            Output = connection.Transport.Output;
        }
    }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    /// <inheritdoc cref="ISocketOutput.PlainSocket"/>
    public SafeHandle? PlainSocket { get; }

    /// <summary>True once <see cref="AcceptAsync"/> has finished with <see cref="Output"/>.</summary>
    public bool IsAccepted => _isAccepted;

    /// <summary>Completes when the call has ended: with true when its last responses were written here.</summary>
    public Task<bool> Released => _released.Task;

    /// <summary>True for the exceptions with which the pipes report that the connection has ended.</summary>
    public static bool IsConnectionLoss(Exception e) =>
        e is IOException or SocketException or ObjectDisposedException or ConnectionAbortedException;

    /// <summary>Notifies the client that its ticket is valid. If that fails, the client does not switch.</summary>
    public async Task AcceptAsync()
    {
        try
        {
            Output.Write(DirectProtocol.Accepted);
            await Output.FlushAsync();
            _isAccepted = true;
        }
        catch (Exception e) when (IsConnectionLoss(e))
        {
            Abort();
        }
    }

    /// <summary>Closes the connection immediately, ending any pending read or flush.</summary>
    public void Abort() => _connection.Abort();

    /// <summary>Ends the call's use of the pipes.</summary>
    public void Release(bool hasLastResponses) => _released.TrySetResult(hasLastResponses);
}
