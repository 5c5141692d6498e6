extern alias protoparser;

using Google.Protobuf;
using Google.Protobuf.Reflection;
using ProtoBuf.Meta;
using Parsed = protoparser::Google.Protobuf.Reflection;

namespace LogBroker.Schemas;

/// <summary>
/// Parses <c>.proto</c> text with protobuf-net. Only its syntax pass runs: its second pass reads files, ignores the case of names and
/// can take exponential time, so <see cref="ProtoTypes"/> resolves the names, and custom options stay as they were written.
/// </summary>
internal static class ProtoParser
{
    private static readonly RuntimeTypeModel Model = CreateModel();

    /// <summary>
    /// Returns null unless the text is a descriptor in base64. A <c>.proto</c> file always has characters outside base64.
    /// </summary>
    public static FileDescriptorProto? FromBase64(string text)
    {
        byte[] bytes = new byte[text.Length];
        if (!Convert.TryFromBase64String(text, bytes, out int length))
        {
            return null;
        }

        try
        {
            return FileDescriptorProto.Parser.ParseFrom(bytes, 0, length);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidSchemaException("the schema is neither a .proto file nor a FileDescriptorProto in base64", e);
        }
    }

    public static FileDescriptorProto FromText(string text)
    {
        using var source = new ProtoSource(text, cutsMessages: true);
        if (!source.HasParts)
        {
            return Parse(source);
        }

        FileDescriptorProto? joined = TryParseParts(source);
        if (joined is not null)
        {
            return joined;
        }

        // The parser judges a doubtful file in one piece, and names the line.
        using var whole = new ProtoSource(text, cutsMessages: false);
        return Parse(whole);
    }

    /// <summary>Returns null if a part is invalid, or if two parts conflict.</summary>
    internal static FileDescriptorProto? TryParseParts(ProtoSource source)
    {
        try
        {
            FileDescriptorProto file = Parse(source);
            return ProtoParts.TryJoin(file.MessageType) ? file : null;
        }
        catch (InvalidSchemaException)
        {
            return null;
        }
    }

    internal static FileDescriptorProto Parse(ProtoSource source)
    {
        var set = new Parsed.FileDescriptorSet();
        FileDescriptorProto file;
        try
        {
            set.Add("schema.proto", includeInOutput: true, source);
            // Confluent's Java serializer prints a map as its entry message with this option.
            if (Array.Find(set.GetErrors(), e => e.IsError && !e.Message.Contains("'map_entry' should not")) is { } error)
            {
                string near = string.IsNullOrEmpty(error.Text) ? "" : $", at '{MessageText.Short(error.Text)}'";
                throw new InvalidSchemaException($"line {source.LineOf(error.LineNumber)}{near}: {MessageText.Short(error.Message)}");
            }

            using var bytes = new MemoryStream();
            Model.Serialize(bytes, set.Files[0]);
            file = FileDescriptorProto.Parser.ParseFrom(bytes.ToArray());
        }
        catch (Exception e) when (e is not (InvalidSchemaException or OutOfMemoryException))
        {
            // The parser reports some malformed text by whichever exception it runs into.
            throw new InvalidSchemaException($"the schema is not a valid .proto file: {MessageText.Short(e.Message)}", e);
        }

        foreach ((string path, bool isPublic) in source.Imports.DistinctBy(i => i.Path))
        {
            if (isPublic)
            {
                file.PublicDependency.Add(file.Dependency.Count);
            }

            file.Dependency.Add(path);
        }

        return file;
    }

    private static RuntimeTypeModel CreateModel()
    {
        var model = RuntimeTypeModel.Create();
        // Few schemas are parsed, so compiling the serializers would cost more than it saves.
        model.AutoCompile = false;
        return model;
    }
}
