using System.Reflection;
using Google.Protobuf.Reflection;

namespace LogBroker.Features.Tests.Released;

/// <summary>What is on the wire: services with their methods, messages with names, numbers and types of fields, and enums.</summary>
internal static class ProtoFiles
{
    public static IEnumerable<string> Of(Assembly assembly) => assembly.GetTypes()
        .Where(t => t.Name.EndsWith("Reflection", StringComparison.Ordinal))
        .Select(t => t.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static)?.GetValue(null))
        .OfType<FileDescriptor>()
        .SelectMany(Of);

    private static IEnumerable<string> Of(FileDescriptor file) =>
    [
        .. file.Services.SelectMany(s => s.Methods.Select(OfMethod)),
        .. file.MessageTypes.SelectMany(OfMessage),
        .. file.EnumTypes.SelectMany(OfEnum),
    ];

    private static string OfMethod(MethodDescriptor method) =>
        $"rpc {method.FullName}({(method.IsClientStreaming ? "stream " : "")}{method.InputType.FullName})"
        + $" returns ({(method.IsServerStreaming ? "stream " : "")}{method.OutputType.FullName})";

    private static IEnumerable<string> OfMessage(MessageDescriptor message) =>
    [
        $"message {message.FullName}",
        .. message.Fields.InDeclarationOrder().Select(f => $"message {message.FullName}: {OfField(f)}"),
        .. message.NestedTypes.SelectMany(OfMessage),
        .. message.EnumTypes.SelectMany(OfEnum),
    ];

    private static string OfField(FieldDescriptor field)
    {
        string type = field.FieldType switch
        {
            FieldType.Message or FieldType.Group => field.MessageType.FullName,
            FieldType.Enum => field.EnumType.FullName,
            _ => field.FieldType.ToString().ToLowerInvariant(),
        };
        string repeated = field.IsRepeated ? "repeated " : "";
        string choice = field.RealContainingOneof is { } oneof ? $" in {oneof.Name}" : field.HasPresence ? " with presence" : "";
        return $"{repeated}{type} {field.Name} = {field.FieldNumber}{choice}";
    }

    private static IEnumerable<string> OfEnum(EnumDescriptor type) =>
        type.Values.Select(v => $"enum {type.FullName}: {v.Name} = {v.Number}");
}
