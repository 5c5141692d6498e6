using System.Text.Json;
using LogBroker.Export.Columns;
using LogBroker.Schemas;

namespace LogBroker.Export.Shredding;

/// <summary>
/// Splits the JSON of one type into a column's values and levels, which Parquet calls shredding. The column may be of a wider type, because
/// the versions of a schema share a file. Nothing is allocated for a record. For one thread at a time.
/// </summary>
internal abstract class Shredder(Column column)
{
    /// <summary>Creates the shredder of a type.</summary>
    /// <param name="type">The type of the values.</param>
    /// <param name="common">The type that the column was created for.</param>
    /// <param name="column">The column.</param>
    /// <param name="text">Shared by all shredders of a file.</param>
    public static Shredder For(DecodedType type, DecodedType common, Column column, JsonText text)
    {
        DecodedType stored = ColumnTypes.Stored(common);
        return stored.Kind switch
        {
            _ when type.Kind == DecodedKind.Null => new NullShredder(column),
            DecodedKind.Record => new RecordShredder(type, common, (GroupColumn)column, text),
            DecodedKind.List => new ListShredder(type, common, (GroupColumn)column, text),
            DecodedKind.Map => new MapShredder(type, common, (GroupColumn)column, text),
            DecodedKind.Boolean => new BooleanShredder((ValueColumn<bool>)column),
            DecodedKind.Float or DecodedKind.Double => new FloatShredder(type.Kind, column),
            DecodedKind.String => new TextShredder(type.Kind, (BytesColumn)column, text),
            DecodedKind.Bytes => new BytesShredder(type.Kind, (BytesColumn)column, text),
            DecodedKind.Date or DecodedKind.Time or DecodedKind.Timestamp or DecodedKind.LocalTimestamp =>
                new TimeShredder(stored.Kind, column, text),
            _ => new ExactNumberShredder(type.Kind, stored, column),
        };
    }

    /// <summary>Adds the value at the reader, and leaves the reader at its last token. False if the column lacks some of it.</summary>
    public bool Add(ref Utf8JsonReader json, short repetition)
    {
        if (json.TokenType == JsonTokenType.Null)
        {
            column.AddNull(repetition);
            return true;
        }

        Fit fit = TryAdd(ref json, repetition);
        if (fit == Fit.None)
        {
            column.AddNull(repetition);
            json.Skip();
        }

        return fit == Fit.Exact;
    }

    protected static Fit ExactIf(bool isExact) => isExact ? Fit.Exact : Fit.Inexact;

    /// <summary>Adds a value that is not null. A map's key comes as a property's name.</summary>
    protected abstract Fit TryAdd(ref Utf8JsonReader json, short repetition);

    /// <summary>How much of a value a column holds.</summary>
    protected enum Fit
    {
        /// <summary>Nothing was added, and the reader has not moved.</summary>
        None,
        Inexact,
        Exact,
    }
}
