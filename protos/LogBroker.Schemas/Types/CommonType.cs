namespace LogBroker.Schemas;

/// <summary>Finds the narrowest type for the values of two types, as of a field in two versions of a schema. Pure.</summary>
public static class CommonType
{
    /// <summary>Returns <see cref="DecodedType.Any"/> if there is none. Fields are matched by name.</summary>
    public static DecodedType Of(DecodedType a, DecodedType b) => (a.Kind, b.Kind) switch
    {
        (DecodedKind.Null, _) => b,
        (_, DecodedKind.Null) => a,
        (DecodedKind.Record, DecodedKind.Record) => DecodedType.Record(a.Fields.Concat(b.Fields).GroupBy(field => field.Name, Merge)),
        (DecodedKind.List, DecodedKind.List) => DecodedType.List(Of(a.Element!, b.Element!)),
        (DecodedKind.Map, DecodedKind.Map) => DecodedType.Map(Of(a.Key!, b.Key!), Of(a.Element!, b.Element!)),
        (DecodedKind.Decimal, DecodedKind.Decimal) => CommonDecimal(a, b),
        _ when a.Kind == b.Kind => a,
        (DecodedKind.UInt32, DecodedKind.UInt64) => b,
        (DecodedKind.UInt64, DecodedKind.UInt32) => a,
        _ when FitsInt64(a) && FitsInt64(b) => DecodedType.Of(DecodedKind.Int64),
        _ when IsExactNumber(a) && IsExactNumber(b) => CommonDecimal(a, b),
        _ when IsNumber(a) && IsNumber(b) => DecodedType.Of(DecodedKind.Number),
        (DecodedKind.String, DecodedKind.Bytes) => b,
        (DecodedKind.Bytes, DecodedKind.String) => a,
        _ when IsString(a) && IsString(b) => DecodedType.String,
        _ => DecodedType.Any,
    };

    private static DecodedField Merge(string name, IEnumerable<DecodedField> fields) => new(name, fields.Select(f => f.Type).Aggregate(Of));

    private static bool FitsInt64(DecodedType type) => type.Kind is DecodedKind.Int32 or DecodedKind.UInt32 or DecodedKind.Int64;

    private static bool IsExactNumber(DecodedType type) => FitsInt64(type) || type.Kind is DecodedKind.UInt64 or DecodedKind.Decimal;

    private static bool IsNumber(DecodedType type) =>
        IsExactNumber(type) || type.Kind is DecodedKind.Float or DecodedKind.Double or DecodedKind.Number;

    private static bool IsString(DecodedType type) => type.Kind is DecodedKind.String or DecodedKind.Date or DecodedKind.Timestamp;

    /// <summary>It gives up whole digits rather than pass the usual limit, which the values rarely come near.</summary>
    private static DecodedType CommonDecimal(DecodedType a, DecodedType b)
    {
        int scale = Math.Max(a.Scale, b.Scale);
        int digitsMax = Math.Max(DecodedType.UsualDigitsMax, Math.Max(a.Precision, b.Precision));
        return DecodedType.Decimal(Math.Min(Math.Max(WholeDigits(a), WholeDigits(b)) + scale, digitsMax), scale);
    }

    private static int WholeDigits(DecodedType type) => type.Kind switch
    {
        DecodedKind.Int32 or DecodedKind.UInt32 => 10,
        DecodedKind.Int64 => 19,
        DecodedKind.UInt64 => 20,
        _ => type.Precision - type.Scale,
    };
}
