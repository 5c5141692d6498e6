using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using LogBroker.Server.Listeners;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// Registers methods, each guarded by <see cref="CallPermissions"/>. Methods with a request stream check each request themselves.
/// Used at startup.
/// </summary>
public sealed class ServiceTable(GrpcServices services)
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

    internal void Unary<TRequest, TResponse>(Rpc.Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse> handler)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, new() =>
        services.Unary(method, (request, context) =>
        {
            AuthorizedCall call = AuthorizedCall.Of(context);
            using var timed = call.Throttle.TimeRequest();
            return call.Check(request) is { } denied
                ? Task.FromResult(context.Refuse<TResponse>(denied))
                : handler(request, context);
        });

    internal void ServerStreaming<TRequest, TResponse>(
        Rpc.Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class =>
        services.ServerStreaming(method, (request, stream, context) =>
        {
            AuthorizedCall call = AuthorizedCall.Of(context);
            using var timed = call.Throttle.TimeRequest();
            return call.Check(request) is { } denied ? throw ErrorMap.Exception(denied) : handler(request, stream, context);
        });

    internal void Duplex<TRequest, TResponse>(
        Rpc.Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class =>
        services.Duplex(method, handler);
}
