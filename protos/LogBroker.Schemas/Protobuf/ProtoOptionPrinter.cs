using System.Buffers;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace LogBroker.Schemas;

/// <summary>
/// Prints the options of a declaration as <c>name = value</c>. Custom options that no visible file declares are left out.
/// </summary>
internal sealed class ProtoOptionPrinter(ProtoTypes types, ProtoStyle style)
{
    private const int UninterpretedNumber = 999;

    private readonly ProtoOptionValues? _values = style == ProtoStyle.Lookup ? new(types) : null;

    /// <summary>Returns a string literal that has only printable ASCII.</summary>
    public static string Quote(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder("\"");
        foreach (byte b in bytes)
        {
            if (b is (byte)'"' or (byte)'\\')
            {
                text.Append('\\').Append((char)b);
            }
            else if (b is >= 0x20 and < 0x7f)
            {
                text.Append((char)b);
            }
            else
            {
                text.Append('\\').Append(Convert.ToString(b, 8).PadLeft(3, '0'));
            }
        }

        return text.Append('"').ToString();
    }

    public static string Quote(string text) => Quote(Encoding.UTF8.GetBytes(text));

    public List<string> Print(IMessage? options)
    {
        if (options is null)
        {
            return [];
        }

        var type = (ProtoMessage)BuiltInProtos.Descriptors.Find(options.Descriptor.FullName)!;
        List<string> printed = [];
        Print(type, options.ToByteArray(), "", printed);
        var custom = (IEnumerable<UninterpretedOption>)options.Descriptor.FindFieldByNumber(UninterpretedNumber).Accessor.GetValue(options);
        IEnumerable<(string Name, string Value)> written = custom.Select(o => (NameOf(o), ValueOf(o)));
        IEnumerable<(string Name, string Value)> values = style switch
        {
            ProtoStyle.Lookup => _values!.Reduce(type, custom),
            ProtoStyle.Equality => written.OrderBy(o => o.Name, StringComparer.Ordinal),
            _ => written,
        };
        printed.AddRange(values.Select(o => $"{o.Name} = {o.Value}"));
        return printed;
    }

    private static string ValueOf(UninterpretedOption option) =>
        option.HasAggregateValue ? $"\"{option.AggregateValue}\"" : ProtoOptionValues.Empty;

    /// <summary>A file may name an extension with or without its package, so equality looks at the last part only.</summary>
    private string NameOf(UninterpretedOption option) => string.Join('.', option.Name.Select(part => !part.IsExtension
        ? part.NamePart_
        : $"({(style == ProtoStyle.Text ? part.NamePart_ : part.NamePart_[(part.NamePart_.LastIndexOf('.') + 1)..])})"));

    private void Print(ProtoMessage type, byte[] bytes, string prefix, List<string> printed)
    {
        foreach ((string name, bool isExtension, ProtoField field, List<WireField> occurrences) in Split(type, bytes))
        {
            if (field.Number == UninterpretedNumber && prefix.Length == 0)
            {
                continue;
            }

            if (name == "features" && !isExtension && prefix.Length == 0 && field.Message is { } features)
            {
                Print(features, bytes[occurrences[0].Start..occurrences[0].End], "features.", printed);
                continue;
            }

            string key = prefix + (isExtension ? $"({name})" : name);
            printed.AddRange(occurrences.SelectMany(o => Values(field, bytes, o, 0)).Select(value => $"{key} = {value}"));
        }
    }

    private IEnumerable<(string Name, bool IsExtension, ProtoField Field, List<WireField> Occurrences)> Split(
        ProtoMessage type, byte[] bytes)
    {
        List<WireField> all = [];
        for (int at = 0; ProtoWire.TryReadField(bytes, ref at, out WireField found);)
        {
            all.Add(found);
        }

        foreach (IGrouping<int, WireField> group in all.GroupBy(f => f.Number).OrderBy(g => g.Key))
        {
            if (type.Field(group.Key) is { } field)
            {
                yield return (field.Name, false, field, [.. group]);
            }
            else if (types.FindExtension(type.FullName, group.Key) is var (name, extension))
            {
                yield return (name, true, extension, [.. group]);
            }
        }
    }

    private List<string> Values(ProtoField field, byte[] bytes, WireField found, int depth)
    {
        if (field.Message is { } message)
        {
            return [Aggregate(message, bytes[found.Start..found.End], depth + 1)];
        }

        if (!field.IsNumber)
        {
            return [Quote(bytes.AsSpan(found.Start..found.End))];
        }

        List<string> numbers = [];
        for (int at = found.Start; ProtoWire.TryReadNumber(bytes.AsSpan(0, found.End), ref at, field.Wire, out ulong bits);)
        {
            var text = new ArrayBufferWriter<byte>();
            var json = new JsonOutput(text, 0);
            ProtoDecoder.WriteNumber(field, bits, ref json);
            json.Finish(null);
            numbers.Add(Encoding.UTF8.GetString(text.WrittenSpan) switch
            {
                "\"NaN\"" => "nan",
                "\"Infinity\"" => "inf",
                "\"-Infinity\"" => "-inf",
                ['"', .. var name, _] => name,
                var number => number.Replace("E+", "e", StringComparison.Ordinal),
            });
        }

        return numbers;
    }

    private string Aggregate(ProtoMessage type, byte[] bytes, int depth)
    {
        if (depth > SchemaLimits.ProtobufNestingMax)
        {
            throw new InvalidSchemaException($"an option nests deeper than the limit of {SchemaLimits.ProtobufNestingMax}");
        }

        IEnumerable<string> members = Split(type, bytes).Select(m =>
        {
            string values = string.Join(", ", m.Occurrences.SelectMany(o => Values(m.Field, bytes, o, depth)));
            return $"{(m.IsExtension ? $"[{m.Name}]" : m.Name)}: {(m.Field.IsRepeated ? $"[{values}]" : values)}";
        });
        return $"{{ {string.Join(", ", members)} }}";
    }
}
