using ParquetSharp;
using ParquetSharp.Schema;

namespace LogBroker.Export.Columns;

/// <summary>The memory that the columns of a row group have taken so far.</summary>
internal sealed class RowGroupSize
{
    public long Bytes { get; set; }
}

/// <summary>Where a column lies in Parquet's schema. Every column but a map's key is optional.</summary>
/// <param name="Name">Its name in its group.</param>
/// <param name="Path">The names from the root, with dots between them.</param>
/// <param name="Kind">Whether it is required, optional or repeated.</param>
/// <param name="Definition">The definition level of a value that is present.</param>
/// <param name="Repetition">The repetition level of a further item of the innermost list or map that encloses it.</param>
/// <param name="Size">Counts the bytes of all columns.</param>
internal sealed record ColumnPlace(string Name, string Path, Repetition Kind, short Definition, short Repetition, RowGroupSize Size)
{
    public static ColumnPlace Root(RowGroupSize size) => new("schema", "", ParquetSharp.Repetition.Required, 0, 0, size);

    public ColumnPlace Child(string name, Repetition kind = ParquetSharp.Repetition.Optional) => new(
        name,
        Path.Length == 0 ? name : $"{Path}.{name}",
        kind,
        (short)(kind == ParquetSharp.Repetition.Required ? Definition : Definition + 1),
        (short)(kind == ParquetSharp.Repetition.Repeated ? Repetition + 1 : Repetition),
        Size);
}

/// <summary>A node of Parquet's schema. Its leaves hold the values of one row group. For one thread at a time.</summary>
internal abstract class Column(ColumnPlace place)
{
    public ColumnPlace Place { get; } = place;

    public abstract LeafColumn[] Leaves { get; }

    /// <summary>The caller disposes of the node.</summary>
    public abstract Node ToNode();

    public abstract void AddNull(short repetition);
}

/// <summary>A struct, a list, a map, or the repeated group within those two.</summary>
internal sealed class GroupColumn(ColumnPlace place, Column[] children, Func<LogicalType>? annotation) : Column(place)
{
    public Column[] Children { get; } = children;

    public override LeafColumn[] Leaves { get; } = [.. children.SelectMany(child => child.Leaves)];

    /// <summary>The repeated group of a list or map: its children are the element, or the key and the value.</summary>
    public GroupColumn Entries => (GroupColumn)Children[0];

    public static GroupColumn Struct(ColumnPlace place, params Column[] fields) => new(place, fields, annotation: null);

    public static GroupColumn List(ColumnPlace place, Func<ColumnPlace, Column> element)
    {
        ColumnPlace entries = place.Child("list", Repetition.Repeated);
        return new GroupColumn(place, [Struct(entries, element(entries.Child("element")))], LogicalType.List);
    }

    public static GroupColumn Map(ColumnPlace place, Func<ColumnPlace, Column> key, Func<ColumnPlace, Column> value)
    {
        ColumnPlace entries = place.Child("key_value", Repetition.Repeated);
        Column[] children = [key(entries.Child("key", Repetition.Required)), value(entries.Child("value"))];
        return new GroupColumn(place, [Struct(entries, children)], LogicalType.Map);
    }

    public override GroupNode ToNode()
    {
        Node[] fields = [.. Children.Select(child => child.ToNode())];
        using LogicalType? type = annotation?.Invoke();
        var group = new GroupNode(Place.Name, Place.Kind, fields, type);
        foreach (Node field in fields)
        {
            field.Dispose();
        }

        return group;
    }

    public override void AddNull(short repetition) => AddAbsent(repetition, (short)(Place.Definition - 1));

    /// <summary>Adds a list or map without items, or a struct whose fields are all null.</summary>
    public void AddEmpty(short repetition) => AddAbsent(repetition, Place.Definition);

    private void AddAbsent(short repetition, short definition)
    {
        foreach (LeafColumn leaf in Leaves)
        {
            leaf.AddLevels(repetition, definition);
        }
    }
}
