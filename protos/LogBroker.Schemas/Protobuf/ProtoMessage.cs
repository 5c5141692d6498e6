using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace LogBroker.Schemas;

/// <summary>The JSON form of a message. All but the first are for well-known types.</summary>
internal enum ProtoForm
{
    Object,
    Timestamp,
    Duration,
    Decimal,

    /// <summary>The value of its only field: the wrappers, <c>Struct</c> and <c>ListValue</c>.</summary>
    Wrapper,

    /// <summary><c>google.protobuf.Value</c>: the value of the field that is set.</summary>
    Value,
}

internal enum WireType
{
    Varint,
    Fixed64,
    Sized,
    GroupStart,
    GroupEnd,
    Fixed32,
}

/// <summary>A message type with its field types resolved. Only <see cref="ProtoTypes"/> changes it.</summary>
internal sealed class ProtoMessage(string fullName, string localName, DescriptorProto descriptor, int[] indexes)
{
    private int[] _numbers = [];

    public string FullName { get; } = fullName;

    /// <summary>The name without the package.</summary>
    public string LocalName { get; } = localName;

    public DescriptorProto Descriptor { get; } = descriptor;

    /// <summary>The positions that name it in a record: that in its file, then those in the enclosing messages.</summary>
    public int[] Indexes { get; } = indexes;

    public bool IsMapEntry { get; } = descriptor.Options?.MapEntry == true;

    public int OneofCount { get; } = descriptor.OneofDecl.Count;

    public ProtoMessage[] Nested { get; set; } = [];

    /// <summary>Ordered by number.</summary>
    public ProtoField[] Fields { get; private set; } = [];

    /// <summary>By the name in the schema and by the JSON name.</summary>
    public Dictionary<string, ProtoField> FieldsByName { get; } = [];

    public ProtoForm Form { get; set; }

    public void SetFields(IEnumerable<ProtoField> fields)
    {
        Fields = [.. fields.OrderBy(f => f.Number)];
        _numbers = [.. Fields.Select(f => f.Number)];
        foreach (ProtoField field in Fields)
        {
            FieldsByName[field.Name] = field;
        }

        foreach (ProtoField field in Fields)
        {
            FieldsByName.TryAdd(field.JsonName, field);
        }
    }

    /// <summary>Returns the position in <see cref="Fields"/>, or a negative number.</summary>
    public int IndexOf(int number) =>
        (uint)(number - 1) < (uint)_numbers.Length && _numbers[number - 1] == number ? number - 1 : _numbers.AsSpan().BinarySearch(number);

    public ProtoField? Field(int number)
    {
        int index = IndexOf(number);
        return index >= 0 ? Fields[index] : null;
    }
}

/// <summary>A field or an extension with its type resolved.</summary>
internal sealed class ProtoField(FieldDescriptorProto descriptor)
{
    public string Name { get; } = descriptor.Name;

    public string JsonName { get; } = descriptor.JsonName;

    /// <summary>The name in quotes with the colon.</summary>
    public byte[] JsonKey { get; } = [.. JsonOutput.Quote(descriptor.Name), (byte)':'];

    public int Number { get; } = descriptor.Number;

    public bool IsRepeated { get; } = descriptor.Label == FieldDescriptorProto.Types.Label.Repeated;

    /// <summary>The position of its oneof, or -1. The oneof that proto3's <c>optional</c> implies does not count.</summary>
    public int Oneof { get; } = descriptor.HasOneofIndex && !descriptor.Proto3Optional ? descriptor.OneofIndex : -1;

    /// <summary>True for an option that compilers leave out of the descriptors in generated code.</summary>
    public bool IsSourceOnly { get; } = descriptor.Options?.Retention == FieldOptions.Types.OptionRetention.RetentionSource;

    public required FieldType Type { get; init; }

    public required bool IsRequired { get; init; }

    /// <summary>False if an absent field means zero or empty.</summary>
    public required bool HasPresence { get; init; }

    public required bool IsPacked { get; init; }

    public ProtoMessage? Message { get; init; }

    public ProtoEnum? Enum { get; init; }

    public bool IsMap => IsRepeated && Message is { IsMapEntry: true };

    public WireType Wire => Type switch
    {
        FieldType.Double or FieldType.Fixed64 or FieldType.Sfixed64 => WireType.Fixed64,
        FieldType.Float or FieldType.Fixed32 or FieldType.Sfixed32 => WireType.Fixed32,
        FieldType.String or FieldType.Bytes or FieldType.Message => WireType.Sized,
        FieldType.Group => WireType.GroupStart,
        _ => WireType.Varint,
    };

    public bool IsNumber => Wire is not (WireType.Sized or WireType.GroupStart);

    public string TypeName => Message?.FullName ?? Enum?.FullName ?? Type.ToString().ToLowerInvariant();

    public override string ToString() => IsMap
        ? $"map<{Message!.Fields[0].TypeName}, {Message.Fields[1].TypeName}>"
        : (IsRepeated ? "repeated " : "") + TypeName;
}

/// <summary>An enum type. Of two names for a number, the first is shown.</summary>
internal sealed class ProtoEnum(string fullName, EnumDescriptorProto descriptor)
{
    public string FullName { get; } = fullName;

    public bool IsNull { get; } = fullName == "google.protobuf.NullValue";

    public Dictionary<string, int> Numbers { get; } = descriptor.Value.DistinctBy(v => v.Name).ToDictionary(v => v.Name, v => v.Number);

    public Dictionary<int, byte[]> JsonNames { get; } =
        descriptor.Value.DistinctBy(v => v.Number).ToDictionary(v => v.Number, v => JsonOutput.Quote(v.Name));
}
