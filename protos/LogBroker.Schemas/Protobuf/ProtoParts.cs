using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;

namespace LogBroker.Schemas;

/// <summary>
/// The parser compares each field with all earlier ones of its message, which takes quadratic time. So <see cref="ProtoSource"/> cuts a
/// large message into several that follow each other, and this joins them again.
/// </summary>
internal static class ProtoParts
{
    public const int DeclarationsPerPart = 100;

    /// <summary>Longer than a name in a file may be.</summary>
    private static readonly string Prefix = new('_', ProtoSource.NameCharsMax);

    /// <summary>Returns the text that ends a part and begins the next.</summary>
    public static string Cut(int uniqueNumber) => $"}} message {Prefix}{uniqueNumber} {{";

    /// <summary>Returns false if two parts have a name or a number in common, which the parser could not see.</summary>
    public static bool TryJoin(RepeatedField<DescriptorProto> messages)
    {
        List<List<DescriptorProto>> groups = [];
        foreach (DescriptorProto message in messages)
        {
            if (!IsLaterPart(message))
            {
                groups.Add([]);
            }

            groups[^1].Add(message);
        }

        messages.Clear();
        foreach (List<DescriptorProto> parts in groups)
        {
            DescriptorProto whole = parts.Count == 1 ? parts[0] : Join(parts);
            if (!TryJoin(whole.NestedType) || (parts.Count > 1 && HasDuplicates(whole)))
            {
                return false;
            }

            messages.Add(whole);
        }

        return true;
    }

    /// <summary>The entry of a map can have a long name too, but that ends with "Entry".</summary>
    private static bool IsLaterPart(DescriptorProto message) => message.Name.Length > Prefix.Length && char.IsAsciiDigit(message.Name[^1]);

    private static DescriptorProto Join(List<DescriptorProto> parts)
    {
        var whole = new DescriptorProto();
        foreach (DescriptorProto part in parts)
        {
            foreach (FieldDescriptorProto field in part.Field.Where(f => f.HasOneofIndex))
            {
                field.OneofIndex += whole.OneofDecl.Count;
            }

            whole.MergeFrom(part);
        }

        whole.Name = parts[0].Name;

        // The oneofs that proto3's "optional" implies come after all others.
        HashSet<int> implied = [.. whole.Field.Where(f => f.Proto3Optional).Select(f => f.OneofIndex)];
        (int Index, OneofDescriptorProto Item)[] oneofs = [.. whole.OneofDecl.Index().OrderBy(oneof => implied.Contains(oneof.Index))];
        Dictionary<int, int> moved = oneofs.Index().ToDictionary(oneof => oneof.Item.Index, oneof => oneof.Index);
        whole.OneofDecl.Clear();
        whole.OneofDecl.AddRange(oneofs.Select(oneof => oneof.Item));
        foreach (FieldDescriptorProto field in whole.Field.Where(f => f.HasOneofIndex))
        {
            field.OneofIndex = moved[field.OneofIndex];
        }

        return whole;
    }

    private static bool HasDuplicates(DescriptorProto message)
    {
        string[] names =
        [
            .. message.Field.Concat(message.Extension).Select(field => field.Name), .. message.NestedType.Select(type => type.Name),
            .. message.EnumType.Select(type => type.Name), .. message.ReservedName,
        ];
        (int Start, int End)[] numbers =
        [
            .. message.Field.Select(field => (field.Number, field.Number + 1)),
            .. message.ReservedRange.Select(range => (range.Start, range.End)),
            .. message.ExtensionRange.Select(range => (range.Start, range.End)),
        ];
        Array.Sort(numbers);
        return names.Distinct().Count() < names.Length || numbers.Zip(numbers.Skip(1)).Any(pair => pair.Second.Start < pair.First.End);
    }
}
