namespace LogBroker.Schemas;

/// <summary>What a value in the JSON of a decoded record stands for (G17).</summary>
public enum DecodedKind
{
    Null,
    Boolean,
    Int32,
    Int64,
    UInt32,
    UInt64,
    Float,
    Double,

    /// <summary>A number with any digits, which a double may only come near.</summary>
    Number,
    Decimal,

    /// <summary>Also an enum's symbol, and a UUID.</summary>
    String,

    /// <summary>A string in base64.</summary>
    Bytes,
    Date,
    Time,
    Timestamp,
    LocalTimestamp,

    /// <summary>Seconds, in a string such as <c>1.5s</c>.</summary>
    Duration,

    /// <summary>Any JSON: a recursive type, or one that the schema leaves open.</summary>
    Any,

    /// <summary>One of several types of Avro. The JSON may not show which: see <see cref="ParsedSchema.BranchesOf"/>.</summary>
    Union,
    List,
    Map,
    Record,
}

/// <summary>A field of a <see cref="DecodedKind.Record"/>.</summary>
public sealed record DecodedField(string Name, DecodedType Type);

/// <summary>
/// The type of a decoded value, in the same terms for all schema languages: a finite tree. Any value may be null or absent. A record need
/// not keep to its type, because decoding does not apply a JSON Schema, and writes a time that is out of range as a number. Immutable.
/// </summary>
public sealed class DecodedType
{
    /// <summary>The most digits of a decimal that databases and query engines take.</summary>
    public const int UsualDigitsMax = 38;

    private DecodedType(DecodedKind kind) => Kind = kind;

    public static DecodedType Null { get; } = new(DecodedKind.Null);

    public static DecodedType Any { get; } = new(DecodedKind.Any);

    public static DecodedType String { get; } = new(DecodedKind.String);

    public DecodedKind Kind { get; }

    /// <summary>The digits of a decimal.</summary>
    public int Precision { get; private init; }

    /// <summary>The digits of a decimal after its point.</summary>
    public int Scale { get; private init; }

    /// <summary>The type of a map's keys.</summary>
    public DecodedType? Key { get; private init; }

    /// <summary>The type of a list's items or a map's values.</summary>
    public DecodedType? Element { get; private init; }

    public IReadOnlyList<DecodedField> Fields { get; private init; } = [];

    /// <summary>The types in the tree that contain no others.</summary>
    public IEnumerable<DecodedType> Leaves => Kind switch
    {
        DecodedKind.List => Element!.Leaves,
        DecodedKind.Map => Element!.Leaves.Prepend(Key!),
        DecodedKind.Record => Fields.SelectMany(member => member.Type.Leaves),
        _ => [this],
    };

    /// <summary>Returns the type of a kind that needs no more description.</summary>
    public static DecodedType Of(DecodedKind kind) => new(kind);

    public static DecodedType Decimal(int precision, int scale) => new(DecodedKind.Decimal) { Precision = precision, Scale = scale };

    public static DecodedType List(DecodedType element) => new(DecodedKind.List) { Element = element };

    public static DecodedType Map(DecodedType key, DecodedType value) => new(DecodedKind.Map) { Key = key, Element = value };

    public static DecodedType Record(IEnumerable<DecodedField> fields) => new(DecodedKind.Record) { Fields = [.. fields] };
}

/// <summary>The type of a whole key or value.</summary>
/// <param name="Name">The full name of the Avro type or Protobuf message, or the JSON Schema's title; null if there is none.</param>
/// <param name="Type">What decoding writes for it.</param>
public sealed record PayloadType(string? Name, DecodedType Type);
