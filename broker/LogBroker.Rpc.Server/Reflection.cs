using Grpc.Reflection;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace LogBroker.Rpc.Server;

/// <summary>Descriptors for server reflection. Grpc.AspNetCore finds them only for services that derive from generated classes.</summary>
internal static class Reflection
{
    public static void AddTo(IServiceCollection collection, Func<IEnumerable<ServiceDescriptor>> described, bool hasHealth)
    {
        var known = new Lazy<(string[] Names, SymbolRegistry Symbols)>(() => Describe(described(), hasHealth));
        collection.AddSingleton(_ => new ReflectionServiceImpl(known.Value.Names, known.Value.Symbols));
        collection.AddSingleton(_ => new ReflectionV1ServiceImpl(known.Value.Names, known.Value.Symbols));
        collection.AddGrpcReflection();
    }

    private static (string[] Names, SymbolRegistry Symbols) Describe(IEnumerable<ServiceDescriptor> described, bool hasHealth)
    {
        ServiceDescriptor[] all =
        [
            .. described,
            Grpc.Reflection.V1.ServerReflection.Descriptor,
            Grpc.Reflection.V1Alpha.ServerReflection.Descriptor,
            .. hasHealth ? [Grpc.Health.V1.Health.Descriptor] : (ServiceDescriptor[])[],
        ];

        // Status details travel as Any, so no service imports their types: without them a client cannot show why it was refused.
        var files = all.Select(static service => service.File).Append(Google.Rpc.ErrorDetailsReflection.Descriptor);
        return ([.. all.Select(static service => service.FullName).Order(StringComparer.Ordinal)], SymbolRegistry.FromFiles(files));
    }
}
