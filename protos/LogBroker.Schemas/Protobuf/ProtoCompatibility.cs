using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace LogBroker.Schemas;

/// <summary>Compares two Protobuf files by field number (G13), and the imported messages that their fields use.</summary>
internal sealed class ProtoCompatibility(Conflicts conflicts)
{
    private readonly Queue<(ProtoMessage Reader, ProtoMessage Writer)> _pending = [];
    private readonly HashSet<(ProtoMessage, ProtoMessage)> _seen = [];

    public void Check(ProtoTypes reader, ProtoTypes writer)
    {
        if (reader.File.Package != writer.File.Package)
        {
            conflicts.Add(
                "package",
                $"it is \"{writer.File.Package}\" in {conflicts.Writer}, but \"{reader.File.Package}\" in {conflicts.Reader}; keep it");
        }

        var known = reader.AllMessages.ToDictionary(m => m.LocalName);
        foreach (ProtoMessage written in writer.AllMessages.Where(m => !m.IsMapEntry))
        {
            if (known.TryGetValue(written.LocalName, out ProtoMessage? read))
            {
                _pending.Enqueue((read, written));
            }
            else
            {
                conflicts.Add(written.LocalName, $"{conflicts.Writer} has this message, but {conflicts.Reader} lacks it; keep it in both");
            }
        }

        while (_pending.TryDequeue(out (ProtoMessage Reader, ProtoMessage Writer) next) && conflicts.TrySpend())
        {
            if (next.Reader != next.Writer && _seen.Add(next) && conflicts.TrySpend(next.Reader.Fields.Length + next.Writer.Fields.Length))
            {
                CompareFields(next.Reader, next.Writer);
                CompareOneofs(next.Reader, next.Writer);
            }
        }
    }

    /// <summary>Returns the types that can read this one, as text.</summary>
    private static string Readers(ProtoField field) => field.Type switch
    {
        FieldType.Int32 or FieldType.Uint32 or FieldType.Int64 or FieldType.Uint64 or FieldType.Bool or FieldType.Enum =>
            "int32, uint32, int64, uint64, bool or an enum",
        FieldType.Sint32 or FieldType.Sint64 => "sint32 or sint64",
        FieldType.String or FieldType.Bytes => "string or bytes",
        FieldType.Fixed32 or FieldType.Sfixed32 => "fixed32 or sfixed32",
        FieldType.Fixed64 or FieldType.Sfixed64 => "fixed64 or sfixed64",
        FieldType.Message when field.IsMap => "a map",
        FieldType.Message => $"a message named {field.Message!.LocalName}",
        FieldType.Group => $"a group named {field.Message!.LocalName}",
        _ => field.TypeName,
    };

    private static string PathOf(ProtoMessage message, ProtoField field) => $"{message.LocalName}.{field.Name} (field {field.Number})";

    private void CompareFields(ProtoMessage reader, ProtoMessage writer)
    {
        foreach (ProtoField read in reader.Fields)
        {
            ProtoField? written = writer.Field(read.Number);
            if (read.IsRequired && written?.IsRequired != true)
            {
                conflicts.Add(
                    PathOf(reader, read), $"{conflicts.Reader} requires it, but {conflicts.Writer} need not write it; make it optional");
            }

            if (written is not null)
            {
                CompareTypes(read, written, PathOf(reader, read));
            }
        }

        foreach (ProtoField written in writer.Fields.Where(f => (f.IsRequired || f.Oneof >= 0) && reader.Field(f.Number) is null))
        {
            string role = written.IsRequired ? "is required" : $"is in the oneof {writer.Descriptor.OneofDecl[written.Oneof].Name}";
            conflicts.Add(PathOf(writer, written), $"it {role} in {conflicts.Writer}, but {conflicts.Reader} lacks it; keep it in both");
        }
    }

    private void CompareTypes(ProtoField read, ProtoField written, string path)
    {
        string change = $"{conflicts.Writer} writes {written}, which {conflicts.Reader} cannot read as {read}";
        if (Readers(read) != Readers(written))
        {
            conflicts.Add(path, $"{change}; it can be read as {Readers(written)}. Or add a field with a new number");
        }
        else if (read.IsNumber && read.IsRepeated != written.IsRepeated)
        {
            conflicts.Add(path, $"{change}, because repeated numbers are packed; add a field with a new number");
        }
        else if (read.Message is not null)
        {
            _pending.Enqueue((read.Message, written.Message!));
        }
    }

    /// <summary>A reader keeps only one field of a oneof, so the writer must never set two of them.</summary>
    private void CompareOneofs(ProtoMessage reader, ProtoMessage writer)
    {
        foreach (IGrouping<int, ProtoField> oneof in reader.Fields.Where(f => f.Oneof >= 0).GroupBy(f => f.Oneof))
        {
            ProtoField[] independent =
                [.. oneof.Select(f => writer.Field(f.Number)).OfType<ProtoField>().DistinctBy(f => f.Oneof >= 0 ? f.Oneof : -f.Number)];
            if (independent.Length > 1)
            {
                conflicts.Add(
                    $"{reader.LocalName}.{reader.Descriptor.OneofDecl[oneof.Key].Name}",
                    $"{conflicts.Writer} can set {MessageText.List(independent.Select(f => f.Name))} together, but this oneof of "
                    + $"{conflicts.Reader} keeps only one; move at most one existing field into a oneof, and only into a new one");
            }
        }
    }
}
