using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using LogBroker.Kafka;

namespace LogBroker.KafkaWire;

/// <summary>
/// A raw Kafka protocol connection. Sends requests unchanged in the given version, without fixes or retries. One caller at a time.
/// <code>
///   await using KafkaConnection kafka = await KafkaConnection.OpenAsync("127.0.0.1:9092");
///   MetadataResponse response = await kafka.RequestAsync&lt;MetadataResponse&gt;(new MetadataRequest(), version: 12);
/// </code>
/// </summary>
public sealed class KafkaConnection : IAsyncDisposable
{
    private const int FrameBytesMax = 256 * 1024 * 1024;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly Stream _stream;
    private readonly Queue<KafkaHeader> _unanswered = new();
    private int _correlationId;

    /// <summary>Takes ownership of a connected stream, with or without TLS.</summary>
    public KafkaConnection(Stream stream) => _stream = stream;

    /// <summary>The client id in request headers.</summary>
    public string? ClientId { get; set; } = "test";

    /// <summary>Requests whose responses have not been read.</summary>
    public int Unanswered => _unanswered.Count;

    /// <summary>Connects to HOST:PORT.</summary>
    public static async Task<KafkaConnection> OpenAsync(string server, CancellationToken cancellation = default)
    {
        int colon = server.LastIndexOf(':');
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            int port = int.Parse(server.AsSpan(colon + 1), System.Globalization.CultureInfo.InvariantCulture);
            await socket.ConnectAsync(new DnsEndPoint(server[..colon], port), cancellation);
            return new KafkaConnection(new NetworkStream(socket, ownsSocket: true));
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Sends a request and reads its response. The responses to earlier requests must have been read.</summary>
    public async Task<TResponse> RequestAsync<TResponse>(IKafkaMessage request, short version, CancellationToken cancellation = default)
        where TResponse : IKafkaMessage<TResponse>
    {
        await SendAsync(request, version, cancellation);
        return await ReceiveAsync<TResponse>(cancellation);
    }

    /// <summary>Sends a request; its response is read by <see cref="ReceiveAsync"/>, in the order of the requests.</summary>
    /// <param name="request">The request; its type determines the API key.</param>
    /// <param name="version">The version to write it in.</param>
    /// <param name="cancellation">Cancels the send.</param>
    public Task SendAsync(IKafkaMessage request, short version, CancellationToken cancellation = default)
    {
        KafkaHeader header = HeaderOf(request, version);
        _unanswered.Enqueue(header);
        return SendBytesAsync(FrameOf(header, request), cancellation);
    }

    /// <summary>Sends a request that has no response, such as a Produce with acks 0.</summary>
    public Task SendOneWayAsync(IKafkaMessage request, short version, CancellationToken cancellation = default) =>
        SendBytesAsync(FrameOf(HeaderOf(request, version), request), cancellation);

    /// <summary>Sends raw bytes: a custom frame or malformed input.</summary>
    public async Task SendBytesAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation = default)
    {
        try
        {
            await _stream.WriteAsync(bytes, cancellation);
        }
        catch (IOException e) when (e.InnerException is SocketException closed)
        {
            throw closed;
        }
    }

    /// <summary>Reads the next response.</summary>
    /// <exception cref="EndOfStreamException">The broker closed the connection.</exception>
    /// <exception cref="InvalidDataException">The response belongs to another request.</exception>
    public async Task<TResponse> ReceiveAsync<TResponse>(CancellationToken cancellation = default)
        where TResponse : IKafkaMessage<TResponse>
    {
        KafkaHeader header = _unanswered.Dequeue();
        byte[] frame = await ReceiveFrameAsync(cancellation)
            ?? throw new EndOfStreamException($"the broker closed the connection instead of answering {header}");
        return Read<TResponse>(header, frame);
    }

    /// <summary>Reads a frame, without its size; null when the broker has closed the connection.</summary>
    public async Task<byte[]?> ReceiveFrameAsync(CancellationToken cancellation = default)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(Deadline);
        var size = new byte[sizeof(int)];
        if (!await TryFillAsync(size, timeout.Token))
        {
            return null;
        }

        int length = BinaryPrimitives.ReadInt32BigEndian(size);
        if (length is < 0 or > FrameBytesMax)
        {
            throw new InvalidDataException($"an answer of {length} bytes");
        }

        var frame = new byte[length];
        return await TryFillAsync(frame, timeout.Token) ? frame : null;
    }

    /// <summary>The bytes of a request, size and header included.</summary>
    public static byte[] FrameOf(KafkaHeader header, IKafkaMessage request)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(output);
        writer.Int32(0);
        header.Write(ref writer);
        request.Write(ref writer, header.Version);
        byte[] frame = output.WrittenSpan.ToArray();
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        return frame;
    }

    public ValueTask DisposeAsync()
    {
        _stream.Dispose();
        return ValueTask.CompletedTask;
    }

    private static TResponse Read<TResponse>(in KafkaHeader header, byte[] frame)
        where TResponse : IKafkaMessage<TResponse>
    {
        var reader = new KafkaReader(new ReadOnlySequence<byte>(frame));
        int correlationId = reader.Int32();
        if (correlationId != header.CorrelationId)
        {
            throw new InvalidDataException($"the answer to request {correlationId} where that to {header.CorrelationId} was due");
        }

        if (header.Key != (short)KafkaApi.ApiVersions && header.Version >= KafkaApis.Find(header.Key)!.FlexibleFrom)
        {
            reader.SkipTags();
        }

        return TResponse.Read(ref reader, header.Version);
    }

    private KafkaHeader HeaderOf(IKafkaMessage request, short version)
    {
        string type = request.GetType().Name;
        var api = Enum.Parse<KafkaApi>(type[..^"Request".Length]);
        return new KafkaHeader((short)api, version, ++_correlationId, ClientId);
    }

    private async Task<bool> TryFillAsync(Memory<byte> bytes, CancellationToken cancellation)
    {
        while (!bytes.IsEmpty)
        {
            int count;
            try
            {
                count = await _stream.ReadAsync(bytes, cancellation);
            }
            catch (IOException e) when (e.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
            {
                return false; // closed before it had read all that was sent
            }

            if (count == 0)
            {
                return false;
            }

            bytes = bytes[count..];
        }

        return true;
    }
}
