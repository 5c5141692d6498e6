namespace LogBroker.Schemas;

/// <summary>Describes what <see cref="AvroDecoder"/> writes for a type.</summary>
internal sealed class AvroDecodedTypes
{
    private readonly TypeNesting _nesting = new();

    public DecodedType Describe(AvroType type) => type.Logical switch
    {
        AvroLogicalType.Decimal => DecodedType.Decimal(type.Precision, type.Scale),
        AvroLogicalType.Uuid => DecodedType.String,
        AvroLogicalType.Date => DecodedType.Of(DecodedKind.Date),
        AvroLogicalType.Time => DecodedType.Of(DecodedKind.Time),
        AvroLogicalType.Timestamp => DecodedType.Of(DecodedKind.Timestamp),
        AvroLogicalType.LocalTimestamp => DecodedType.Of(DecodedKind.LocalTimestamp),
        _ => DescribePlain(type),
    };

    private DecodedType DescribePlain(AvroType type) => type.Kind switch
    {
        AvroKind.Null => DecodedType.Null,
        AvroKind.Boolean => DecodedType.Of(DecodedKind.Boolean),
        AvroKind.Int => DecodedType.Of(DecodedKind.Int32),
        AvroKind.Long => DecodedType.Of(DecodedKind.Int64),
        AvroKind.Float => DecodedType.Of(DecodedKind.Float),
        AvroKind.Double => DecodedType.Of(DecodedKind.Double),
        AvroKind.Bytes or AvroKind.Fixed => DecodedType.Of(DecodedKind.Bytes),
        AvroKind.String or AvroKind.Enum => DecodedType.String,
        AvroKind.Array => _nesting.Enter(type, 1, () => DecodedType.List(Describe(type.Element))),
        AvroKind.Map => _nesting.Enter(type, 2, () => DecodedType.Map(DecodedType.String, Describe(type.Element))),
        AvroKind.Record => _nesting.Enter(type, type.Fields.Length, () => DecodedType.Record(type.Fields.Select(DescribeField))),
        _ => DescribeUnion([.. type.Branches.Where(branch => branch.Kind != AvroKind.Null)]),
    };

    private DecodedField DescribeField(AvroField field) => new(field.Name, Describe(field.Type));

    private DecodedType DescribeUnion(AvroType[] branches) => branches switch
    {
        [] => DecodedType.Null,
        [var only] => Describe(only),
        _ => DecodedType.Of(DecodedKind.Union),
    };
}
