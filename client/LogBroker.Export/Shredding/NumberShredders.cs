using System.Globalization;
using System.Text.Json;
using LogBroker.Export.Columns;
using LogBroker.Schemas;

namespace LogBroker.Export.Shredding;

/// <summary>Fills a column of integers or decimals. It never rounds: a number that does not fit is null.</summary>
internal sealed class ExactNumberShredder(DecodedKind kind, DecodedType stored, Column column) : Shredder(column)
{
    private const int IntegerDigitsMax = 20;

    private readonly Column _column = column;
    private readonly int _precision = stored.Kind == DecodedKind.Decimal ? stored.Precision : IntegerDigitsMax;

    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition)
    {
        if (Unscaled(ref json) is not { } number || !IsInRange(number))
        {
            return Fit.None;
        }

        // Parquet stores an unsigned number in the bits of a signed one.
        switch (_column)
        {
            case ValueColumn<long> longs:
                longs.Add((long)number, repetition);
                break;
            case ValueColumn<int> ints:
                ints.Add((int)number, repetition);
                break;
            default:
                ((WideDecimalColumn)_column).Add(number, repetition);
                break;
        }

        return Fit.Exact;
    }

    private Int128? Unscaled(ref Utf8JsonReader json) => json.TokenType switch
    {
        JsonTokenType.Number when stored.Kind != DecodedKind.Decimal && json.TryGetInt64(out long whole) => whole,
        JsonTokenType.Number or JsonTokenType.PropertyName => ExactNumber.Parse(json.ValueSpan)?.Unscaled(_precision, stored.Scale),
        JsonTokenType.String when kind == DecodedKind.Duration =>
            ExactNumber.Parse(json.ValueSpan.TrimEnd((byte)'s'))?.Unscaled(_precision, stored.Scale),
        _ => null,
    };

    private bool IsInRange(Int128 number) => stored.Kind switch
    {
        DecodedKind.Int32 => number == (int)number,
        DecodedKind.Int64 => number == (long)number,
        DecodedKind.UInt32 => number == (uint)number,
        DecodedKind.UInt64 => number == (ulong)number,
        _ => true,
    };
}

/// <summary>Fills a column of floats or doubles. A number with more digits becomes the nearest double.</summary>
internal sealed class FloatShredder(DecodedKind kind, Column column) : Shredder(column)
{
    private readonly Column _column = column;

    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition)
    {
        // Decoders write NaN and the infinities as strings.
        bool isBinary = kind is DecodedKind.Float or DecodedKind.Double;
        if (json.TokenType != JsonTokenType.Number && !(isBinary && json.TokenType == JsonTokenType.String))
        {
            return Fit.None;
        }

        double value = json.TokenType switch
        {
            JsonTokenType.String => double.Parse(json.ValueSpan, CultureInfo.InvariantCulture),
            _ when kind == DecodedKind.Float => json.GetSingle(),
            _ => json.GetDouble(),
        };
        if (!isBinary && !double.IsFinite(value))
        {
            return Fit.None;
        }

        if (_column is ValueColumn<double> doubles)
        {
            doubles.Add(value, repetition);
        }
        else
        {
            ((ValueColumn<float>)_column).Add((float)value, repetition);
        }

        return ExactIf(isBinary || ExactNumber.IsWrittenAs(value, json.ValueSpan));
    }
}
