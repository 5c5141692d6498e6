using System.IO.Hashing;
using System.Text.Json;
using LogBroker.Export.Columns;
using LogBroker.Schemas;

namespace LogBroker.Export.Shredding;

/// <summary>Fills the columns of a list from an array.</summary>
internal sealed class ListShredder(DecodedType type, DecodedType common, GroupColumn column, JsonText text) : Shredder(column)
{
    /// <summary>Each empty item may add a null to thousands of columns. Past this size of the row group, items are left out.</summary>
    public const long RowGroupBytesMax = 256 * 1024 * 1024;

    private readonly GroupColumn _column = column;
    private readonly short _further = column.Entries.Place.Repetition;
    private readonly Shredder _element = For(type.Element!, common.Element!, column.Entries.Children[0], text);

    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition)
    {
        if (json.TokenType != JsonTokenType.StartArray)
        {
            return Fit.None;
        }

        bool isExact = true;
        int count = 0;
        while (json.Read() && json.TokenType != JsonTokenType.EndArray)
        {
            if (_column.Place.Size.Bytes > RowGroupBytesMax)
            {
                json.Skip();
                isExact = false;
                continue;
            }

            isExact &= _element.Add(ref json, count == 0 ? repetition : _further);
            count++;
        }

        if (count == 0)
        {
            _column.AddEmpty(repetition);
        }

        return ExactIf(isExact);
    }
}

/// <summary>Fills the columns of a map from an object. Engines refuse a repeated key, so only its last entry is kept.</summary>
internal sealed class MapShredder(DecodedType type, DecodedType common, GroupColumn column, JsonText text) : Shredder(column)
{
    private const int KeptKeysMax = 256;

    private readonly GroupColumn _column = column;
    private readonly short _further = column.Entries.Place.Repetition;
    private readonly Shredder _key = For(type.Key!, common.Key!, column.Entries.Children[0], text);
    private readonly Shredder _value = For(type.Element!, common.Element!, column.Entries.Children[1], text);
    private readonly Dictionary<UInt128, long> _lastPositionByKey = [];

    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition)
    {
        if (json.TokenType != JsonTokenType.StartObject)
        {
            return Fit.None;
        }

        FindLastPositions(json);
        bool isExact = true;
        int count = 0;
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            if (HashOfKey(ref json) is not { } key || _lastPositionByKey[key] != json.TokenStartIndex
                || _column.Place.Size.Bytes > ListShredder.RowGroupBytesMax)
            {
                json.Skip();
                isExact = false;
                continue;
            }

            short level = count == 0 ? repetition : _further;
            _key.Add(ref json, level);
            json.Read();
            isExact &= _value.Add(ref json, level);
            count++;
        }

        if (count == 0)
        {
            _column.AddEmpty(repetition);
        }

        return ExactIf(isExact);
    }

    private void FindLastPositions(Utf8JsonReader ahead)
    {
        // Clearing takes as long as the dictionary is large.
        bool wasLarge = _lastPositionByKey.Count > KeptKeysMax;
        _lastPositionByKey.Clear();
        if (wasLarge)
        {
            _lastPositionByKey.TrimExcess();
        }

        while (ahead.Read() && ahead.TokenType == JsonTokenType.PropertyName)
        {
            if (HashOfKey(ref ahead) is { } key)
            {
                _lastPositionByKey[key] = ahead.TokenStartIndex;
            }

            ahead.Skip();
        }
    }

    private UInt128? HashOfKey(ref Utf8JsonReader json) =>
        text.TryGetString(ref json, out ReadOnlySpan<byte> key) ? XxHash128.HashToUInt128(key) : null;
}
