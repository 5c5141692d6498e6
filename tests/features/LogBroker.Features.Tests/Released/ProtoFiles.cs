using System.Reflection;
using Google.Protobuf.Reflection;

namespace LogBroker.Features.Tests.Released;

/// <summary>
/// Lists the files, packages, methods, messages, fields and enums of an assembly's protos. They determine both the wire format and the C#
/// that protoc generates.
/// </summary>
internal static class ProtoFiles
{
    public static IEnumerable<string> Of(FileDescriptor[] files) =>
        files.SelectMany(OfFile).Concat(files.GroupBy(f => f.Package).Select(OfPackage));

    public static IEnumerable<FileDescriptor> In(Assembly assembly) => assembly.GetTypes().Select(DescriptorOf).OfType<FileDescriptor>();

    /// <summary>Returns the top-level types that protoc generated: each file's reflection class, messages and enums.</summary>
    public static Type[] GeneratedTypes(Assembly assembly)
    {
        var generated = new List<Type>();
        foreach (Type type in assembly.GetTypes())
        {
            if (DescriptorOf(type) is { } file)
            {
                generated.Add(type);
                generated.AddRange(file.MessageTypes.Select(m => m.ClrType));
                generated.AddRange(file.EnumTypes.Select(e => e.ClrType));
            }
        }

        return [.. generated];
    }

    private static FileDescriptor? DescriptorOf(Type type) => type.Name.EndsWith("Reflection", StringComparison.Ordinal)
        ? type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static)?.GetValue(null) as FileDescriptor
        : null;

    /// <summary>One entry has the namespaces of all the package's files, so it changes if any message moves to another namespace.</summary>
    private static string OfPackage(IGrouping<string, FileDescriptor> files)
    {
        string namespaces = string.Join(", ", files.Select(f => f.GetOptions()?.CsharpNamespace).Distinct());
        return $"package {files.Key}: csharp_namespace {namespaces}";
    }

    private static IEnumerable<string> OfFile(FileDescriptor file) =>
    [
        $"file {file.Name}",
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
