using LogBroker.Schemas;
using ParquetSharp;

namespace LogBroker.Export.Columns;

/// <summary>Chooses Parquet's type for each type of a schema.</summary>
internal static class ColumnTypes
{
    private const int Int64Digits = 18;

    /// <summary>Parquet has no struct without fields, so a record without any gets this one, which is always null.</summary>
    private static readonly DecodedField Placeholder = new("_empty", DecodedType.Null);

    /// <summary>The seconds of Protobuf's longest duration, with nanoseconds.</summary>
    private static readonly DecodedType Seconds = DecodedType.Decimal(precision: 21, scale: 9);

    /// <summary>Returns the type that a column of this type stores.</summary>
    public static DecodedType Stored(DecodedType type) => type switch
    {
        { Kind: DecodedKind.Duration } => Seconds,
        { Kind: DecodedKind.Number } => DecodedType.Of(DecodedKind.Double),
        { Kind: DecodedKind.Any or DecodedKind.Union } or { Precision: > DecodedType.UsualDigitsMax } => DecodedType.String,
        _ => type,
    };

    /// <summary>The fields that get columns: Arrow's names end at a zero, and engines rename an empty one.</summary>
    public static IEnumerable<DecodedField> Named(DecodedType record) => record.Fields.Where(f => f.Name != "" && !f.Name.Contains('\0'));

    public static Column Create(DecodedType type, ColumnPlace place)
    {
        DecodedType stored = Stored(type);
        return stored.Kind switch
        {
            DecodedKind.Null => new ValueColumn<int>(place, PhysicalType.Int32, LogicalType.Null),
            DecodedKind.Boolean => Boolean(place),
            DecodedKind.Int32 => Int32(place),
            DecodedKind.Int64 => Int64(place),
            DecodedKind.UInt32 => new ValueColumn<int>(place, PhysicalType.Int32, () => LogicalType.Int(32, isSigned: false)),
            DecodedKind.UInt64 => new ValueColumn<long>(place, PhysicalType.Int64, () => LogicalType.Int(64, isSigned: false)),
            DecodedKind.Float => new ValueColumn<float>(place, PhysicalType.Float, LogicalType.None),
            DecodedKind.Double => new ValueColumn<double>(place, PhysicalType.Double, LogicalType.None),
            DecodedKind.Decimal => Decimal(stored, place),
            DecodedKind.Bytes => Bytes(place),
            DecodedKind.Date => new ValueColumn<int>(place, PhysicalType.Int32, LogicalType.Date),
            DecodedKind.Time => new ValueColumn<long>(place, PhysicalType.Int64, () => LogicalType.Time(false, TimeUnit.Micros)),
            DecodedKind.Timestamp => Timestamp(place, isUtc: true),
            DecodedKind.LocalTimestamp => Timestamp(place, isUtc: false),
            DecodedKind.List => GroupColumn.List(place, element => Create(type.Element!, element)),
            DecodedKind.Map => GroupColumn.Map(place, key => Create(type.Key!, key), value => Create(type.Element!, value)),
            DecodedKind.Record =>
                GroupColumn.Struct(place, [.. Named(type).DefaultIfEmpty(Placeholder).Select(f => Create(f.Type, place.Child(f.Name)))]),
            _ => Text(place),
        };
    }

    public static ValueColumn<bool> Boolean(ColumnPlace place) => new(place, PhysicalType.Boolean, LogicalType.None);

    public static ValueColumn<int> Int32(ColumnPlace place) => new(place, PhysicalType.Int32, LogicalType.None);

    public static ValueColumn<long> Int64(ColumnPlace place) => new(place, PhysicalType.Int64, LogicalType.None);

    public static ValueColumn<long> Timestamp(ColumnPlace place, bool isUtc) =>
        new(place, PhysicalType.Int64, () => LogicalType.Timestamp(isUtc, TimeUnit.Micros));

    public static BytesColumn Text(ColumnPlace place) => new(place, LogicalType.String);

    public static BytesColumn Bytes(ColumnPlace place) => new(place, LogicalType.None);

    private static Column Decimal(DecodedType type, ColumnPlace place)
    {
        LogicalType Annotation() => LogicalType.Decimal(type.Precision, type.Scale);
        return type.Precision <= Int64Digits
            ? new ValueColumn<long>(place, PhysicalType.Int64, Annotation)
            : new WideDecimalColumn(place, Annotation);
    }
}
