using System.Buffers;
using System.Net;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>A handler that executes requests forwarded by other nodes.</summary>
internal interface IPassedRequestHandler : IKafkaHandler
{
    /// <summary>Executes a request on this node, without forwarding it again.</summary>
    /// <exception cref="KafkaFormatException">The message cannot be read.</exception>
    Task<IKafkaMessage> CarryOutAsync(in ReadOnlySequence<byte> body, Caller caller, short version, CancellationToken cancellation);
}

/// <summary>
/// Forwards requests to the node that can execute them. Format: int16 key, int16 version, the caller as three strings (user, method,
/// address), and the message. The response is the bare message, or empty if that node does not support the request.
/// </summary>
internal static class PassedRequests
{
    /// <summary>Executes a request on another node.</summary>
    public static async ValueTask<Result<TResponse>> PassAsync<TRequest, TResponse>(
        IBroker broker, NodeId to, KafkaApi api, short version, TRequest request, Caller caller, CancellationToken cancellation)
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        Result<ReadOnlyMemory<byte>> answer = await broker.NodeCalls.Ask(to, Write(api, version, caller, request), cancellation);
        if (!answer.IsOk)
        {
            return answer.Error;
        }

        if (answer.Value.IsEmpty)
        {
            return new BrokerError(ErrorCode.NotLeader, $"node {to} must execute this request, but does not serve such Kafka clients");
        }

        var reader = new KafkaReader(new ReadOnlySequence<byte>(answer.Value));
        return TResponse.Read(ref reader, version);
    }

    /// <summary>Starts serving the requests that other nodes forward.</summary>
    public static void Serve(IBroker broker, Gatekeeper gate, IEnumerable<IKafkaHandler> handlers)
    {
        var byApi = handlers.OfType<IPassedRequestHandler>().ToDictionary(h => (short)h.Api);
        broker.NodeCalls.AnswerWith(async (question, cancellation) =>
        {
            try
            {
                return CarryOut(byApi, gate, new(question), cancellation, out short version) is { } answer
                    ? Write(await answer, version)
                    : ReadOnlyMemory<byte>.Empty;
            }
            catch (KafkaFormatException)
            {
                return ReadOnlyMemory<byte>.Empty;
            }
        });
    }

    private static Task<IKafkaMessage>? CarryOut(
        Dictionary<short, IPassedRequestHandler> byApi,
        Gatekeeper gate,
        ReadOnlySequence<byte> question,
        CancellationToken cancellation,
        out short version)
    {
        var reader = new KafkaReader(question);
        short key = reader.Int16();
        version = reader.Int16();
        var identity = new Identity(reader.String(isFlexible: false), reader.String(isFlexible: false));

        // A node without authentication neither verifies identities nor checks permissions, so both nodes must be in the same mode.
        if (!IPAddress.TryParse(reader.String(isFlexible: false), out IPAddress? host)
            || gate.Options.Authenticates == (identity.Method == Identity.ByNothing))
        {
            return null;
        }

        var caller = new Caller(new Visit(gate, Door.Kafka, host), identity);
        return byApi.TryGetValue(key, out IPassedRequestHandler? handler) && version >= handler.VersionMin && version <= handler.VersionMax
            ? handler.CarryOutAsync(question.Slice(reader.Consumed), caller, version, cancellation)
            : null;
    }

    private static ReadOnlyMemory<byte> Write(KafkaApi api, short version, Caller caller, IKafkaMessage message)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        writer.Int16((short)api);
        writer.Int16(version);
        writer.String(caller.Identity.User, isFlexible: false);
        writer.String(caller.Identity.Method, isFlexible: false);
        writer.String(caller.Visit.Host.ToString(), isFlexible: false);
        message.Write(ref writer, version);
        return bytes.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> Write(IKafkaMessage message, short version)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        message.Write(ref writer, version);
        return bytes.WrittenMemory;
    }
}
