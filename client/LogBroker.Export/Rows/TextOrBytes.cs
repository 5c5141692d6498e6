using System.Text.Unicode;
using LogBroker.Export.Columns;
using LogBroker.Protocol;

namespace LogBroker.Export.Rows;

/// <summary>Two columns for bytes that may be text: <c>NAME</c> and <c>NAME_bytes</c>.</summary>
internal sealed class TextOrBytes(ColumnPlace parent, string name)
{
    public BytesColumn Text { get; } = ColumnTypes.Text(parent.Child(name));

    public BytesColumn Bytes { get; } = ColumnTypes.Bytes(parent.Child(name + "_bytes"));

    /// <summary>Adds valid UTF-8 as text, and all else as bytes.</summary>
    public void Add(OptionalBytes content, short repetition = 0)
    {
        if (!content.IsNull && Utf8.IsValid(content.Span))
        {
            Text.Add(content.Span, repetition);
            Bytes.AddNull(repetition);
        }
        else
        {
            AddBytes(content, repetition);
        }
    }

    public void AddBytes(OptionalBytes content, short repetition = 0)
    {
        Text.AddNull(repetition);
        Bytes.AddOrNull(content, repetition);
    }
}
