using System.Reflection;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client.Tests;

/// <summary>The SDK names its methods itself, without their descriptors: they are those of the protos all the same.</summary>
public sealed class MethodNamesTests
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
    public void Every_method_is_in_the_protos_with_its_types()
    {
        Method[] methods =
        [
            .. typeof(LogBrokerClient).Assembly.GetTypes()
                .Where(type => !type.ContainsGenericParameters)
                .SelectMany(type => type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
                .Where(field => field.FieldType.IsAssignableTo(typeof(Method)))
                .Select(field => (Method)field.GetValue(null)!),
        ];
        Assert.InRange(methods.Length, 25, 100);
        Assert.All(methods, method =>
        {
            MethodDescriptor described = Described[method.FullName];
            Assert.Equal(described.IsClientStreaming, method.Type is MethodType.ClientStreaming or MethodType.DuplexStreaming);
            Assert.Equal(described.IsServerStreaming, method.Type is MethodType.ServerStreaming or MethodType.DuplexStreaming);
            Type[] messages = method.GetType().GetGenericArguments();
            AssertIs(described.InputType, messages[0]);
            AssertIs(described.OutputType, messages[1]);
        });
    }

    /// <summary>A type with a codec of ours stands for any message.</summary>
    private static void AssertIs(MessageDescriptor described, Type message) =>
        Assert.True(!message.IsAssignableTo(typeof(IMessage)) || message == described.ClrType, $"{message} for {described.FullName}");
}
