using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using LogBroker.Export.Columns;
using LogBroker.Schemas;

namespace LogBroker.Export.Shredding;

/// <summary>Fills the columns of a struct from an object. It leaves out a member that has no field, and one that repeats a name.</summary>
internal sealed class RecordShredder : Shredder
{
    private readonly JsonText _text;
    private readonly Field[] _fields;
    private readonly Dictionary<ulong, int> _indexByHash = [];
    private readonly Column[] _otherColumns;

    /// <summary>The children of the column are those of <see cref="ColumnTypes.Named"/>, in its order.</summary>
    public RecordShredder(DecodedType type, DecodedType common, GroupColumn column, JsonText text)
        : base(column)
    {
        _text = text;
        var columns = ColumnTypes.Named(common).Zip(column.Children).ToDictionary(pair => pair.First.Name);
        _fields =
        [
            .. from own in ColumnTypes.Named(type)
            let target = columns[own.Name]
            select new Field(Encoding.UTF8.GetBytes(own.Name), target.Second, For(own.Type, target.First.Type, target.Second, text)),
        ];
        _otherColumns = [.. column.Children.Except(_fields.Select(field => field.Column))];
        foreach ((int index, Field field) in _fields.Index())
        {
            _indexByHash[XxHash3.HashToUInt64(field.Name)] = index;
        }
    }

    /// <summary>Adds a record whose only field has the value at the reader.</summary>
    public bool AddOnlyField(ref Utf8JsonReader json, short repetition)
    {
        bool isExact = _fields[0].Shredder.Add(ref json, repetition);
        AddOtherNulls(repetition);
        return isExact;
    }

    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition)
    {
        if (json.TokenType != JsonTokenType.StartObject)
        {
            return Fit.None;
        }

        bool isExact = true;
        int index = -1;
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            index = IndexOf(ref json, expected: index + 1);
            json.Read();
            if (index < 0 || _fields[index].HasValue)
            {
                json.Skip();
                isExact = false;
                continue;
            }

            _fields[index].HasValue = true;
            isExact &= _fields[index].Shredder.Add(ref json, repetition);
        }

        foreach (Field field in _fields)
        {
            if (!field.HasValue)
            {
                field.Column.AddNull(repetition);
            }

            field.HasValue = false;
        }

        AddOtherNulls(repetition);
        return ExactIf(isExact);
    }

    private void AddOtherNulls(short repetition)
    {
        foreach (Column other in _otherColumns)
        {
            other.AddNull(repetition);
        }
    }

    private int IndexOf(ref Utf8JsonReader json, int expected)
    {
        if (!_text.TryGetString(ref json, out ReadOnlySpan<byte> name))
        {
            return -1;
        }

        if (expected < _fields.Length && name.SequenceEqual(_fields[expected].Name))
        {
            return expected;
        }

        return _indexByHash.TryGetValue(XxHash3.HashToUInt64(name), out int index) && name.SequenceEqual(_fields[index].Name) ? index : -1;
    }

    private sealed record Field(byte[] Name, Column Column, Shredder Shredder)
    {
        /// <summary>True once the current object has given it a value.</summary>
        public bool HasValue { get; set; }
    }
}
