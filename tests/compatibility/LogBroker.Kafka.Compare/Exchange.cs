using System.Buffers;
using System.Net.Sockets;
using LogBroker.KafkaWire;

namespace LogBroker.Kafka.Compare;

/// <summary>One request and what comes back for it, also where that is no answer.</summary>
internal static class Exchange
{
    private const string ClientId = "compare";

    /// <summary>The API that a request is of.</summary>
    public static KafkaApi ApiOf(IKafkaMessage request) => Enum.Parse<KafkaApi>(request.GetType().Name[..^"Request".Length]);

    /// <summary>The bytes of a request, with size and header.</summary>
    public static byte[] FrameOf(IKafkaMessage request, short version, int correlationId, string? clientId = ClientId) =>
        KafkaConnection.FrameOf(new KafkaHeader((short)ApiOf(request), version, correlationId, clientId), request);

    /// <summary>Asks, and reads the answer; null when the broker closes the connection instead.</summary>
    /// <param name="connection">Where to.</param>
    /// <param name="request">The request.</param>
    /// <param name="version">Its version.</param>
    /// <param name="answerVersion">The version of the answer.</param>
    /// <exception cref="KafkaFormatException">The answer is something else, or has bytes behind it.</exception>
    /// <exception cref="OperationCanceledException">Nothing came back.</exception>
    public static async Task<T?> AskAsync<T>(KafkaConnection connection, IKafkaMessage request, short version, short answerVersion)
        where T : class, IKafkaMessage<T>
    {
        int correlationId = Random.Shared.Next();
        await TrySendAsync(connection, FrameOf(request, version, correlationId));
        return await connection.ReceiveFrameAsync() is { } frame ? Read<T>(frame, ApiOf(request), answerVersion, correlationId) : null;
    }

    /// <summary>Sends bytes. Whether the connection is closed already is told by what comes back.</summary>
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

    /// <summary>The number of the request that an answer is for.</summary>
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
