using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Records as a file of JSON lines, which <c>logbroker produce</c> reads back. Streamed at the browser's pace.</summary>
internal static class RecordExport
{
    private const int FlushBytes = 64 * 1024;

    public static async Task WriteAsync(ApiCall call)
    {
        var response = call.Exchange.Context.Response;
        response.ContentType = "application/jsonl";
        response.Headers.ContentDisposition = $"attachment; filename=\"{Uri.EscapeDataString(call.Topic)}.jsonl\"";
        PipeWriter output = response.BodyWriter;
        var lines = new ArrayBufferWriter<byte>(2 * FlushBytes);
        await using var json = new Utf8JsonWriter(lines, RecordJson.Options);
        await foreach (ConsumedRecord record in call.Client.SearchAsync(call.Topic, RecordSearch.QueryOf(call), call.Cancellation))
        {
            RecordJson.Write(json, ShownRecord.Of(record));
            json.Flush();
            json.Reset();
            lines.Write("\n"u8);
            if (lines.WrittenCount >= FlushBytes)
            {
                await output.WriteAsync(lines.WrittenMemory, call.Cancellation);
                lines.ResetWrittenCount();
            }
        }

        await output.WriteAsync(lines.WrittenMemory, call.Cancellation);
    }
}
