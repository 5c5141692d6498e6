using System.Buffers;
using System.Text.Json;

namespace LogBroker.Export.Shredding;

/// <summary>The JSON that is being shredded, and the text of its tokens.</summary>
internal sealed class JsonText
{
    private readonly ArrayBufferWriter<byte> _unescaped = new();

    /// <summary>A decoder writes the JSON here.</summary>
    public ArrayBufferWriter<byte> Buffer { get; } = new();

    /// <summary>The JSON of the value at the reader, which moves to the value's last token.</summary>
    public ReadOnlySpan<byte> Raw(scoped ref Utf8JsonReader json)
    {
        int start = (int)json.TokenStartIndex;
        json.Skip();
        return Buffer.WrittenSpan[start..(int)json.BytesConsumed];
    }

    /// <summary>Gives a string or a name as UTF-8, until the next call. False for other tokens, and for half a surrogate pair.</summary>
    public bool TryGetString(scoped ref Utf8JsonReader json, out ReadOnlySpan<byte> text)
    {
        text = json.ValueSpan;
        if (json.TokenType is not (JsonTokenType.String or JsonTokenType.PropertyName))
        {
            return false;
        }

        if (!json.ValueIsEscaped)
        {
            return true;
        }

        try
        {
            Span<byte> unescaped = _unescaped.GetSpan(text.Length);
            text = unescaped[..json.CopyString(unescaped)];
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }
}
