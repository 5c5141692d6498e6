using Google.Protobuf.Reflection;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Features.Tests.Released;

/// <summary>
/// Lists the numbers and types of the fields in <c>peer/v1</c>, which nodes send and store. Protobuf encodes no names, so these are free:
/// a field is identified by the numbers that lead to it from an outermost message.
/// </summary>
internal static class PeerFields
{
    /// <summary>The messages that no other message has as a field. Their labels never change.</summary>
    private static readonly (string Label, MessageDescriptor Message)[] Outermost =
    [
        ("frame", PeerFrame.Descriptor),
        ("metadata snapshot", StoredMetadata.Descriptor),
        ("archive change", ArchiveChange.Descriptor),
        ("registry change", RegistryChange.Descriptor),
        ("object trailer", ObjectTrailer.Descriptor),
        ("job failure", StoredFailure.Descriptor),
    ];

    public static IEnumerable<string> All()
    {
        var methods = PeerFrame.Descriptor.File.Services.SelectMany(service => service.Methods);
        var fields = Outermost.SelectMany(root => FieldsOf(root.Message, root.Label + " ", []));
        return methods.Select(method => $"rpc /{method.Service.FullName}/{method.Name}").Concat(fields.SelectMany(EntriesOf));
    }

    /// <summary>The messages whose fields <see cref="All"/> lists.</summary>
    public static IEnumerable<MessageDescriptor> Messages() => Outermost.SelectMany(root => FieldsOf(root.Message, "", []))
        .Where(entry => entry.Field.FieldType == FieldType.Message)
        .Select(entry => entry.Field.MessageType)
        .Concat(Outermost.Select(root => root.Message));

    private static IEnumerable<(string Path, FieldDescriptor Field)> FieldsOf(
        MessageDescriptor message, string prefix, MessageDescriptor[] outer)
    {
        foreach (FieldDescriptor field in message.Fields.InFieldNumberOrder())
        {
            string path = prefix + field.FieldNumber;
            yield return (path, field);
            if (field.FieldType == FieldType.Message && !outer.Contains(message))
            {
                foreach (var inner in FieldsOf(field.MessageType, path + ".", [.. outer, message]))
                {
                    yield return inner;
                }
            }
        }
    }

    private static IEnumerable<string> EntriesOf((string Path, FieldDescriptor Field) entry)
    {
        (string path, FieldDescriptor field) = entry;
        string type = field.FieldType.ToString().ToLowerInvariant();
        yield return $"{path}: {(field.IsRepeated ? "repeated " : "")}{type}{(field.HasPresence ? " with presence" : "")}";
        foreach (EnumValueDescriptor value in field.FieldType == FieldType.Enum ? field.EnumType.Values : [])
        {
            yield return $"{path}: value {value.Number}";
        }
    }
}
