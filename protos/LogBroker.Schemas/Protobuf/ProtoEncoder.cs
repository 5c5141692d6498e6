using System.Buffers;
using System.Numerics;
using System.Text;
using System.Text.Json;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace LogBroker.Schemas;

/// <summary>
/// Writes JSON as a Protobuf message. It reads what <see cref="ProtoDecoder"/> writes, and JSON names and quoted integers too.
/// </summary>
internal static class ProtoEncoder
{
    public static Mismatch? Message(ProtoMessage type, JsonElement value, ArrayBufferWriter<byte> output, int depth)
    {
        if (depth > SchemaLimits.RecordDepthMax)
        {
            return Mismatch.TooDeep;
        }

        switch (type.Form)
        {
            case ProtoForm.Wrapper:
                return Field(type.Fields[0], value, output, depth);
            case ProtoForm.Value:
                int kind = value.ValueKind switch
                {
                    JsonValueKind.Null => 0,
                    JsonValueKind.Number => 1,
                    JsonValueKind.String => 2,
                    JsonValueKind.Object => 4,
                    JsonValueKind.Array => 5,
                    _ => 3,
                };
                return Field(type.Fields[kind], value, output, depth);
            case ProtoForm.Decimal when DecimalText.TryParse(value.ToString(), out BigInteger unscaled, out int scale):
                WriteSized(1, unscaled.ToByteArray(isBigEndian: true), output);
                WriteUnlessZero(2, DecimalText.Digits(unscaled), output);
                WriteUnlessZero(3, scale, output);
                return null;
            case ProtoForm.Timestamp or ProtoForm.Duration when ProtoTimes.Parse(type.Form, value) is var (seconds, nanos):
                WriteUnlessZero(1, seconds, output);
                WriteUnlessZero(2, nanos, output);
                return null;
            default:
                return value.ValueKind == JsonValueKind.Object
                    ? Fields(type, value, output, depth)
                    : Mismatch.Expected(Describe(type), value);
        }
    }

    private static string Describe(ProtoMessage type) => type.Form switch
    {
        ProtoForm.Timestamp => "a timestamp such as \"2024-01-31T14:30:00Z\"",
        ProtoForm.Duration => "a duration such as \"1.5s\"",
        ProtoForm.Decimal => "a decimal number",
        _ => $"an object for {type.FullName}",
    };

    private static Mismatch? Fields(ProtoMessage type, JsonElement value, ArrayBufferWriter<byte> output, int depth)
    {
        SortedDictionary<int, JsonElement> given = [];
        foreach (JsonProperty property in value.EnumerateObject())
        {
            if (!type.FieldsByName.TryGetValue(property.Name, out ProtoField? field))
            {
                string names = MessageText.List(type.Fields.Select(f => f.Name));
                return new Mismatch($"{type.FullName} has no such field; it has {names}").In(property.Name);
            }

            bool holdsNull = !field.IsRepeated && (field.Message?.Form == ProtoForm.Value || field.Enum?.IsNull == true);
            if (property.Value.ValueKind != JsonValueKind.Null || holdsNull)
            {
                given[field.Number] = property.Value;
            }
        }

        if (Array.Find(type.Fields, f => f.IsRequired && !given.ContainsKey(f.Number)) is { } missing)
        {
            return new Mismatch($"the field is required; add a value of type {missing}").In(missing.Name);
        }

        Dictionary<int, string> chosen = [];
        foreach ((int number, JsonElement member) in given)
        {
            ProtoField field = type.Field(number)!;
            Mismatch? mismatch = field.Oneof >= 0 && !chosen.TryAdd(field.Oneof, field.Name)
                ? new Mismatch($"{chosen[field.Oneof]} of the same oneof is set too; remove one")
                : Field(field, member, output, depth);
            if (mismatch is not null)
            {
                return mismatch.In(field.Name);
            }
        }

        return null;
    }

    private static Mismatch? Field(ProtoField field, JsonElement value, ArrayBufferWriter<byte> output, int depth)
    {
        if (!field.IsRepeated)
        {
            return Single(field, value, output, depth, skipsZero: !field.HasPresence);
        }

        if (field.IsMap)
        {
            return Entries(field, value, output, depth);
        }

        if (value.ValueKind != JsonValueKind.Array)
        {
            return Mismatch.Expected($"an array of {field.TypeName}", value);
        }

        ArrayBufferWriter<byte>? packed = field is { IsPacked: true, IsNumber: true } ? new() : null;
        foreach ((int index, JsonElement item) in value.EnumerateArray().Index())
        {
            if (packed is not null && Bits(field, item) is { } bits)
            {
                WriteNumber(field.Wire, bits, packed);
            }
            else if (Single(field, item, output, depth + 1, skipsZero: false) is { } mismatch)
            {
                return mismatch.At(index);
            }
        }

        if (packed?.WrittenCount > 0)
        {
            WriteSized(field.Number, packed.WrittenSpan, output);
        }

        return null;
    }

    private static Mismatch? Entries(ProtoField map, JsonElement value, ArrayBufferWriter<byte> output, int depth)
    {
        if (value.ValueKind != JsonValueKind.Object)
        {
            return Mismatch.Expected($"an object for {map}", value);
        }

        ProtoField key = map.Message!.Fields[0];
        ProtoField item = map.Message.Fields[1];
        var entry = new ArrayBufferWriter<byte>();
        foreach (JsonProperty property in value.EnumerateObject())
        {
            entry.ResetWrittenCount();
            bool isBoolean = key.Type == FieldType.Bool && property.Name is "true" or "false";
            var name = JsonElement.Parse(isBoolean ? Encoding.UTF8.GetBytes(property.Name) : JsonOutput.Quote(property.Name));
            if ((Single(key, name, entry, depth, false) ?? Single(item, property.Value, entry, depth + 1, false)) is { } mismatch)
            {
                return mismatch.In(property.Name);
            }

            WriteSized(map.Number, entry.WrittenSpan, output);
        }

        return null;
    }

    private static Mismatch? Single(ProtoField field, JsonElement value, ArrayBufferWriter<byte> output, int depth, bool skipsZero)
    {
        if (field.Type == FieldType.Group)
        {
            WriteTag(field.Number, WireType.GroupStart, output);
            Mismatch? inGroup = Message(field.Message!, value, output, depth + 1);
            WriteTag(field.Number, WireType.GroupEnd, output);
            return inGroup;
        }

        if (field.Message is { } message)
        {
            var content = new ArrayBufferWriter<byte>();
            Mismatch? mismatch = Message(message, value, content, depth + 1);
            WriteSized(field.Number, content.WrittenSpan, output);
            return mismatch;
        }

        if (field.IsNumber)
        {
            if (Bits(field, value) is not { } bits)
            {
                return Mismatch.Expected(
                    field.Enum is { } e ? $"one of {MessageText.List(e.Numbers.Keys)}" : $"a value of type {field.TypeName}", value);
            }

            if (bits != 0 || !skipsZero)
            {
                WriteTag(field.Number, field.Wire, output);
                WriteNumber(field.Wire, bits, output);
            }

            return null;
        }

        byte[]? bytes = field.Type == FieldType.Bytes ? JsonScalars.GetBase64(value)
            : value.ValueKind == JsonValueKind.String ? Encoding.UTF8.GetBytes(value.GetString()!)
            : null;
        if (bytes is null)
        {
            return Mismatch.Expected(field.Type == FieldType.Bytes ? "bytes in base64" : "a string", value);
        }

        if (bytes.Length > 0 || !skipsZero)
        {
            WriteSized(field.Number, bytes, output);
        }

        return null;
    }

    private static ulong? Bits(ProtoField field, JsonElement value)
    {
        switch (field.Type)
        {
            case FieldType.Bool:
                return value.ValueKind == JsonValueKind.True ? 1 : value.ValueKind == JsonValueKind.False ? 0 : null;
            case FieldType.Float or FieldType.Double:
                return JsonScalars.TryGetFloat(value, field.Type == FieldType.Float, out ulong bits) ? bits : null;
            case FieldType.Enum when value.ValueKind == JsonValueKind.String:
                return field.Enum!.Numbers.TryGetValue(value.GetString()!, out int named) ? (ulong)named : null;
            case FieldType.Enum when value.ValueKind == JsonValueKind.Null && field.Enum!.IsNull:
                return 0;
        }

        (long min, ulong max) = field.Type switch
        {
            FieldType.Uint64 or FieldType.Fixed64 => (0L, ulong.MaxValue),
            FieldType.Uint32 or FieldType.Fixed32 => (0L, uint.MaxValue),
            FieldType.Int64 or FieldType.Sint64 or FieldType.Sfixed64 => (long.MinValue, (ulong)long.MaxValue),
            _ => (int.MinValue, (ulong)int.MaxValue),
        };
        if (!JsonScalars.TryGetInteger(value, min, max, allowsString: true, out Int128 number))
        {
            return null;
        }

        return field.Type is FieldType.Sint32 or FieldType.Sint64 ? (ulong)((number << 1) ^ (number >> 127)) : (ulong)number;
    }

    private static void WriteTag(int number, WireType wire, ArrayBufferWriter<byte> output) =>
        output.WriteVarint(((ulong)number << 3) | (uint)wire);

    private static void WriteNumber(WireType wire, ulong bits, ArrayBufferWriter<byte> output)
    {
        if (wire == WireType.Varint)
        {
            output.WriteVarint(bits);
        }
        else
        {
            output.WriteWord(bits, wire == WireType.Fixed32 ? sizeof(uint) : sizeof(ulong));
        }
    }

    private static void WriteUnlessZero(int number, long value, ArrayBufferWriter<byte> output)
    {
        if (value != 0)
        {
            WriteTag(number, WireType.Varint, output);
            output.WriteVarint((ulong)value);
        }
    }

    private static void WriteSized(int number, ReadOnlySpan<byte> bytes, ArrayBufferWriter<byte> output)
    {
        WriteTag(number, WireType.Sized, output);
        output.WriteVarint((ulong)bytes.Length);
        output.Write(bytes);
    }
}
