using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace LogBroker.Schemas;

/// <summary>
/// The types of one file. Creating it resolves each type name by protoc's rules of scope, and writes the full name into the descriptor.
/// </summary>
internal sealed class ProtoTypes
{
    private const int FullNameCharsMax = 1024;

    private readonly Dictionary<string, object> _byName = [];
    private readonly Dictionary<(string Extendee, int Number), (string Name, ProtoField Field)> _extensions = [];
    private readonly ProtoTypes[] _visible;

    public ProtoTypes(FileDescriptorProto file, IEnumerable<ProtoTypes> imports)
    {
        File = file;
        _visible = [this, .. imports.SelectMany(i => i._visible).Distinct()];
        Messages = Declare(file.MessageType, file.EnumType, file.Package, []);
        FeatureSet features = Merge(Defaults(file), file.Options?.Features);
        foreach (ProtoMessage message in Messages)
        {
            Link(message, features);
        }

        LinkExtensions(file.Extension, file.Package, features);
        foreach (MethodDescriptorProto method in file.Service.SelectMany(s => s.Method))
        {
            method.InputType = "." + ResolveMessage(method.InputType, file.Package, method.Name).FullName;
            method.OutputType = "." + ResolveMessage(method.OutputType, file.Package, method.Name).FullName;
        }
    }

    public FileDescriptorProto File { get; }

    /// <summary>The top-level messages, in order.</summary>
    public ProtoMessage[] Messages { get; }

    /// <summary>The file's messages at all levels.</summary>
    public IEnumerable<ProtoMessage> AllMessages => _byName.Values.OfType<ProtoMessage>();

    /// <summary>The extensions of this file and of its imports, with their full names.</summary>
    public IEnumerable<KeyValuePair<(string Extendee, int Number), (string Name, ProtoField Field)>> VisibleExtensions =>
        _visible.SelectMany(file => file._extensions);

    public static string Join(string scope, string name) => scope.Length == 0 ? name : $"{scope}.{name}";

    /// <summary>Finds a message or enum of this file or of its imports.</summary>
    public object? Find(string fullName)
    {
        foreach (ProtoTypes file in _visible)
        {
            if (file._byName.TryGetValue(fullName, out object? type))
            {
                return type;
            }
        }

        return null;
    }

    public (string Name, ProtoField Field)? FindExtension(string extendee, int number) =>
        Array.Find(_visible, f => f._extensions.ContainsKey((extendee, number)))?._extensions[(extendee, number)];

    private static FeatureSet Defaults(FileDescriptorProto file) => new()
    {
        FieldPresence = file.Syntax == "proto3" ? FeatureSet.Types.FieldPresence.Implicit : FeatureSet.Types.FieldPresence.Explicit,
        RepeatedFieldEncoding = file.Syntax is "proto3" or "editions"
            ? FeatureSet.Types.RepeatedFieldEncoding.Packed
            : FeatureSet.Types.RepeatedFieldEncoding.Expanded,
    };

    private static FeatureSet Merge(FeatureSet outer, FeatureSet? inner)
    {
        if (inner is null)
        {
            return outer;
        }

        FeatureSet merged = outer.Clone();
        merged.MergeFrom(inner);
        return merged;
    }

    private static void CheckName(string name, string scope)
    {
        if (name.Length == 0 || char.IsAsciiDigit(name[0]) || !name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_'))
        {
            throw new InvalidSchemaException(
                $"\"{MessageText.Short(Join(scope, name))}\" is not a valid name; use ASCII letters, digits and _, and no digit first");
        }
    }

    /// <summary>A user's file may define a type with a well-known name, so its fields are checked too.</summary>
    private static ProtoForm FormOf(ProtoMessage message)
    {
        if (!message.FullName.StartsWith("google.protobuf.", StringComparison.Ordinal) && message.FullName != "confluent.type.Decimal")
        {
            return ProtoForm.Object;
        }

        string fields = string.Join(' ', message.Fields.Take(7).Select(f => $"{f.Number}{(f.IsRepeated ? "*" : "")}{f.Type}"));
        return (message.LocalName, fields) switch
        {
            ("Timestamp", "1Int64 2Int32") => ProtoForm.Timestamp,
            ("Duration", "1Int64 2Int32") => ProtoForm.Duration,
            ("Decimal", "1Bytes 2Uint32 3Int32") => ProtoForm.Decimal,
            ("Value", "1Enum 2Double 3String 4Bool 5Message 6Message") => ProtoForm.Value,
            ("Struct" or "ListValue", "1*Message") => ProtoForm.Wrapper,
            _ when message.Fields is [{ Name: "value", Message: null }] && message.LocalName.EndsWith("Value", StringComparison.Ordinal) =>
                ProtoForm.Wrapper,
            _ => ProtoForm.Object,
        };
    }

    private ProtoMessage[] Declare(
        IEnumerable<DescriptorProto> messages, IEnumerable<EnumDescriptorProto> enums, string scope, int[] indexes)
    {
        foreach (EnumDescriptorProto descriptor in enums)
        {
            var type = new ProtoEnum(Join(scope, descriptor.Name), descriptor);
            Declare(descriptor.Name, scope, type);
            foreach (EnumValueDescriptorProto value in descriptor.Value)
            {
                CheckName(value.Name, type.FullName);
            }

            if (type.Numbers.Count == 0 || type.Numbers.Count != descriptor.Value.Count)
            {
                throw new InvalidSchemaException($"the enum {type.FullName} needs at least one value, and each name only once");
            }
        }

        return [.. messages.Select((descriptor, index) =>
        {
            string fullName = Join(scope, descriptor.Name);
            var message = new ProtoMessage(
                fullName, fullName[(File.Package.Length == 0 ? 0 : File.Package.Length + 1)..], descriptor, [.. indexes, index]);
            Declare(descriptor.Name, scope, message);
            message.Nested = Declare(descriptor.NestedType, descriptor.EnumType, fullName, message.Indexes);
            return message;
        })];
    }

    private void Declare(string name, string scope, object type)
    {
        CheckName(name, scope);
        string fullName = Join(scope, name);
        if (fullName.Length > FullNameCharsMax || fullName.AsSpan().Count('.') > 2 * SchemaLimits.ProtobufNestingMax)
        {
            throw new InvalidSchemaException(
                $"the name {MessageText.Short(fullName)} exceeds the limit of {FullNameCharsMax} characters in "
                + $"{2 * SchemaLimits.ProtobufNestingMax} parts");
        }

        if (!_byName.TryAdd(fullName, type))
        {
            throw new InvalidSchemaException($"{fullName} is defined twice; rename one");
        }
    }

    private void Link(ProtoMessage message, FeatureSet features)
    {
        features = Merge(features, message.Descriptor.Options?.Features);
        message.SetFields(message.Descriptor.Field.Select(f => Link(f, message.FullName, features, message.IsMapEntry)));
        if (message.Descriptor.Field.FirstOrDefault(f => f.HasOneofIndex && (uint)f.OneofIndex >= message.OneofCount) is { } stray)
        {
            throw new InvalidSchemaException($"{message.FullName}.{stray.Name} belongs to a oneof that does not exist");
        }

        if (message.Fields.DistinctBy(f => f.Number).Count() != message.Fields.Length || message.Fields is [{ Number: < 1 }, ..])
        {
            throw new InvalidSchemaException($"each field of {message.FullName} needs a positive number of its own");
        }

        if (message.IsMapEntry && (message.Fields is not [{ Number: 1, IsRepeated: false } key, { Number: 2, IsRepeated: false }]
            || key.Type is FieldType.Bytes or FieldType.Float or FieldType.Double or FieldType.Enum || key.Message is not null))
        {
            throw new InvalidSchemaException($"the map entry {message.FullName} needs an integer, bool or string key = 1 and a value = 2");
        }

        message.Form = FormOf(message);
        LinkExtensions(message.Descriptor.Extension, message.FullName, features);
        foreach (ProtoMessage nested in message.Nested)
        {
            Link(nested, features);
        }
    }

    private void LinkExtensions(IEnumerable<FieldDescriptorProto> extensions, string scope, FeatureSet features)
    {
        foreach (FieldDescriptorProto extension in extensions)
        {
            string extendee = ResolveMessage(extension.Extendee, scope, extension.Name).FullName;
            extension.Extendee = "." + extendee;
            _extensions[(extendee, extension.Number)] = (Join(scope, extension.Name), Link(extension, scope, features, isInMap: false));
        }
    }

    private ProtoField Link(FieldDescriptorProto field, string scope, FeatureSet features, bool isInMap)
    {
        CheckName(field.Name, scope);
        features = Merge(features, field.Options?.Features);
        object? type = field.TypeName.Length == 0 ? null : Resolve(field.TypeName, scope, field.Name);
        var message = type as ProtoMessage;
        if (type is not null)
        {
            field.TypeName = "." + (message?.FullName ?? ((ProtoEnum)type).FullName);
            if (message is null)
            {
                field.Type = FieldType.Enum;
            }
            else if (field.Type != FieldType.Group)
            {
                field.Type = FieldType.Message;
            }
        }
        else if (!field.HasType || !Enum.IsDefined(field.Type) || field.Type is FieldType.Message or FieldType.Enum or FieldType.Group)
        {
            throw new InvalidSchemaException($"{Join(scope, field.Name)} has no type");
        }

        bool isDelimited = features.MessageEncoding == FeatureSet.Types.MessageEncoding.Delimited && message is { IsMapEntry: false }
            && !isInMap;
        return new ProtoField(field)
        {
            Type = isDelimited ? FieldType.Group : field.Type,
            Message = message,
            Enum = type as ProtoEnum,
            IsRequired = field.Label == Label.Required || features.FieldPresence == FeatureSet.Types.FieldPresence.LegacyRequired,
            HasPresence = field.Label != Label.Repeated
                && (message is not null || field.HasOneofIndex || features.FieldPresence != FeatureSet.Types.FieldPresence.Implicit),
            IsPacked = field.Options is { HasPacked: true } options
                ? options.Packed
                : features.RepeatedFieldEncoding == FeatureSet.Types.RepeatedFieldEncoding.Packed,
        };
    }

    private ProtoMessage ResolveMessage(string name, string scope, string user) => Resolve(name, scope, user) as ProtoMessage
        ?? throw new InvalidSchemaException($"{MessageText.Short(Join(scope, user))}: {name} is an enum, but must be a message");

    /// <summary>Searches from the innermost scope outwards.</summary>
    private object Resolve(string name, string scope, string user)
    {
        string outer = name.StartsWith('.') ? "" : scope;
        object? type;
        while ((type = Find(Join(outer, name.TrimStart('.')))) is null && outer.Length > 0)
        {
            outer = outer[..Math.Max(outer.LastIndexOf('.'), 0)];
        }

        return type ?? throw new InvalidSchemaException(
            $"{MessageText.Short(Join(scope, user))}: the type {MessageText.Short(name)} is not defined; define it, or import its file");
    }
}
