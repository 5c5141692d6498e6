using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using MethodType = LogBroker.Rpc.MethodType;

namespace LogBroker.Server;

/// <summary>
/// Registers the methods of one service by their proto names, each guarded by <see cref="CallPermissions"/>. Methods with a request stream
/// check each request themselves. Used at startup.
/// </summary>
internal sealed class ServiceTable(GrpcServices services, string service)
{
    /// <summary>The service descriptors for server reflection.</summary>
    public static IEnumerable<ServiceDescriptor> Descriptors() =>
    [
        AccessReflection.Descriptor.Services[0],
        ArchiveReflection.Descriptor.Services[0],
        ClusterReflection.Descriptor.Services[0],
        ConsumerReflection.Descriptor.Services[0],
        GroupsReflection.Descriptor.Services[0],
        MirrorsReflection.Descriptor.Services[0],
        ProducerReflection.Descriptor.Services[0],
        QueuesReflection.Descriptor.Services[0],
        SchemasReflection.Descriptor.Services[0],
        TablesReflection.Descriptor.Services[0],
        TopicsReflection.Descriptor.Services[0],
        TransactionsReflection.Descriptor.Services[0],
    ];

    /// <summary>A method of one request and one response.</summary>
    public void Unary<TRequest, TResponse>(string name, UnaryServerMethod<TRequest, TResponse> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Unary(name, Codec<TResponse>(), handler);

    /// <summary>The same with a custom codec for the response.</summary>
    public void Unary<TRequest, TResponse>(
        string name, Rpc.Marshaller<TResponse> responses, UnaryServerMethod<TRequest, TResponse> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, new() =>
        services.Unary(New(MethodType.Unary, name, Codec<TRequest>(), responses), (request, context) =>
        {
            AuthorizedCall call = AuthorizedCall.Of(context);
            using var timed = call.Throttle.TimeRequest();
            return call.Check(request) is { } denied
                ? Task.FromResult(ErrorMap.Refuse<TResponse>(context, denied))
                : handler(request, context);
        });

    /// <summary>A method of one request and many responses.</summary>
    public void ServerStreaming<TRequest, TResponse>(string name, ServerStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        ServerStreaming(name, Codec<TResponse>(), handler);

    /// <summary>The same with a custom codec for the responses.</summary>
    public void ServerStreaming<TRequest, TResponse>(
        string name, Rpc.Marshaller<TResponse> responses, ServerStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class =>
        services.ServerStreaming(New(MethodType.ServerStreaming, name, Codec<TRequest>(), responses), (request, stream, context) =>
        {
            AuthorizedCall call = AuthorizedCall.Of(context);
            using var timed = call.Throttle.TimeRequest();
            return call.Check(request) is { } denied ? throw ErrorMap.Exception(denied) : handler(request, stream, context);
        });

    /// <summary>A method of many requests and many responses.</summary>
    public void Duplex<TRequest, TResponse>(string name, DuplexStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        services.Duplex(New(MethodType.DuplexStreaming, name, Codec<TRequest>(), Codec<TResponse>()), handler);

    /// <summary>The same with custom codecs.</summary>
    public void Duplex<TRequest, TResponse>(
        string name,
        Rpc.Marshaller<TRequest> requests,
        Rpc.Marshaller<TResponse> responses,
        DuplexStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class =>
        services.Duplex(New(MethodType.DuplexStreaming, name, requests, responses), handler);

    private static Rpc.Marshaller<T> Codec<T>()
        where T : class, IMessage<T>, new() => Rpc.Marshaller.Protobuf(new MessageParser<T>(static () => new T()));

    private Rpc.Method<TRequest, TResponse> New<TRequest, TResponse>(
        MethodType type, string name, Rpc.Marshaller<TRequest> requests, Rpc.Marshaller<TResponse> responses) =>
        new(type, service, name, requests, responses);
}
