using System.Buffers;
using System.Text;
using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>The forms in which a <see cref="JobProgram"/> gets a record.</summary>
internal static class JobInput
{
    /// <summary>A variable that is too long would keep the program from starting, for every worker.</summary>
    private const int KeyBytesMax = 8 * 1024;

    public static ShownRecord Of(in Record<byte[]?, byte[]?> record) =>
        new(record.Topic, record.Partition, record.Offset, record.Timestamp.ToUnixTimeMilliseconds())
        {
            Key = record.Key?.AsMemory(),
            Value = record.Value?.AsMemory(),
            Headers = record.Headers,
        };

    public static Dictionary<string, string?> Variables(string queue, in ShownRecord record, int attempt) => new()
    {
        ["LOGBROKER_RECORD_QUEUE"] = queue,
        ["LOGBROKER_RECORD_TOPIC"] = record.Topic,
        ["LOGBROKER_RECORD_PARTITION"] = OutputText.Plain(record.Partition),
        ["LOGBROKER_RECORD_OFFSET"] = OutputText.Plain(record.Offset),
        ["LOGBROKER_RECORD_ATTEMPT"] = OutputText.Plain(attempt),
        ["LOGBROKER_RECORD_KEY"] =
            record.Key is { Length: <= KeyBytesMax } key && OutputText.IsText(key.Span) ? Encoding.UTF8.GetString(key.Span) : null,
    };

    /// <summary>The whole record as a line of <c>consume -o jsonl</c>.</summary>
    public static ReadOnlyMemory<byte> JsonLine(in ShownRecord record)
    {
        var line = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(line, RecordJson.Options))
        {
            RecordJson.Write(json, record);
        }

        line.Write("\n"u8);
        return line.WrittenMemory;
    }
}
