using System.Reflection;
using Google.Protobuf.Reflection;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client.Tests;

/// <summary>The method tables are built without descriptors, so nothing else compares them with the protos.</summary>
public sealed class ServerMethodsTests
{
    private static readonly Dictionary<string, MethodDescriptor> Described =
        new[]
        {
            AccessReflection.Descriptor,
            ArchiveReflection.Descriptor,
            ClusterReflection.Descriptor,
            ConsumerReflection.Descriptor,
            GroupsReflection.Descriptor,
            MirrorsReflection.Descriptor,
            ProducerReflection.Descriptor,
            QueuesReflection.Descriptor,
            SchemasReflection.Descriptor,
            TablesReflection.Descriptor,
            TopicsReflection.Descriptor,
            TransactionsReflection.Descriptor,
        }
        .SelectMany(file => file.Services)
        .SelectMany(service => service.Methods)
        .ToDictionary(method => $"/{method.Service.FullName}/{method.Name}");

    [Fact]
    public void The_tables_have_exactly_the_methods_of_the_protos()
    {
        Method[] methods =
        [
            .. typeof(LogBrokerClient).Assembly.GetTypes()
                .Where(type => type.Namespace == typeof(ServerMethods).Namespace)
                .SelectMany(type => type.GetProperties(BindingFlags.Static | BindingFlags.Public))
                .Select(property => (Method)property.GetValue(null)!),
        ];
        Assert.Equal(Described.Keys.Order(), methods.Select(method => method.FullName).Order());
        Assert.All(methods, method =>
        {
            MethodDescriptor described = Described[method.FullName];
            Assert.Equal(described.IsClientStreaming, method.Type is MethodType.ClientStreaming or MethodType.DuplexStreaming);
            Assert.Equal(described.IsServerStreaming, method.Type is MethodType.ServerStreaming or MethodType.DuplexStreaming);
            Assert.Equal([described.InputType.ClrType, described.OutputType.ClrType], method.GetType().GetGenericArguments());
        });
    }
}
