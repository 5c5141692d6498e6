namespace LogBroker.Schemas;

/// <summary>Applies Avro's schema resolution to two schemas (G12). It uses a queue, because named types can chain to any depth.</summary>
internal sealed class AvroCompatibility(Conflicts conflicts)
{
    private readonly Queue<(AvroType Reader, AvroType Writer, string Path)> _pending = [];
    private readonly HashSet<(AvroType, AvroType)> _seen = [];
    private readonly AvroDefaults _defaults = new();

    public void Check(AvroType reader, AvroType writer)
    {
        _pending.Enqueue((reader, writer, reader.IsNamed ? MessageText.Short(reader.Name) : "value"));
        while (_pending.TryDequeue(out (AvroType Reader, AvroType Writer, string Path) next) && conflicts.TrySpend())
        {
            if (_seen.Add((next.Reader, next.Writer)))
            {
                Compare(next.Reader, next.Writer, next.Path);
            }
        }
    }

    private static bool IsPromoted(AvroKind reader, AvroKind writer) => (writer, reader)
        is (AvroKind.Int, AvroKind.Long or AvroKind.Float or AvroKind.Double)
        or (AvroKind.Long, AvroKind.Float or AvroKind.Double)
        or (AvroKind.Float, AvroKind.Double)
        or (AvroKind.String, AvroKind.Bytes)
        or (AvroKind.Bytes, AvroKind.String);

    /// <summary>The namespace does not count, as in the specification.</summary>
    private static bool NamesMatch(AvroType reader, AvroType writer) =>
        reader.Name == writer.Name || reader.Aliases.Contains(writer.FullName);

    private void Compare(AvroType reader, AvroType writer, string path)
    {
        if (writer.Kind == AvroKind.Union)
        {
            conflicts.TrySpend(writer.Branches.Length);
            foreach (AvroType branch in writer.Branches)
            {
                _pending.Enqueue((reader, branch, path));
            }
        }
        else if (reader.Kind == AvroKind.Union)
        {
            CompareWithUnion(reader, writer, path);
        }
        else if (reader.Kind == writer.Kind)
        {
            CompareSameKind(reader, writer, path);
        }
        else if (!IsPromoted(reader.Kind, writer.Kind))
        {
            IEnumerable<string> wider =
                Enum.GetValues<AvroKind>().Where(k => IsPromoted(k, writer.Kind)).Select(k => new AvroType(k).FullName);
            conflicts.Add(
                path,
                $"{conflicts.Writer} writes {writer}, which {conflicts.Reader} cannot read as {reader}; "
                + $"it can be read as {string.Join(", ", wider.Prepend(writer.ToString()))}, or a union with it. "
                + "Or add a field with a new name");
        }
    }

    private void CompareWithUnion(AvroType reader, AvroType writer, string path)
    {
        AvroType? branch = reader.BranchesByName!.GetValueOrDefault((writer.IsNamed, writer.FullName))
            ?? Array.Find(reader.Branches, b => conflicts.TrySpend() && b.Kind == writer.Kind && NamesMatch(b, writer))
            ?? Array.Find(reader.Branches, b => IsPromoted(b.Kind, writer.Kind));
        if (branch is null)
        {
            conflicts.Add(
                path,
                $"{conflicts.Writer} writes {writer}, but the union {reader} of {conflicts.Reader} lacks it; keep that branch in both");
            return;
        }

        _pending.Enqueue((branch, writer, path));
    }

    private void CompareSameKind(AvroType reader, AvroType writer, string path)
    {
        if (!conflicts.TrySpend(reader.Fields.Length + writer.Fields.Length + ((reader.Symbols.Length + writer.Symbols.Length) / 4)))
        {
            return;
        }

        if (!NamesMatch(reader, writer))
        {
            conflicts.Add(
                path,
                $"{conflicts.Writer} writes {writer}, but {conflicts.Reader} reads {reader}; "
                + $"keep the name, or give the reading type \"aliases\": [\"{MessageText.Short(writer.FullName)}\"]");
        }

        switch (reader.Kind)
        {
            case AvroKind.Array or AvroKind.Map:
                _pending.Enqueue((reader.Element, writer.Element, path + (reader.Kind == AvroKind.Array ? "[]" : "{}")));
                break;
            case AvroKind.Fixed when reader.Size != writer.Size:
                conflicts.Add(
                    path,
                    $"{writer} has {writer.Size} bytes in {conflicts.Writer}, but {reader.Size} in {conflicts.Reader}; keep the size");
                break;
            case AvroKind.Enum when !reader.HasDefaultSymbol && writer.Symbols.Except(reader.Symbols).ToArray() is [_, ..] missing:
                conflicts.Add(
                    path,
                    $"{conflicts.Writer} writes {MessageText.List(missing)}, which {reader} of {conflicts.Reader} lacks; "
                    + "keep the symbols in both, or give the reading enum a \"default\"");
                break;
            case AvroKind.Record:
                CompareFields(reader, writer, path);
                break;
        }
    }

    private void CompareFields(AvroType reader, AvroType writer, string path)
    {
        var written = writer.Fields.ToDictionary(f => f.Name);
        foreach (AvroField field in reader.Fields)
        {
            string fieldPath = MessageText.Child(path, field.Name);
            if (field.Aliases.Prepend(field.Name).FirstOrDefault(written.ContainsKey) is { } name)
            {
                _pending.Enqueue((field.Type, written[name].Type, fieldPath));
            }
            else if (field.Default is null)
            {
                conflicts.Add(
                    fieldPath,
                    $"{conflicts.Reader} has this field of type {field.Type} without a default, but {conflicts.Writer} does not write it; "
                    + "a field needs a \"default\" to be added or removed, and \"aliases\" to be renamed");
            }
            else if (!_defaults.HasDefault(field))
            {
                conflicts.Add(
                    fieldPath, $"{conflicts.Writer} does not write this field, and in {conflicts.Reader} {AvroDefaults.Describe(field)}");
            }
        }
    }
}
