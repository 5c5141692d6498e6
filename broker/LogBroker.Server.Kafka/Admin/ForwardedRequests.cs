using System.Buffers;
using System.Net;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>A handler that executes requests forwarded by other nodes.</summary>
internal interface IForwardedRequestHandler : IKafkaHandler
{
    /// <summary>Executes a request on this node, without forwarding it again.</summary>
    /// <exception cref="KafkaFormatException">The message cannot be read.</exception>
    Task<IKafkaMessage> ExecuteAsync(in ReadOnlySequence<byte> body, Caller caller, short version, CancellationToken cancellation);
}

/// <summary>
/// Forwards requests to the node that can execute them. Format: int16 key, int16 version, the caller as three strings (user, method,
/// address), and the message. For a caller with groups, the byte 1, an int32 count and their names come first. The response is the bare
/// message, or empty if that node does not support the request.
/// </summary>
internal static class ForwardedRequests
{
    /// <summary>The high byte of every API key.</summary>
    private const byte FirstByte = 0;

    private const byte FirstByteWithGroups = 1;

    /// <summary>Executes a request on another node.</summary>
    public static async ValueTask<Result<TResponse>> ForwardAsync<TRequest, TResponse>(
        IBroker broker, NodeId to, KafkaApi api, short version, TRequest request, Caller caller, CancellationToken cancellation)
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        Result<ReadOnlyMemory<byte>> response = await broker.NodeCalls.Forward(to, Write(api, version, caller, request), cancellation);
        if (!response.IsOk)
        {
            return response.Error;
        }

        if (response.Value.IsEmpty)
        {
            return new BrokerError(ErrorCode.NotLeader, $"node {to} must execute this request, but does not serve such Kafka clients");
        }

        var reader = new KafkaReader(new ReadOnlySequence<byte>(response.Value));
        return TResponse.Read(ref reader, version);
    }

    /// <summary>Starts serving the requests that other nodes forward.</summary>
    public static void Serve(IBroker broker, Authenticator auth, IEnumerable<IKafkaHandler> handlers)
    {
        var byApi = handlers.OfType<IForwardedRequestHandler>().ToDictionary(h => (short)h.Api);
        broker.NodeCalls.SetHandler(FirstByte, RespondAsync);
        broker.NodeCalls.SetHandler(FirstByteWithGroups, RespondAsync);

        async Task<ReadOnlyMemory<byte>> RespondAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
        {
            try
            {
                return Execute(byApi, auth, new(request), cancellation, out short version) is { } response
                    ? Write(await response, version)
                    : ReadOnlyMemory<byte>.Empty;
            }
            catch (KafkaFormatException)
            {
                return ReadOnlyMemory<byte>.Empty;
            }
        }
    }

    private static Task<IKafkaMessage>? Execute(
        Dictionary<short, IForwardedRequestHandler> byApi,
        Authenticator auth,
        ReadOnlySequence<byte> request,
        CancellationToken cancellation,
        out short version)
    {
        var reader = new KafkaReader(request);
        List<string>? groups = request.FirstSpan[0] == FirstByteWithGroups ? ReadGroups(ref reader) : null;
        short key = reader.Int16();
        version = reader.Int16();
        var identity = new Identity(reader.String(isFlexible: false), reader.String(isFlexible: false)) { Groups = groups };

        // A node without authentication neither verifies identities nor checks permissions, so both nodes must be in the same mode.
        if (!IPAddress.TryParse(reader.String(isFlexible: false), out IPAddress? host)
            || auth.Options.Authenticates == (identity.Method == Identity.NoMethod))
        {
            return null;
        }

        var caller = new Caller(new ClientConnection(auth, ListenerKind.Kafka, host), identity);
        return byApi.TryGetValue(key, out IForwardedRequestHandler? handler)
            && version >= handler.VersionMin && version <= handler.VersionMax
            ? handler.ExecuteAsync(request.Slice(reader.Consumed), caller, version, cancellation)
            : null;
    }

    private static List<string> ReadGroups(ref KafkaReader reader)
    {
        _ = reader.Int8();
        List<string> groups = [];
        for (int left = reader.Int32(); left > 0; left--)
        {
            groups.Add(reader.String(isFlexible: false));
        }

        return groups;
    }

    private static ReadOnlyMemory<byte> Write(KafkaApi api, short version, Caller caller, IKafkaMessage message)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        if (caller.Identity.Groups is { } groups)
        {
            writer.Int8((sbyte)FirstByteWithGroups);
            writer.Int32(groups.Count);
            foreach (string group in groups)
            {
                writer.String(group, isFlexible: false);
            }
        }

        writer.Int16((short)api);
        writer.Int16(version);
        writer.String(caller.Identity.User, isFlexible: false);
        writer.String(caller.Identity.Method, isFlexible: false);
        writer.String(caller.Connection.Host.ToString(), isFlexible: false);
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
