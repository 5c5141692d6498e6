using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace LogBroker.Schemas;

/// <summary>Describes what <see cref="ProtoDecoder"/> writes for a message.</summary>
internal sealed class ProtoDecodedTypes
{
    /// <summary>Each value of Confluent's decimal has its own scale. This is what BigQuery's NUMERIC takes.</summary>
    private static readonly DecodedType Decimal = DecodedType.Decimal(DecodedType.UsualDigitsMax, scale: 9);

    private readonly TypeNesting _nesting = new();

    public DecodedType Describe(ProtoMessage message) => message.Form switch
    {
        ProtoForm.Object => _nesting.Enter(message, message.Fields.Length, () => DecodedType.Record(message.Fields.Select(DescribeField))),
        ProtoForm.Timestamp => DecodedType.Of(DecodedKind.Timestamp),
        ProtoForm.Duration => DecodedType.Of(DecodedKind.Duration),
        ProtoForm.Decimal => Decimal,
        ProtoForm.Wrapper when !message.Fields[0].IsRepeated => DescribeOne(message.Fields[0]),
        _ => DecodedType.Any,
    };

    private DecodedField DescribeField(ProtoField field) => new(field.Name, field switch
    {
        { IsMap: true, Message.Fields: [var key, var value] } =>
            _nesting.Enter(field, 2, () => DecodedType.Map(DescribeOne(key), DescribeOne(value))),
        { IsRepeated: true } => _nesting.Enter(field, 1, () => DecodedType.List(DescribeOne(field))),
        _ => DescribeOne(field),
    });

    private DecodedType DescribeOne(ProtoField field) => field.Message is { } message
        ? Describe(message)
        : DecodedType.Of(field.Type switch
        {
            FieldType.Bool => DecodedKind.Boolean,
            FieldType.Int32 or FieldType.Sint32 or FieldType.Sfixed32 => DecodedKind.Int32,
            FieldType.Int64 or FieldType.Sint64 or FieldType.Sfixed64 => DecodedKind.Int64,
            FieldType.Uint32 or FieldType.Fixed32 => DecodedKind.UInt32,
            FieldType.Uint64 or FieldType.Fixed64 => DecodedKind.UInt64,
            FieldType.Float => DecodedKind.Float,
            FieldType.Double => DecodedKind.Double,
            FieldType.Bytes => DecodedKind.Bytes,
            _ => DecodedKind.String,
        });
}
