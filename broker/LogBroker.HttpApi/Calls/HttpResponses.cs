using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>Writes the JSON responses and the errors of the HTTP API.</summary>
internal static class HttpResponses
{
    public const string Json = "application/json";
    public const string JsonLines = "application/x-ndjson";
    public const string Events = "text/event-stream";

    /// <summary>Aborting a connection discards what is not yet sent, so the last line gets this long.</summary>
    private static readonly TimeSpan LastLineTime = TimeSpan.FromMilliseconds(250);

    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public static async Task WriteAsync(HttpContext context, int status, object body)
    {
        byte[] bytes = [.. JsonSerializer.SerializeToUtf8Bytes(body, Options), (byte)'\n'];
        context.Response.StatusCode = status;
        context.Response.ContentType = Json;
        context.Response.ContentLength = bytes.Length;
        if (status == StatusCodes.Status401Unauthorized)
        {
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"LogBroker\", charset=\"UTF-8\"";
        }

        await context.Response.BodyWriter.WriteAsync(bytes);
    }

    /// <summary>
    /// Reports an error as the response, or as the last event or line. A write throws only before it has sent a record, so nothing was
    /// written. JSON lines are then aborted, so that no client takes them for the whole range.
    /// </summary>
    public static async Task FailAsync(HttpContext context, HttpApiException failure, TimeProvider time)
    {
        bool writes = context.Request.Method == HttpMethods.Post && context.Request.Path.StartsWithSegments("/v1/topics");
        var body = new { Error = failure.Message, failure.Code, Written = writes ? "none" : null };
        bool isFromEventSource = context.Request.Method == HttpMethods.Get && context.Request.Headers.Accept == Events;
        if (!context.Response.HasStarted && isFromEventSource && failure.Status == StatusCodes.Status503ServiceUnavailable)
        {
            // It reconnects only after status 200. This is a comment, because an event without an id may reset its position.
            context.Response.ContentType = Events;
            await context.Response.WriteAsync($": {JsonSerializer.Serialize(body, Options)}\n");
        }
        else if (!context.Response.HasStarted)
        {
            await WriteAsync(context, failure.Status, body);
        }
        else if (context.Response.ContentType == Events)
        {
            await context.Response.WriteAsync($"event: failure\ndata: {JsonSerializer.Serialize(body, Options)}\n\n");
        }
        else
        {
            await context.Response.WriteAsync(JsonSerializer.Serialize(body, Options) + "\n");
            await Task.Delay(LastLineTime, time);
            context.Abort();
        }
    }
}
