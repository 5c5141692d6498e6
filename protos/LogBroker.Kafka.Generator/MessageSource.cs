using System.Text;

namespace LogBroker.Kafka.Generator;

/// <summary>Generates the C# source of a message's class.</summary>
internal sealed class MessageSource
{
    private readonly StringBuilder _text = new();
    private readonly Message _message;
    private int _depth;

    public MessageSource(Message message)
    {
        _message = message;
        Line("// Generated from a file in Messages.");
        Line("#nullable enable");
        Line("#pragma warning disable CS1591");
        Line("namespace LogBroker.Kafka;");
        EmitClass(message.Name, message.Fields, isMessage: true);
    }

    public override string ToString() => _text.ToString();

    private void Line(string text)
    {
        if (text == "}")
        {
            _depth--;
        }

        _text.Append(' ', _depth * 4).Append(text).Append('\n');
        if (text == "{")
        {
            _depth++;
        }
    }

    private void Open(string text)
    {
        Line(text);
        Line("{");
    }

    private void EmitClass(string name, List<Field> fields, bool isMessage)
    {
        Open($"public sealed class {name}{(isMessage ? $" : IKafkaMessage<{name}>" : "")}");
        if (isMessage)
        {
            Line($"public const short VersionMin = {_message.File.VersionMin};");
            Line($"public const short VersionMax = {_message.File.VersionMax};");
        }

        foreach (Field field in fields)
        {
            Line($"public {TypeOf(field)} {field.Name} {{ get; set; }}{InitializerOf(field)}");
        }

        EmitRead(name, fields);
        EmitWrite(fields);
        if (isMessage)
        {
            foreach (KeyValuePair<string, List<Field>> inner in _message.Structs)
            {
                EmitClass(inner.Key, inner.Value, isMessage: false);
            }
        }

        Line("}");
    }

    private void EmitRead(string name, List<Field> fields)
    {
        Open($"public static {name} Read(ref KafkaReader reader, short version)");
        Line($"bool isFlexible = {FlexibleCondition};");
        Line($"var value = new {name}();");
        foreach (Field field in fields.Where(f => !f.IsTagged))
        {
            BeginIf(field.Condition);
            ReadField(field);
            EndIf(field.Condition);
        }

        Field[] tagged = [.. fields.Where(f => f.IsTagged)];
        Open("if (isFlexible)");
        if (tagged.Length == 0)
        {
            Line("reader.SkipTags();");
        }
        else
        {
            Open("for (uint left = reader.Varint(); left > 0; left--)");
            Line("uint tag = reader.Varint();");
            Line("uint size = reader.Varint();");
            Line("long end = reader.Consumed + size;");
            Open("switch (tag)");
            foreach (Field field in tagged)
            {
                Line($"case {field.Tag}{(field.Condition.Length > 0 ? $" when {field.Condition}" : "")}:");
                Line("{");
                ReadField(field);
                Line("reader.Expect(end);");
                Line("break;");
                Line("}");
            }

            Line("default: reader.Skip(size); break;");
            Line("}");
            Line("}");
        }

        Line("}");
        Line("return value;");
        Line("}");
    }

    private string FlexibleCondition => _message.File.FlexibleFrom == int.MaxValue ? "false" : $"version >= {_message.File.FlexibleFrom}";

    /// <summary>The qualified name of a field's struct type, which a property of the same name cannot hide.</summary>
    private string QualifiedTypeOf(Field field) => $"{_message.Name}.{field.Type}";

    private void ReadField(Field field)
    {
        string orNull = field.IsNullable ? "" : " ?? throw KafkaReader.Null(\"array\")";
        switch (field)
        {
            case { IsArray: true, IsStruct: true }:
                Open("");
                Line("int count = reader.Count(isFlexible);");
                Line(field.IsNullable
                    ? $"value.{field.Name} = count < 0 ? null : new {QualifiedTypeOf(field)}[count];"
                    : $"value.{field.Name} = count < 0 ? throw KafkaReader.Null(\"array\") : new {QualifiedTypeOf(field)}[count];");
                Open("for (int i = 0; i < count; i++)");
                Line($"value.{field.Name}![i] = {QualifiedTypeOf(field)}.Read(ref reader, version);");
                Line("}");
                Line("}");
                break;
            case { IsArray: true }:
                Line($"value.{field.Name} = reader.{MethodOf(field.Type)}Array(isFlexible){orNull};");
                break;
            case { IsStruct: true, IsTagged: false, IsNullable: true }:
                Line($"value.{field.Name} = reader.Int8() < 0 ? null : {QualifiedTypeOf(field)}.Read(ref reader, version);");
                break;
            case { IsStruct: true, IsTagged: true, NullableFrom: >= 0 }:
                Line($"value.{field.Name} = reader.Varint() == 0 ? null : {QualifiedTypeOf(field)}.Read(ref reader, version);");
                break;
            case { Type: "flag" }:
                Line($"value.{field.Name} = true;");
                break;
            case { IsStruct: true }:
                Line($"value.{field.Name} = {QualifiedTypeOf(field)}.Read(ref reader, version);");
                break;
            case { Type: "string" or "bytes" }:
                Line($"value.{field.Name} = reader.{(field.IsNullable ? "Nullable" : "")}{MethodOf(field.Type)}(isFlexible);");
                break;
            case { Type: "records" }:
                Line($"value.{field.Name} = reader.Records(isFlexible);");
                break;
            default:
                Line($"value.{field.Name} = reader.{MethodOf(field.Type)}();");
                break;
        }
    }

    private void EmitWrite(List<Field> fields)
    {
        Open("public void Write(ref KafkaWriter writer, short version)");
        Line($"bool isFlexible = {FlexibleCondition};");
        foreach (Field field in fields.Where(f => !f.IsTagged))
        {
            BeginIf(field.Condition);
            WriteField(field, "writer");
            EndIf(field.Condition);
        }

        Field[] tagged = [.. fields.Where(f => f.IsTagged).OrderBy(f => f.Tag)];
        Open("if (isFlexible)");
        Line("uint tags = 0;");
        foreach (Field field in tagged)
        {
            Line($"bool has{field.Name} = {IsSet(field)};");
            Line($"tags += has{field.Name} ? 1u : 0u;");
        }

        Line("writer.Varint(tags);");
        foreach (Field field in tagged)
        {
            Open($"if (has{field.Name})");
            Line("var bytes = new global::System.Buffers.ArrayBufferWriter<byte>();");
            Line("var inner = new KafkaWriter(bytes);");
            WriteField(field, "inner");
            Line($"writer.Tag({field.Tag}, bytes.WrittenSpan);");
            Line("}");
        }

        Line("}");
        Line("}");
    }

    private static string IsSet(Field field)
    {
        string condition = field.Condition.Length > 0 ? $"{field.Condition} && " : "";
        return condition + (field switch
        {
            { IsArray: true, IsNullable: false } => $"{field.Name}.Length > 0",
            { IsNullable: true } => $"{field.Name} is not null",
            { Type: "bool" or "flag" } => field.Name,
            { Type: "uuid" } => $"{field.Name} != default",
            _ => $"{field.Name} != {field.Default ?? "0"}",
        });
    }

    private void WriteField(Field field, string writer)
    {
        // In a version that does not allow null, a null is written as an empty array or string.
        string value = field.NullableFrom > 0 && (field.IsArray || field.Type == "string")
            ? $"({field.Name} ?? (version >= {field.NullableFrom} ? null : {(field.IsArray ? "[]" : "\"\"")}))"
            : field.Name;
        switch (field)
        {
            case { IsArray: true, IsStruct: true }:
                Open("");
                Line($"{field.Type}[]? items = {value};");
                Line($"{writer}.Count(items is null ? -1 : items.Length, isFlexible);");
                Open($"foreach ({field.Type} item in items ?? [])");
                Line($"item.Write(ref {writer}, version);");
                Line("}");
                Line("}");
                break;
            case { IsArray: true }:
                Line($"{writer}.{MethodOf(field.Type)}Array({value}, isFlexible);");
                break;
            case { IsStruct: true, IsTagged: false, IsNullable: true }:
                Line($"{writer}.Int8({field.Name} is null ? (sbyte)-1 : (sbyte)1);");
                Line($"{field.Name}?.Write(ref {writer}, version);");
                break;
            case { IsStruct: true, IsTagged: true, NullableFrom: >= 0 }:
                Line($"{writer}.Varint(1);");
                Line($"{field.Name}!.Write(ref {writer}, version);");
                break;
            case { Type: "flag" }:
                break;
            case { IsStruct: true }:
                Line($"{field.Name}!.Write(ref {writer}, version);");
                break;
            case { Type: "string" or "bytes" or "records" }:
                Line($"{writer}.{MethodOf(field.Type)}({value}, isFlexible);");
                break;
            case { IsNullable: true }:
                Line($"{writer}.{MethodOf(field.Type)}({field.Name}!.Value);");
                break;
            case { Type: "int16" } when field.Name.EndsWith("ErrorCode", StringComparison.Ordinal):
                Line($"{writer}.ErrorCode({field.Name});");
                break;
            default:
                Line($"{writer}.{MethodOf(field.Type)}({field.Name});");
                break;
        }
    }

    private void BeginIf(string condition)
    {
        if (condition.Length > 0)
        {
            Open($"if ({condition})");
        }
    }

    private void EndIf(string condition)
    {
        if (condition.Length > 0)
        {
            Line("}");
        }
    }

    private static string TypeOf(Field field)
    {
        string type = field.Type switch
        {
            "flag" => "bool",
            "int8" => "sbyte",
            "int16" => "short",
            "uint16" => "ushort",
            "int32" => "int",
            "int64" => "long",
            "float64" => "double",
            "uuid" => "global::System.Guid",
            "bytes" => "byte[]",
            "records" => "KafkaRecords",
            _ => field.Type,
        };
        return type + (field.IsArray ? "[]" : "") + (field.IsNullable && field.Type != "records" ? "?" : "");
    }

    private static string InitializerOf(Field field) => field switch
    {
        { Default: { } value } => $" = {value};",
        { IsNullable: true } => "",
        { IsArray: true } or { Type: "bytes" } => " = [];",
        { Type: "string" } => " = \"\";",
        { IsStruct: true } => " = new();",
        _ => "",
    };

    private static string MethodOf(string type) => type switch
    {
        "uint16" => "UInt16",
        _ => char.ToUpperInvariant(type[0]) + type.Substring(1),
    };
}
