using System.Text.Json;

namespace LogBroker.HttpApi;

/// <summary>Takes a line's key from one of its fields, as <c>logbroker produce --key-field</c> does. Not thread-safe.</summary>
internal sealed class KeyField
{
    private readonly JsonFields _fields = new();
    private readonly int _field;

    public KeyField(string path) => _field = _fields.AddPath(path, "keyField");

    /// <summary>Returns the field's text, which is valid until the next call; null if the line has no such key.</summary>
    public ReadOnlyMemory<byte>? Of(ReadOnlySpan<byte> line)
    {
        // Plain text must not cost an exception for each line.
        if (line.Trim(" \t\r"u8) is not [(byte)'{', .., (byte)'}'])
        {
            return null;
        }

        try
        {
            _fields.Read(line);
        }
        catch (JsonException)
        {
            return null;
        }

        ReadOnlyMemory<byte> key = _fields.TextOf(_field);
        if (key.IsEmpty || _fields.KindOf(_field) is JsonTokenType.StartObject or JsonTokenType.StartArray)
        {
            return null;
        }

        return key;
    }
}
