using System.Buffers;
using System.Net.Sockets;
using LogBroker.KafkaWire;

namespace LogBroker.Kafka.Compare;

/// <summary>Sends one request and reads its response, allowing for a broker that closes the connection.</summary>
internal static class Exchange
{
    private const string ClientId = "compare";

    /// <summary>Returns the API key of a request.</summary>
    public static KafkaApi ApiOf(IKafkaMessage request) => Enum.Parse<KafkaApi>(request.GetType().Name[..^"Request".Length]);

    /// <summary>The bytes of a request, with size and header.</summary>
    public static byte[] FrameOf(IKafkaMessage request, short version, int correlationId, string? clientId = ClientId) =>
        KafkaConnection.FrameOf(new KafkaHeader((short)ApiOf(request), version, correlationId, clientId), request);

    /// <summary>Sends a request and reads the response; null if the broker closes the connection instead.</summary>
    /// <param name="connection">The connection to the broker.</param>
    /// <param name="request">The request.</param>
    /// <param name="version">Its version.</param>
    /// <param name="responseVersion">The version of the response.</param>
    /// <exception cref="KafkaFormatException">The response is malformed, or has trailing bytes.</exception>
    /// <exception cref="OperationCanceledException">No response arrived in time.</exception>
    public static async Task<T?> CallAsync<T>(KafkaConnection connection, IKafkaMessage request, short version, short responseVersion)
        where T : class, IKafkaMessage<T>
    {
        int correlationId = Random.Shared.Next();
        await TrySendAsync(connection, FrameOf(request, version, correlationId));
        return await connection.ReceiveFrameAsync() is { } frame ? Read<T>(frame, ApiOf(request), responseVersion, correlationId) : null;
    }

    /// <summary>Sends bytes and ignores a closed connection, which the next read detects.</summary>
    public static async Task TrySendAsync(KafkaConnection connection, byte[] bytes)
    {
        try
        {
            await connection.SendBytesAsync(bytes);
        }
        catch (SocketException)
        {
            // Closed already.
        }
    }

    /// <summary>Returns the correlation id of a response.</summary>
    public static int CorrelationOf(byte[] frame) => new KafkaReader(new ReadOnlySequence<byte>(frame)).Int32();

    private static T Read<T>(byte[] frame, KafkaApi api, short version, int correlationId)
        where T : class, IKafkaMessage<T>
    {
        var reader = new KafkaReader(new ReadOnlySequence<byte>(frame));
        if (reader.Int32() != correlationId)
        {
            throw new KafkaFormatException("the answer to another request");
        }

        if (api != KafkaApi.ApiVersions && version >= KafkaApis.Find((short)api)!.FlexibleFrom)
        {
            reader.SkipTags();
        }

        var response = T.Read(ref reader, version);
        return reader.Remaining == 0 ? response : throw new KafkaFormatException($"{reader.Remaining} bytes are left behind the answer");
    }
}
