using System.Buffers;
using System.Text.Json;

namespace LogBroker.HttpApi;

/// <summary>
/// Buffers a response that has records. A flush waits for the client, so a slow one holds only this buffer and the reader's prefetch.
/// Nothing is sent before the first flush, so an earlier error still gets its status. Not thread-safe.
/// </summary>
internal sealed class RecordOutput : IDisposable
{
    private const int FlushBytes = 64 * 1024;

    private readonly HttpCall _call;
    private readonly string _contentType;
    private readonly bool _decodes;
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Utf8JsonWriter _json;

    public RecordOutput(HttpCall call, string contentType)
    {
        _call = call;
        _contentType = contentType;
        _decodes = call.Flag("decode") ?? false;
        _json = new Utf8JsonWriter(_buffer, RecordJson.Options);
    }

    public IBufferWriter<byte> Buffer => _buffer;

    public bool IsEmpty => _buffer.WrittenCount == 0;

    public bool IsFull => _buffer.WrittenCount >= FlushBytes;

    /// <summary>Appends a record as JSON on one line, without the line end. It is decoded if the request says so.</summary>
    public async ValueTask AddAsync(ShownRecord record)
    {
        RecordJson.Write(_json, _decodes ? await _call.Api.Decoder.DecodeAsync(_call.Client, record, _call.Cancellation) : record);
        _json.Flush();
        _json.Reset();
    }

    public async ValueTask FlushAsync()
    {
        var response = _call.Context.Response;
        if (!response.HasStarted)
        {
            response.ContentType = _contentType;
            await response.StartAsync(_call.Cancellation);
        }

        await response.BodyWriter.WriteAsync(_buffer.WrittenMemory, _call.Cancellation);
        _buffer.ResetWrittenCount();
    }

    /// <summary>The last flush. If it is also the first, the response gets a length, and needs no further write for its end.</summary>
    public ValueTask EndAsync()
    {
        if (!_call.Context.Response.HasStarted)
        {
            _call.Context.Response.ContentLength = _buffer.WrittenCount;
        }

        return FlushAsync();
    }

    public void Dispose() => _json.Dispose();
}
