using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace LogBroker.Schemas;

/// <summary>Reduces the custom options that a file has written to what a compiler keeps of them in a descriptor (G20).</summary>
internal sealed class ProtoOptionValues(ProtoTypes types)
{
    /// <summary>The value of a message without fields.</summary>
    public const string Empty = "{}";

    private readonly ILookup<(string Extendee, string Name), (string Name, ProtoField Field)> _extensions =
        types.VisibleExtensions.ToLookup(e => (e.Key.Extendee, e.Value.Field.Name), e => e.Value);

    /// <summary>Returns the values in order of name. An option that no visible file declares stays as it was written.</summary>
    public IEnumerable<(string Name, string Value)> Reduce(ProtoMessage optionsType, IEnumerable<UninterpretedOption> options)
    {
        (string Name, string Value)[] all = [.. options.Select(option => Reduce(optionsType, option)).Where(o => o.Name.Length > 0)
            .OrderBy(o => o.Name, StringComparer.Ordinal)];

        // A message that is given empty and again with fields is one message.
        return all.Where((option, i) => option.Value != Empty || i + 1 == all.Length
            || !(all[i + 1].Name + ".").StartsWith(option.Name + ".", StringComparison.Ordinal));
    }

    /// <summary>A descriptor leaves out a field of source retention, and a zero without presence. Their message remains.</summary>
    private (string Name, string Value) Reduce(ProtoMessage optionsType, UninterpretedOption option)
    {
        List<string> path = [];
        ProtoMessage? scope = optionsType;
        ProtoField? field = null;
        foreach (UninterpretedOption.Types.NamePart part in option.Name)
        {
            (string name, field) = Find(scope, part);
            if (field is { IsSourceOnly: true })
            {
                return (string.Join('.', path), Empty);
            }

            path.Add(part.IsExtension ? $"({name})" : name);
            scope = field?.Message;
        }

        if (!option.HasAggregateValue)
        {
            return (string.Join('.', path), Empty);
        }

        string value = field is null ? option.AggregateValue : ProtoLiterals.Normalize(option.AggregateValue, field.Type, field.Enum);
        bool isZero = value == (field?.Type is FieldType.String or FieldType.Bytes ? "" : "0");
        return isZero && field is { HasPresence: false, IsRepeated: false } && !option.Name[^1].IsExtension
            ? (string.Join('.', path.SkipLast(1)), Empty)
            : (string.Join('.', path), $"\"{value}\"");
    }

    private (string Name, ProtoField? Field) Find(ProtoMessage? scope, UninterpretedOption.Types.NamePart part)
    {
        string written = part.NamePart_.TrimStart('.');
        if (!part.IsExtension)
        {
            return (written, scope?.FieldsByName.GetValueOrDefault(written));
        }

        string last = written[(written.LastIndexOf('.') + 1)..];
        ProtoField? extension = _extensions[(scope?.FullName ?? "", last)]
            .FirstOrDefault(e => $".{e.Name}".EndsWith($".{written}", StringComparison.Ordinal)).Field;
        return (last, extension);
    }
}
