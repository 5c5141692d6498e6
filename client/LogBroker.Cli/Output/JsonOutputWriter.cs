using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace LogBroker.Cli;

/// <summary>One indented JSON document; a list is an object with one array, named as in the proto.</summary>
internal sealed class JsonOutputWriter(Stream stdout) : OutputWriter
{
    private static readonly JsonWriterOptions Options =
        new() { Indented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Utf8JsonWriter _json = new(stdout, Options);

    public override void Single(OutputRecord record)
    {
        OutputJson.Write(_json, record);
        End();
    }

    public override void BeginList(string name)
    {
        _json.WriteStartObject();
        _json.WriteStartArray(name);
    }

    public override void Item(OutputRecord record)
    {
        OutputJson.Write(_json, record);
        if (_json.BytesPending > 32 * 1024)
        {
            _json.Flush();
        }
    }

    public override void EndList()
    {
        _json.WriteEndArray();
        _json.WriteEndObject();
        End();
    }

    private void End()
    {
        _json.Flush();
        stdout.WriteByte((byte)'\n');
    }
}

/// <summary>One compact JSON document per line: one line per item of a list, or one line for a single record.</summary>
internal sealed class JsonlOutputWriter(Stream stdout) : OutputWriter
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    // A writer on stdout itself would flush it for every line.
    private readonly ArrayBufferWriter<byte> _line = new();
    private readonly Utf8JsonWriter _json = new(Stream.Null, Options);

    public override void Single(OutputRecord record) => Item(record);

    public override void BeginList(string name)
    {
    }

    public override void Item(OutputRecord record)
    {
        _line.ResetWrittenCount();
        _json.Reset(_line);
        OutputJson.Write(_json, record);
        _json.Flush();
        stdout.Write(_line.WrittenSpan);
        stdout.WriteByte((byte)'\n');
    }

    public override void EndList()
    {
    }
}
