using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.HealthCheck;

namespace LogBroker.Rpc.Server;

/// <summary>
/// The methods that a server offers, each with the codecs of its <see cref="Method{TRequest, TResponse}"/>, which clients use too. Filled
/// before the server is created; not thread-safe while it is filled.
/// </summary>
public sealed class GrpcServices : IServiceMethodProvider<GrpcServices>
{
    private static readonly IList<object> NoMetadata = [];

    private readonly HashSet<string> _methods = [];
    private readonly List<Action<ServiceMethodProviderContext<GrpcServices>>> _registrations = [];

    /// <summary>The <c>grpc.health.v1.Health</c> service; null disables it.</summary>
    public HealthServiceImpl? Health { get; init; }

    /// <summary>
    /// The services that server reflection describes, for <c>grpcurl list</c> and <c>describe</c>; null disables it. Called on first use,
    /// because descriptors are slow to build.
    /// </summary>
    public Func<IEnumerable<ServiceDescriptor>>? ReflectedServices { get; init; }

    /// <summary>Offers a method of one request and one response.</summary>
    /// <exception cref="ArgumentException">The method is of another type, or offered already.</exception>
    public GrpcServices Unary<TRequest, TResponse>(Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class =>
        Add(method, MethodType.Unary, context => context.AddUnaryMethod(
            Codecs.Of(method), NoMetadata, (_, request, call) => handler(request, call)));

    /// <summary>Offers a method of many requests and one response.</summary>
    /// <inheritdoc cref="Unary"/>
    public GrpcServices ClientStreaming<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ClientStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class =>
        Add(method, MethodType.ClientStreaming, context => context.AddClientStreamingMethod(
            Codecs.Of(method), NoMetadata, (_, requests, call) => handler(requests, call)));

    /// <summary>Offers a method of one request and many responses.</summary>
    /// <inheritdoc cref="Unary"/>
    public GrpcServices ServerStreaming<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class =>
        Add(method, MethodType.ServerStreaming, context => context.AddServerStreamingMethod(
            Codecs.Of(method), NoMetadata, (_, request, responses, call) => handler(request, responses, call)));

    /// <summary>Offers a method of many requests and many responses.</summary>
    /// <inheritdoc cref="Unary"/>
    public GrpcServices Duplex<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class =>
        Add(method, MethodType.DuplexStreaming, context => context.AddDuplexStreamingMethod(
            Codecs.Of(method), NoMetadata, (_, requests, responses, call) => handler(requests, responses, call)));

    void IServiceMethodProvider<GrpcServices>.OnServiceMethodDiscovery(ServiceMethodProviderContext<GrpcServices> context)
    {
        foreach (var add in _registrations)
        {
            add(context);
        }
    }

    private GrpcServices Add(Method method, MethodType type, Action<ServiceMethodProviderContext<GrpcServices>> registration)
    {
        if (method.Type != type)
        {
            throw new ArgumentException($"{method} cannot be handled as {type}.");
        }

        if (!_methods.Add(method.FullName))
        {
            throw new ArgumentException($"{method.FullName} has a handler already.");
        }

        _registrations.Add(registration);
        return this;
    }
}
