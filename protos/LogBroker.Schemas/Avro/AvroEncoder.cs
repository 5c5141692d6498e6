using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>Writes JSON in Avro's binary encoding. It reads what <see cref="AvroDecoder"/> writes, and unions with a wrapper too.</summary>
/// <param name="output">Receives the payload.</param>
/// <param name="steps">The limit of its work.</param>
/// <param name="named">The branches to take, as <see cref="AvroBranches"/> finds them. Other unions take the first that fits.</param>
internal sealed class AvroEncoder(ArrayBufferWriter<byte> output, long steps, IReadOnlyDictionary<string, string>? named = null)
{
    private long _stepsLeft = steps;

    /// <summary>The JSON Pointer of the current value; null if no branch is named.</summary>
    private string? _path = named is null ? null : "";

    /// <summary>True within a field's default, where bytes are Latin-1 text and logical types have their underlying form.</summary>
    private bool _isInDefault;

    public static void Encode(AvroType root, JsonElement value, IReadOnlyDictionary<string, string>? named, ArrayBufferWriter<byte> payload)
    {
        if (root is { Kind: AvroKind.Bytes, Logical: AvroLogicalType.None })
        {
            payload.Write(JsonScalars.GetBase64(value) ?? throw Expected(root, value).ToException());
        }
        else if (new AvroEncoder(payload, StepsFor(value), named).Value(root, value, 0) is { } bad)
        {
            throw bad.ToException();
        }
    }

    public static long StepsFor(JsonElement value) => 1_000_000 + (50L * JsonMarshal.GetRawUtf8Value(value).Length);

    /// <summary>The index of the branch that a value takes unless one is named; null if none fits. It replaces the output.</summary>
    public long? BranchFor(AvroType union, JsonElement value)
    {
        output.ResetWrittenCount();
        int at = 0;
        return Value(union, value, 0) is null && WireBytes.TryReadZigZag(output.WrittenSpan, ref at, out long index) ? index : null;
    }

    /// <exception cref="SchemaMismatchException">The steps are used up.</exception>
    public void Spend(int count)
    {
        _stepsLeft -= count;
        if (_stepsLeft < 0)
        {
            throw new SchemaMismatchException("the value's unions and defaults take too many steps; name a branch as {\"TYPE\": value}");
        }
    }

    private static Mismatch Expected(AvroType type, JsonElement value) => Mismatch.Expected(
        AvroLogicalTypes.Describe(type) ?? type.Kind switch
        {
            AvroKind.Int => $"an int from {int.MinValue} to {int.MaxValue}",
            AvroKind.Bytes => "bytes in base64",
            AvroKind.Fixed => $"{type.Size} bytes in base64",
            AvroKind.Enum => $"one of {MessageText.List(type.Symbols)}",
            AvroKind.Union => $"one of {type}",
            AvroKind.Record or AvroKind.Map => $"an object for {type}",
            AvroKind.Null => "null",
            AvroKind.Array => "an array",
            _ => $"a {type}",
        },
        value);

    /// <summary>Orders the branches of a union, so that text is not taken for base64 and a double keeps its digits.</summary>
    private static int[] PreferredOrder(AvroType[] branches) => [.. branches.Index().OrderBy(b => Preference(b.Item)).Select(b => b.Index)];

    private static int Preference(AvroType branch) => branch.Kind switch
    {
        AvroKind.Bytes or AvroKind.Fixed when branch.Logical != AvroLogicalType.Uuid => 3,
        AvroKind.Float => 4,
        AvroKind.Double => 2,
        AvroKind.String or AvroKind.Map => 1,
        _ => 0,
    };

    /// <summary>Puts each member at the position of its field; the last of a name wins. Returns the first name without a field.</summary>
    private static string? Assign(JsonElement value, AvroType record, Span<JsonElement> given)
    {
        string? unknown = null;
        int next = 0;
        foreach (JsonProperty member in value.EnumerateObject())
        {
            bool isNext = next < given.Length && JsonMarshal.GetRawUtf8PropertyName(member).SequenceEqual(record.Fields[next].JsonName);
            if (isNext || record.FieldIndexes.TryGetValue(member.Name, out next))
            {
                given[next++] = member.Value;
            }
            else
            {
                unknown ??= member.Name;
            }
        }

        return unknown;
    }

    private static Mismatch NoSuchField(AvroType record, string name) =>
        new Mismatch($"{record} has no such field; it has {MessageText.List(record.Fields.Select(f => f.Name))}").In(name);

    private Mismatch? Value(AvroType type, JsonElement value, int depth)
    {
        Spend(1);
        if (type.Kind is AvroKind.Record or AvroKind.Array or AvroKind.Map && ++depth > SchemaLimits.RecordDepthMax)
        {
            return Mismatch.TooDeep;
        }

        return (type.Kind, value.ValueKind) switch
        {
            (AvroKind.Union, _) => Union(type, value, depth),
            (AvroKind.Record, JsonValueKind.Object) => Record(type, value, depth),
            (AvroKind.Array, JsonValueKind.Array) => Items(type, value, depth),
            (AvroKind.Map, JsonValueKind.Object) => Entries(type, value, depth),
            _ => TryScalar(type, value) ? null : Expected(type, value),
        };
    }

    private bool TryScalar(AvroType type, JsonElement value)
    {
        bool isText = value.ValueKind == JsonValueKind.String;
        switch (type.Kind)
        {
            case AvroKind.Null:
                return value.ValueKind == JsonValueKind.Null;
            case AvroKind.Boolean when value.ValueKind is JsonValueKind.True or JsonValueKind.False:
                output.WriteVarint(value.GetBoolean() ? 1u : 0);
                return true;
            case AvroKind.Int or AvroKind.Long when isText && type.Logical != AvroLogicalType.None:
                long? time = AvroLogicalTypes.ParseTime(type, value.GetString()!);
                output.WriteZigZag(time ?? 0);
                return time is not null;
            case AvroKind.Int or AvroKind.Long:
                long max = type.Kind == AvroKind.Int ? int.MaxValue : long.MaxValue;
                bool fits = JsonScalars.TryGetInteger(value, -max - 1, max, allowsString: false, out Int128 number);
                output.WriteZigZag((long)number);
                return fits;
            case AvroKind.Float or AvroKind.Double when JsonScalars.TryGetFloat(value, type.Kind == AvroKind.Float, out ulong bits):
                output.WriteWord(bits, type.Kind == AvroKind.Float ? sizeof(float) : sizeof(double));
                return true;
            case AvroKind.String when isText:
                WriteSized(JsonInput.Utf8Of(value));
                return true;
            case AvroKind.Enum when isText:
                int symbol = Array.IndexOf(type.Symbols, value.GetString());
                output.WriteZigZag(symbol);
                return symbol >= 0;
            case AvroKind.Bytes when Bytes(type, value) is { } bytes:
                WriteSized(bytes);
                return true;
            case AvroKind.Fixed when Bytes(type, value) is { } bytes && bytes.Length == type.Size:
                output.Write(bytes);
                return true;
            default:
                return false;
        }
    }

    private byte[]? Bytes(AvroType type, JsonElement value)
    {
        if (_isInDefault && value.ValueKind == JsonValueKind.String)
        {
            return Encoding.Latin1.GetBytes(value.GetString()!);
        }

        return type.Logical == AvroLogicalType.None ? JsonScalars.GetBase64(value) : AvroLogicalTypes.ParseBytes(type, value);
    }

    private void WriteSized(ReadOnlySpan<byte> bytes)
    {
        _stepsLeft -= bytes.Length / 16;
        output.WriteZigZag(bytes.Length);
        output.Write(bytes);
    }

    private Mismatch? Union(AvroType union, JsonElement value, int depth)
    {
        int start = output.WrittenCount;
        if (!_isInDefault && named?.GetValueOrDefault(_path!) is { } name)
        {
            return NamedBranch(union, name, value, depth);
        }

        Mismatch? closest = null;
        int[] preferred = union.PreferredBranches ??= PreferredOrder(union.Branches);
        for (int attempt = 0; attempt < preferred.Length; attempt++)
        {
            int index = _isInDefault ? attempt : preferred[attempt];
            AvroType branch = union.Branches[index];
            if ((branch.Kind == AvroKind.Null) != (value.ValueKind == JsonValueKind.Null))
            {
                Spend(1);
                continue;
            }

            if (Branch(index, branch, value, depth, start) is not { } mismatch)
            {
                return null;
            }

            bool isOnly = branch.Kind != AvroKind.Null && union.Branches is [{ Kind: AvroKind.Null }, _] or [_, { Kind: AvroKind.Null }];
            if (isOnly || mismatch.Path.Length > (closest?.Path.Length ?? 0))
            {
                closest = mismatch;
            }
        }

        if (value.ValueKind == JsonValueKind.Object && value.GetPropertyCount() == 1)
        {
            JsonProperty wrapper = value.EnumerateObject().First();
            int index = Array.FindIndex(union.Branches, b => wrapper.NameEquals(b.FullName) || wrapper.NameEquals(b.Name));
            if (index >= 0)
            {
                return Branch(index, union.Branches[index], wrapper.Value, depth, start);
            }
        }

        return closest ?? Expected(union, value);
    }

    private Mismatch? NamedBranch(AvroType union, string name, JsonElement value, int depth)
    {
        int index = Array.FindIndex(union.Branches, branch => branch.FullName == name);
        Mismatch? mismatch = index >= 0
            ? Branch(index, union.Branches[index], value, depth, output.WrittenCount)
            : new Mismatch($"the union {union} has no such branch");
        return mismatch is { Path.Length: 0 }
            ? new Mismatch($"{mismatch.Problem}; the line names the branch {MessageText.Short(name)} for it: change or remove that name")
            : mismatch;
    }

    private Mismatch? Member(AvroType type, JsonElement value, int depth, string name) =>
        ValueAt(_path is null ? null : AvroBranches.PathOf(_path, name), type, value, depth);

    private Mismatch? ValueAt(string? path, AvroType type, JsonElement value, int depth)
    {
        Spend((path?.Length ?? 0) / 16);
        string? parent = _path;
        _path = path;
        Mismatch? mismatch = Value(type, value, depth);
        _path = parent;
        return mismatch;
    }

    private Mismatch? Branch(int index, AvroType branch, JsonElement value, int depth, int start)
    {
        // Drops what an earlier branch wrote; the bytes before it stay in the buffer.
        output.ResetWrittenCount();
        output.Advance(start);
        output.WriteZigZag(index);
        return Value(branch, value, depth);
    }

    private Mismatch? Record(AvroType type, JsonElement value, int depth)
    {
        var few = default(InlineArray16<JsonElement>);
        Span<JsonElement> given = type.Fields.Length <= 16 ? few[..type.Fields.Length] : new JsonElement[type.Fields.Length];
        string? unknown = Assign(value, type, given);
        _stepsLeft -= value.GetPropertyCount() + (given.Length / 16);
        for (int i = 0; i < given.Length; i++)
        {
            AvroField field = type.Fields[i];
            Mismatch? mismatch = given[i].ValueKind == JsonValueKind.Undefined
                ? Default(field, depth)
                : Member(field.Type, given[i], depth, field.Name);
            if (mismatch is not null)
            {
                return mismatch.In(field.Name);
            }
        }

        return unknown is null || _isInDefault ? null : NoSuchField(type, unknown);
    }

    private Mismatch? Default(AvroField field, int depth)
    {
        if (field.Default is not { } fallback)
        {
            return new Mismatch($"the field is missing and has no default; add a value of type {field.Type}");
        }

        bool wasInDefault = _isInDefault;
        _isInDefault = true;
        Mismatch? mismatch = Value(field.Type, fallback, depth);
        _isInDefault = wasInDefault;
        return mismatch is null ? null : new Mismatch($"the field is missing, and its default is not of type {field.Type}; add a value");
    }

    private Mismatch? Items(AvroType type, JsonElement value, int depth)
    {
        if (value.GetArrayLength() > 0)
        {
            output.WriteZigZag(value.GetArrayLength());
        }

        int index = 0;
        foreach (JsonElement item in value.EnumerateArray())
        {
            if (ValueAt(_path is null ? null : AvroBranches.PathOf(_path, index), type.Element, item, depth) is { } mismatch)
            {
                return mismatch.At(index);
            }

            index++;
        }

        output.WriteZigZag(0);
        return null;
    }

    private Mismatch? Entries(AvroType type, JsonElement value, int depth)
    {
        if (value.GetPropertyCount() > 0)
        {
            output.WriteZigZag(value.GetPropertyCount());
        }

        foreach (JsonProperty entry in value.EnumerateObject())
        {
            WriteSized(Encoding.UTF8.GetBytes(entry.Name));
            if (Member(type.Element, entry.Value, depth, entry.Name) is { } mismatch)
            {
                return mismatch.In(entry.Name);
            }
        }

        output.WriteZigZag(0);
        return null;
    }
}
