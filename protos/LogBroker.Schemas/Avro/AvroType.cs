using System.Text.Json;

namespace LogBroker.Schemas;

internal enum AvroKind
{
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Record,
    Enum,
    Fixed,
    Array,
    Map,
    Union,
}

internal enum AvroLogicalType
{
    None,
    Decimal,
    Uuid,
    Date,
    Time,
    Timestamp,
    LocalTimestamp,
}

/// <summary>A field of an Avro record. <c>JsonKey</c> is its name in quotes with the colon.</summary>
internal sealed record AvroField(string Name, AvroType Type, JsonElement? Default, string[] Aliases, byte[] JsonKey)
{
    /// <summary>Its default, its documentation and its other keys, as they were written.</summary>
    public required KeyValuePair<string, JsonElement>[] Properties { get; init; }

    /// <summary>Its name as JSON writes it.</summary>
    public ReadOnlySpan<byte> JsonName => JsonKey.AsSpan()[1..^2];
}

/// <summary>A type in an Avro schema. Records may form cycles. Only <see cref="AvroParser"/> changes it.</summary>
internal sealed class AvroType(AvroKind kind)
{
    public AvroKind Kind { get; } = kind;

    /// <summary>The name of a record, enum or fixed type with its namespace; otherwise the kind, such as <c>long</c>.</summary>
    public string FullName { get; set; } = kind.ToString().ToLowerInvariant();

    public string Name => FullName[(FullName.LastIndexOf('.') + 1)..];

    public bool IsNamed => Kind is AvroKind.Record or AvroKind.Enum or AvroKind.Fixed;

    /// <summary>Full names.</summary>
    public string[] Aliases { get; set; } = [];

    /// <summary>The keys that are not part of its structure, such as documentation and the logical type, as they were written.</summary>
    public KeyValuePair<string, JsonElement>[] Properties { get; set; } = [];

    public AvroField[] Fields { get; set; } = [];

    /// <summary>The position of each field. Only an encoder needs it, and only for fields that are not in their order.</summary>
    public Dictionary<string, int> FieldIndexes => field ??= Fields.Index().ToDictionary(one => one.Item.Name, one => one.Index);

    public string[] Symbols { get; set; } = [];

    public byte[][] JsonSymbols { get; set; } = [];

    public bool HasDefaultSymbol { get; set; }

    public int Size { get; set; }

    /// <summary>The type of an array's items or a map's values.</summary>
    public AvroType Element { get; set; } = null!;

    public AvroType[] Branches { get; set; } = [];

    /// <summary>The positions of the branches, in the order in which an encoder tries them.</summary>
    public int[]? PreferredBranches { get; set; }

    public Dictionary<(bool IsNamed, string FullName), AvroType>? BranchesByName { get; set; }

    public AvroLogicalType Logical { get; set; }

    /// <summary>The decimal places of a decimal, or those of a second in a time.</summary>
    public int Scale { get; set; }

    public int Precision { get; set; }

    public override string ToString() => Kind == AvroKind.Union ? $"[{MessageText.List(Branches.Select(b => b.FullName))}]"
        : IsNamed ? $"{Kind.ToString().ToLowerInvariant()} {MessageText.Short(FullName)}"
        : FullName;
}
