using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using LogBroker.Kafka;
using LogBroker.Replication;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Reads and writes a connection's frames directly on its socket. A request is received into a buffer from which the log can append its
/// records. One reader and one writer at a time; the other members are thread-safe.
/// </summary>
internal sealed class KafkaFrames : IDisposable
{
    private const int HeadBytes = 4096;

    /// <summary>
    /// The chunk size for copied data; longer log slices go from the page cache to the socket. Smaller chunks wake clients more often: 64
    /// KiB cost 50% more CPU time.
    /// </summary>
    private const int ChunkBytes = 1024 * 1024;

    /// <summary>Smaller with TLS, so that the client decrypts one chunk while the next is encrypted.</summary>
    private const int TlsChunkBytes = 256 * 1024;

    /// <summary>The share of the read timeout that a request gets before its pace counts.</summary>
    private const double HeadStart = 0.1;

    private readonly KafkaTransport _transport;
    private readonly KafkaAuthentication _auth;
    private readonly KafkaServerOptions _options;
    private readonly KafkaMetrics _metrics;
    private readonly FrameBudget _budget;
    private readonly Action<int> _releaseBudget;
    private readonly Action _onDisconnect;
    private readonly KafkaOutput _output = new();
    // Receives size prefixes. The bytes that arrive with one are copied from here into the request's buffer.
    private readonly byte[] _head = PinnedBufferPool.Shared.Rent(HeadBytes);
    private int _headStart;
    private int _headEnd;
    private volatile bool _isEnding;

    // When the current wait to receive request bytes, or to send response bytes, began; or 0.
    private long _readingSince;
    private long _writingSince;

    // When a partly received request that holds memory of the budget falls behind its pace, unless more of it arrives; or 0.
    private long _behindAt;

    /// <param name="transport">The connected byte stream.</param>
    /// <param name="auth">Determines whether the client may send large requests.</param>
    /// <param name="server">State shared by all connections.</param>
    /// <param name="onDisconnect">Called when the client has closed the connection or cannot be reached.</param>
    public KafkaFrames(KafkaTransport transport, KafkaAuthentication auth, KafkaServerState server, Action onDisconnect)
    {
        _transport = transport;
        _auth = auth;
        _options = server.Options;
        _metrics = server.Metrics;
        _budget = server.Budget;
        _releaseBudget = _budget.Return;
        _onDisconnect = onDisconnect;
    }

    /// <summary>True when the client has stalled in the middle of a request.</summary>
    public bool IsReadingTooLong => HasTimedOut(ref _readingSince, _options.ReadTimeout);

    /// <summary>
    /// True when others wait for memory, and this client's request holds some while it arrives too slowly to be complete within the read
    /// timeout.
    /// </summary>
    public bool IsHoldingUpOthers => HasTimedOut(ref _behindAt, TimeSpan.Zero) && _budget.HasWaiters;

    /// <summary>True when the client does not read its response.</summary>
    public bool IsWritingTooLong => HasTimedOut(ref _writingSince, _options.WriteTimeout);

    /// <summary>The next request, or null at the end of the stream.</summary>
    /// <exception cref="KafkaFormatException">The client does not speak Kafka's protocol.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<SharedBuffer?> ReadAsync()
    {
        while (_headEnd - _headStart < sizeof(int))
        {
            _head.AsSpan(_headStart, _headEnd - _headStart).CopyTo(_head);
            _headEnd -= _headStart;
            _headStart = 0;
            int received = await ReceiveAsync(_head.AsMemory(_headEnd));
            if (received == 0)
            {
                return null;
            }

            _headEnd += received;
        }

        int bytesMax = _auth.NeedsAuthentication || _auth.HasTokenExpired ? _auth.PreAuthBytesMax : _options.RequestBytesMax;
        int size = KafkaSizePrefix.SizeOf(_head.AsSpan(_headStart, sizeof(int)), bytesMax);
        _headStart += sizeof(int);
        await _budget.ReserveAsync(size);
        return await ReadAsync(SharedBuffer.Rent(size, _releaseBudget));
    }

    /// <summary>Sends a response.</summary>
    /// <exception cref="SocketException">The client has disconnected.</exception>
    /// <exception cref="IOException">The log cannot be read.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendAsync(KafkaHeader header, IKafkaMessage response)
    {
        try
        {
            Write(header, response);
            await (_output.HasLogSlices ? SendChunksAsync() : SendAsync(_output.Bytes));
        }
        finally
        {
            _output.Clear();
            Volatile.Write(ref _writingSince, 0);
        }
    }

    /// <summary>Stops reading requests. Those already read, and responses, are unaffected.</summary>
    public void EndReading()
    {
        _isEnding = true;
        _transport.Shutdown(SocketShutdown.Receive);
    }

    /// <summary>Ends reading and writing at once.</summary>
    public void Abort()
    {
        _isEnding = true;
        _transport.Shutdown(SocketShutdown.Both);
    }

    public void Dispose() => PinnedBufferPool.Shared.Return(_head);

    private async ValueTask<SharedBuffer?> ReadAsync(SharedBuffer frame)
    {
        bool isComplete = false;
        try
        {
            int filled = Math.Min(frame.Length, _headEnd - _headStart);
            _head.AsSpan(_headStart, filled).CopyTo(frame.Memory.Span);
            _headStart += filled;
            long reservedAt = _options.Time.GetTimestamp();
            while (filled < frame.Length)
            {
                Volatile.Write(ref _readingSince, _options.Time.GetTimestamp());
                if (frame.Length > FrameBudget.ExemptBytesMax)
                {
                    Volatile.Write(ref _behindAt, reservedAt + TimeAllowedFor((double)filled / frame.Length));
                }

                int received = await ReceiveAsync(frame.Memory[filled..]);
                if (received == 0)
                {
                    return null;
                }

                filled += received;
            }

            isComplete = true;
            return frame;
        }
        finally
        {
            Volatile.Write(ref _readingSince, 0);
            Volatile.Write(ref _behindAt, 0);
            if (!isComplete)
            {
                frame.Release();
            }
        }
    }

    /// <summary>How long a share of a request may take to arrive, in the unit of timestamps.</summary>
    private long TimeAllowedFor(double share) =>
        (long)((HeadStart + share) * _options.ReadTimeout.TotalSeconds * _options.Time.TimestampFrequency);

    /// <summary>Returns the number of bytes received; 0 at the end of the stream.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> destination)
    {
        int received = 0;
        try
        {
            received = await _transport.ReceiveAsync(destination);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or IOException or OperationCanceledException)
        {
            // The connection was closed abruptly.
        }

        if (received == 0 && !_isEnding)
        {
            _onDisconnect();
        }

        return received;
    }

    private void Write(KafkaHeader header, IKafkaMessage response)
    {
        var writer = new KafkaWriter(_output);
        if (response is not BareToken)
        {
            writer.Int32(0);
            header.WriteResponse(ref writer);
        }

        response.Write(ref writer, header.Version);
        BinaryPrimitives.WriteInt32BigEndian(_output.Bytes.Span, checked((int)(_output.Length - sizeof(int))));
        _metrics.Responded(header.Key, _output.Length, _output.Errors);
    }

    private async ValueTask SendChunksAsync()
    {
        byte[] buffer = PinnedBufferPool.Shared.Rent((int)Math.Min(_output.Length, ChunkBytes));
        bool hasTls = _transport.PlainSocket is null;
        Memory<byte> chunk = buffer.AsMemory(0, hasTls ? Math.Min(buffer.Length, TlsChunkBytes) : buffer.Length);
        try
        {
            while (!_output.IsAtEnd)
            {
                int count = _output.Read(chunk.Span, copiesAll: hasTls);
                await SendAsync(buffer.AsMemory(0, count));
                if (_transport.PlainSocket is { } socket)
                {
                    _output.SendLog(socket);
                }
            }
        }
        finally
        {
            PinnedBufferPool.Shared.Return(buffer);
        }
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        Volatile.Write(ref _writingSince, _options.Time.GetTimestamp());
        while (!bytes.IsEmpty)
        {
            bytes = bytes[await _transport.SendAsync(bytes)..];
        }
    }

    private bool HasTimedOut(ref long since, TimeSpan timeout)
    {
        long began = Volatile.Read(ref since);
        return began != 0 && _options.Time.GetElapsedTime(began) > timeout;
    }
}
