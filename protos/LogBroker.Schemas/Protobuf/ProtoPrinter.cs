using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace LogBroker.Schemas;

/// <summary>What a descriptor is printed for.</summary>
internal enum ProtoStyle
{
    /// <summary>The text that is stored and returned.</summary>
    Text,

    /// <summary>The stored key (G8): imports, fields and options are sorted. This form must never change.</summary>
    Equality,

    /// <summary>Look-ups (G20): also, the values of options and defaults have one spelling.</summary>
    Lookup,
}

/// <summary>
/// Prints a descriptor as a <c>.proto</c> file with full type names (G8). Messages keep their positions, because records name them by
/// position.
/// </summary>
internal sealed class ProtoPrinter(ProtoTypes types, ProtoStyle style)
{
    private const int FieldNumberMax = 536_870_911;

    private readonly StringBuilder _text = new();
    private readonly ProtoOptionPrinter _options = new(types, style);
    private readonly FileDescriptorProto _file = types.File;
    private int _depth;

    private bool IsSorted => style != ProtoStyle.Text;

    private bool IsProto2 => _file.Syntax is not ("proto3" or "editions");

    public string Print()
    {
        Line(_file.Syntax == "editions"
            ? $"edition = \"{_file.Edition.ToString().TrimStart('_')}\";"
            : $"syntax = \"{(IsProto2 ? "proto2" : "proto3")}\";");
        if (_file.Package.Length > 0)
        {
            Line($"package {_file.Package};");
        }

        HashSet<int> exported = [.. _file.PublicDependency];
        IEnumerable<string> imports =
            _file.Dependency.Select((path, i) => $"import {(exported.Contains(i) ? "public " : "")}{ProtoOptionPrinter.Quote(path)};");
        foreach (string import in IsSorted ? imports.Order(StringComparer.Ordinal) : imports)
        {
            Line(import);
        }

        Options(_file.Options);
        HashSet<ProtoMessage> groups = Inlined(_file.Extension, types.Messages);
        foreach (ProtoMessage message in types.Messages.Where(m => !groups.Contains(m)))
        {
            Message(message);
        }

        foreach (EnumDescriptorProto type in _file.EnumType)
        {
            Enum(type);
        }

        Extensions(_file.Extension, groups);
        foreach (ServiceDescriptorProto service in _file.Service)
        {
            Service(service);
        }

        return _text.ToString();
    }

    private static string Range(int first, int last, int max) => first == last ? $"{first}" : $"{first} to {(last >= max ? "max" : last)}";

    private static string TypeOf(FieldDescriptorProto field) =>
        field.TypeName.Length > 0 ? field.TypeName : field.Type.ToString().ToLowerInvariant();

    /// <summary>Compilers differ in how they derive a JSON name, but all only drop underscores and raise the letters after them.</summary>
    private static bool HasOwnJsonName(FieldDescriptorProto field) => field.JsonName.Length > 0 && field.JsonName != string.Concat(
        field.Name.Select((c, i) => c == '_' ? "" : i > 0 && field.Name[i - 1] == '_' ? $"{char.ToUpperInvariant(c)}" : $"{c}"));

    private void Line(string line)
    {
        _text.Append(' ', 2 * _depth).Append(line).Append('\n');
        if (_text.Length > 16 * SchemaLimits.TextBytesMax)
        {
            throw new InvalidSchemaException(
                $"with full type names, the schema exceeds the limit of {16 * SchemaLimits.TextBytesMax} bytes");
        }
    }

    private void Block(string head, Action content)
    {
        _text.Append(_depth == 0 ? "\n" : "");
        Line(head + " {");
        _depth++;
        content();
        _depth--;
        Line("}");
    }

    private void Options(IMessage? options)
    {
        foreach (string option in _options.Print(options))
        {
            Line($"option {option};");
        }
    }

    private string Bracketed(IMessage? options, params IEnumerable<string> first) =>
        first.Concat(_options.Print(options)).ToArray() is [_, ..] all ? $" [{string.Join(", ", all)}]" : "";

    private ProtoMessage? TypeOfField(FieldDescriptorProto field) => types.Find(field.TypeName.TrimStart('.')) as ProtoMessage;

    /// <summary>Returns the nested messages that a map or a group declares implicitly.</summary>
    private HashSet<ProtoMessage> Inlined(IEnumerable<FieldDescriptorProto> fields, ProtoMessage[] nested) =>
    [
        .. fields.Where(f => f.Type == FieldType.Group
                || (f.Label == FieldDescriptorProto.Types.Label.Repeated && TypeOfField(f) is { IsMapEntry: true }))
            .Select(TypeOfField).OfType<ProtoMessage>().Intersect(nested),
    ];

    private void Message(ProtoMessage message) => Block($"message {message.Descriptor.Name}", () => Members(message));

    private void Members(ProtoMessage message)
    {
        DescriptorProto descriptor = message.Descriptor;
        Options(descriptor.Options);
        HashSet<ProtoMessage> inlined = Inlined(descriptor.Field.Concat(descriptor.Extension), message.Nested);
        if (style == ProtoStyle.Text)
        {
            // Confluent's Java deserializer counts only the messages that the text declares, so an entry before one of them is declared.
            int lastDeclared = Array.FindLastIndex(message.Nested, m => !m.IsMapEntry);
            inlined.RemoveWhere(m => m.IsMapEntry && m.Indexes[^1] < lastDeclared);
        }

        Queue<ProtoMessage> nested = new(message.Nested.Where(m => !inlined.Contains(m)));
        IEnumerable<FieldDescriptorProto> fields = IsSorted ? descriptor.Field.OrderBy(f => f.Number) : descriptor.Field;
        foreach (IGrouping<int, FieldDescriptorProto> group in fields.GroupBy(
            f => f.HasOneofIndex && !f.Proto3Optional ? f.OneofIndex : -f.Number))
        {
            int position = TypeOfField(group.First()) is { } type && inlined.Contains(type) && !IsSorted ? type.Indexes[^1] : 0;
            while (nested.TryPeek(out ProtoMessage? earlier) && earlier.Indexes[^1] < position)
            {
                Message(nested.Dequeue());
            }

            if (group.Key < 0)
            {
                Field(group.First(), inlined);
                continue;
            }

            Block($"oneof {descriptor.OneofDecl[group.Key].Name}", () =>
            {
                Options(descriptor.OneofDecl[group.Key].Options);
                foreach (FieldDescriptorProto field in group)
                {
                    Field(field, inlined);
                }
            });
        }

        foreach (ProtoMessage rest in nested)
        {
            Message(rest);
        }

        foreach (EnumDescriptorProto type in descriptor.EnumType)
        {
            Enum(type);
        }

        Extensions(descriptor.Extension, inlined);
        foreach (DescriptorProto.Types.ExtensionRange range in descriptor.ExtensionRange)
        {
            Line($"extensions {Range(range.Start, range.End - 1, FieldNumberMax)};");
        }

        Reserved(descriptor.ReservedRange.Select(r => Range(r.Start, r.End - 1, FieldNumberMax)), descriptor.ReservedName);
    }

    private void Field(FieldDescriptorProto field, HashSet<ProtoMessage> inlined)
    {
        bool isRepeated = field.Label == FieldDescriptorProto.Types.Label.Repeated;
        string label = isRepeated ? "repeated "
            : field.Label == FieldDescriptorProto.Types.Label.Required ? "required "
            : field.Proto3Optional || (IsProto2 && !field.HasOneofIndex) ? "optional "
            : "";
        ProtoMessage? own = TypeOfField(field) is { } type && inlined.Contains(type) ? type : null;
        // Removing it prints a group's body once, even if a forged descriptor uses it in many fields.
        if (own is not null && field.Type == FieldType.Group && inlined.Remove(own))
        {
            Block($"{label}group {own.Descriptor.Name} = {field.Number}", () => Members(own));
            return;
        }

        string declared = own is { IsMapEntry: true } && isRepeated
            ? $"map<{string.Join(", ", own.Descriptor.Field.OrderBy(f => f.Number).Select(TypeOf))}>"
            : label + TypeOf(field);
        List<string> first = [];
        if (field.HasDefaultValue)
        {
            first.Add("default = " + field.Type switch
            {
                FieldType.String => ProtoOptionPrinter.Quote(field.DefaultValue),
                FieldType.Bytes => $"\"{field.DefaultValue}\"",
                _ when style == ProtoStyle.Lookup => ProtoLiterals.Normalize(field.DefaultValue, field.Type),
                _ => field.DefaultValue.Replace("e+", "e", StringComparison.Ordinal),
            });
        }

        if (HasOwnJsonName(field))
        {
            first.Add($"json_name = {ProtoOptionPrinter.Quote(field.JsonName)}");
        }

        Line($"{declared} {field.Name} = {field.Number}{Bracketed(field.Options, first)};");
    }

    private void Enum(EnumDescriptorProto type) => Block($"enum {type.Name}", () =>
    {
        Options(type.Options);
        foreach (EnumValueDescriptorProto value in type.Value)
        {
            Line($"{value.Name} = {value.Number}{Bracketed(value.Options)};");
        }

        Reserved(type.ReservedRange.Select(r => Range(r.Start, r.End, int.MaxValue)), type.ReservedName);
    });

    private void Reserved(IEnumerable<string> ranges, IEnumerable<string> names)
    {
        IEnumerable<string> all = ranges.Concat(names.Select(n => _file.Syntax == "editions" ? n : ProtoOptionPrinter.Quote(n)));
        foreach (string reserved in IsSorted ? all.Order(StringComparer.Ordinal) : all)
        {
            Line($"reserved {reserved};");
        }
    }

    private void Extensions(IEnumerable<FieldDescriptorProto> extensions, HashSet<ProtoMessage> inlined)
    {
        foreach (FieldDescriptorProto extension in extensions)
        {
            Block($"extend {extension.Extendee}", () => Field(extension, inlined));
        }
    }

    private void Service(ServiceDescriptorProto service) => Block($"service {service.Name}", () =>
    {
        Options(service.Options);
        foreach (MethodDescriptorProto method in service.Method)
        {
            Block(
                $"rpc {method.Name} ({(method.ClientStreaming ? "stream " : "")}{method.InputType}) "
                + $"returns ({(method.ServerStreaming ? "stream " : "")}{method.OutputType})",
                () => Options(method.Options));
        }
    });
}
