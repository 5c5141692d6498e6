using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using LogBroker.Kafka;
using LogBroker.Mirror.Source.Configuration;

namespace LogBroker.Mirror.Source.Client;

/// <summary>
/// Exchanges requests and responses with one broker, one at a time. After an exception it must be disposed. A lost connection is an
/// <see cref="IOException"/>, and every other failure a <see cref="SourceException"/>.
/// </summary>
internal sealed class BrokerConnection(Stream stream, BrokerAddress address, SourceOptions options) : IDisposable
{
    private const int ResponseBytesMax = 256 * 1024 * 1024;

    private readonly ArrayBufferWriter<byte> _request = new();
    private readonly byte[] _field = new byte[sizeof(int)];
    private ApiVersionsResponse.ApiVersion[] _offered = [];
    private int _correlationId;

    public BrokerAddress Address => address;

    /// <summary>The <see cref="Environment.TickCount64"/> from which the SASL session is too old for another request.</summary>
    public long ExpiresAtMs { get; set; } = long.MaxValue;

    /// <summary>The <see cref="System.Diagnostics.Stopwatch"/> timestamp since which the broker is known not to have restarted.</summary>
    public long RunningSince { get; set; }

    /// <summary>Learns the broker's versions, with version 0 of the request, which every broker has.</summary>
    public async Task NegotiateAsync(CancellationToken cancellation)
    {
        (ApiVersionsResponse response, ResponseBuffer buffer) = await ExchangeAsync<ApiVersionsResponse>(
            KafkaApi.ApiVersions, 0, new ApiVersionsRequest(), options.ConnectTimeout, cancellation);
        buffer.Dispose();
        _offered = response.ApiKeys;
    }

    public bool Supports(KafkaApi api) => SourceVersions.Choose(api, _offered) is not null;

    public short VersionOf(KafkaApi api) => SourceVersions.Choose(api, _offered) ?? throw new SourceException(
        SourceFailure.Protocol,
        $"the source at {address} offers no usable version of {api}; it must be a broker, not a controller, of Kafka 2.1 or later. "
            + "Services that offer only older versions, such as Azure Event Hubs, cannot be mirrored");

    /// <summary>Sends a request whose response has no records, in the highest common version.</summary>
    public async Task<T> CallAsync<T>(KafkaApi api, IKafkaMessage request, CancellationToken cancellation)
        where T : IKafkaMessage<T>
    {
        TimeSpan timeout = api is KafkaApi.SaslHandshake or KafkaApi.SaslAuthenticate ? options.ConnectTimeout : options.RequestTimeout;
        (T response, ResponseBuffer buffer) = await ExchangeAsync<T>(api, VersionOf(api), request, timeout, cancellation);
        buffer.Dispose();
        return response;
    }

    /// <summary>Sends a request. The response's records point into the buffer, which the caller disposes.</summary>
    public async Task<(T Response, ResponseBuffer Buffer)> ExchangeAsync<T>(
        KafkaApi api, short version, IKafkaMessage request, TimeSpan timeout, CancellationToken cancellation)
        where T : IKafkaMessage<T>
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        ResponseBuffer? buffer = null;
        try
        {
            await stream.WriteAsync(Serialize(api, version, request), deadline.Token);
            buffer = new ResponseBuffer(await ReadHeaderAsync(deadline.Token));
            for (Memory<byte> rest = buffer.Bytes; !rest.IsEmpty; deadline.CancelAfter(timeout))
            {
                rest = rest[await stream.ReadAtLeastAsync(rest, 1, cancellationToken: deadline.Token)..];
            }

            (T, ResponseBuffer) result = (Parse<T>(api, version, buffer.Bytes), buffer);
            buffer = null;
            return result;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            string advice = api == KafkaApi.ApiVersions ? "; check that this is a Kafka port" : "";
            throw new SourceException(
                SourceFailure.Unavailable, $"the source at {address} did not respond to {api} within {timeout.TotalSeconds} s{advice}");
        }
        catch (KafkaFormatException e)
        {
            throw new SourceException(SourceFailure.Protocol, $"the source at {address} sent an invalid {api} response: {e.Message}");
        }
        finally
        {
            buffer?.Dispose();
        }
    }

    public void Dispose() => stream.Dispose();

    private static T Parse<T>(KafkaApi api, short version, Memory<byte> bytes)
        where T : IKafkaMessage<T>
    {
        var reader = new KafkaReader(new ReadOnlySequence<byte>(bytes));
        if (version >= KafkaApis.Find((short)api)!.FlexibleFrom)
        {
            reader.SkipTags();
        }

        return T.Read(ref reader, version);
    }

    private Memory<byte> Serialize(KafkaApi api, short version, IKafkaMessage request)
    {
        _request.ResetWrittenCount();
        var writer = new KafkaWriter(_request);
        writer.Int32(0);
        new KafkaHeader((short)api, version, ++_correlationId, options.ClientId).Write(ref writer);
        request.Write(ref writer, version);
        Memory<byte> frame = MemoryMarshal.AsMemory(_request.WrittenMemory);
        BinaryPrimitives.WriteInt32BigEndian(frame.Span, frame.Length - sizeof(int));
        return frame;
    }

    /// <summary>Checks the size and the correlation id before anything is allocated. Returns the number of bytes that follow.</summary>
    private async Task<int> ReadHeaderAsync(CancellationToken cancellation)
    {
        await stream.ReadExactlyAsync(_field, cancellation);
        if (_field is [0x15, 0x03, ..])
        {
            // The start of a TLS alert.
            throw new SourceException(
                SourceFailure.Protocol, $"the source at {address} expects TLS; set security.protocol=SSL or SASL_SSL in --command-config");
        }

        int size = BinaryPrimitives.ReadInt32BigEndian(_field);
        await stream.ReadExactlyAsync(_field, cancellation);
        if (BinaryPrimitives.ReadInt32BigEndian(_field) != _correlationId)
        {
            throw new SourceException(
                SourceFailure.Protocol,
                $"the source at {address} does not speak Kafka's protocol; name its Kafka port (usually 9092), also for a LogBroker");
        }

        return size is >= sizeof(int) and <= ResponseBytesMax
            ? size - sizeof(int)
            : throw new KafkaFormatException($"its size is {size} bytes, and the limit is {ResponseBytesMax}");
    }
}
