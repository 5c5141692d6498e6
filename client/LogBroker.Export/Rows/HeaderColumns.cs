using System.Text;
using System.Text.Unicode;
using LogBroker.Export.Columns;
using LogBroker.Protocol;

namespace LogBroker.Export.Rows;

/// <summary>A record's headers as a list, because their keys may repeat.</summary>
internal sealed class HeaderColumns
{
    private BytesColumn _key = null!;
    private TextOrBytes _value = null!;

    public HeaderColumns(ColumnPlace place) => List = GroupColumn.List(place, header =>
    {
        _key = ColumnTypes.Text(header.Child("key"));
        _value = new TextOrBytes(header, "value");
        return GroupColumn.Struct(header, _key, _value.Text, _value.Bytes);
    });

    public GroupColumn List { get; }

    public void Add(HeaderCursor headers)
    {
        short repetition = 0;
        while (headers.MoveNext())
        {
            // Kafka's clients also read an invalid byte of a key as U+FFFD.
            _key.Add(Utf8.IsValid(headers.Name) ? headers.Name : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(headers.Name)), repetition);
            _value.Add(headers.Value, repetition);
            repetition = 1;
        }

        if (repetition == 0)
        {
            List.AddEmpty(0);
        }
    }
}
