using System.Text.Json;
using System.Text.Json.Serialization;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.HttpApi;

/// <summary>One request and its JSON response: one object, or a stream with one object per line.</summary>
internal sealed class Exchange(HttpContext context)
{
    private const string NdJson = "application/x-ndjson";
    private const int BodyBytesDefault = 64 * 1024;

    private static readonly JsonSerializerOptions ReadOptions = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase, allowIntegerValues: false) },
    };

    private static readonly JsonSerializerOptions WriteOptions = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase), new Seconds() },
    };

    private static readonly byte[] EmptyLine = [(byte)'\n'];

    /// <summary>A stream's handler and its heartbeat write at the same time.</summary>
    private readonly SemaphoreSlim _writing = new(1);

    public HttpContext Context => context;

    /// <summary>Reads the body. Requires the JSON content type, which a cross-site form cannot send.</summary>
    public async Task<T> ReadAsync<T>(int bytesMax = BodyBytesDefault)
    {
        if (!context.Request.HasJsonContentType())
        {
            throw new ArgumentException("the Content-Type of the request must be application/json");
        }

        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = bytesMax;
        return await JsonSerializer.DeserializeAsync<T>(context.Request.Body, ReadOptions, context.RequestAborted)
            ?? throw new ArgumentException("the body of the request is null; it must be an object");
    }

    public Task RespondAsync(object response) => WriteAsync("application/json", response, context.RequestAborted);

    /// <summary>Sends one line of a stream immediately.</summary>
    public Task SendAsync(object line, CancellationToken cancellation) => WriteAsync(NdJson, line, cancellation);

    /// <summary>Sends an empty line, by which the reader tells a quiet stream from a frozen node.</summary>
    public Task SendHeartbeatAsync(CancellationToken cancellation) => WriteBytesAsync(NdJson, EmptyLine, cancellation);

    /// <summary>Reports an error, as the response or as the last line of a stream. A download is aborted instead.</summary>
    public Task FailAsync(BrokerError error)
    {
        var body = new { Error = error.Message, Code = ErrorCatalogue.Get(error.Code).Reason };
        if (!context.Response.HasStarted)
        {
            context.Response.Headers.ContentDisposition = default;
            context.Response.StatusCode = ApiErrors.StatusOf(error.Code);
            return RespondAsync(body);
        }

        if (context.Response.ContentType == NdJson)
        {
            return SendAsync(body, context.RequestAborted);
        }

        context.Abort();
        return Task.CompletedTask;
    }

    private Task WriteAsync(string contentType, object value, CancellationToken cancellation) =>
        WriteBytesAsync(contentType, [.. JsonSerializer.SerializeToUtf8Bytes(value, WriteOptions), (byte)'\n'], cancellation);

    private async Task WriteBytesAsync(string contentType, byte[] bytes, CancellationToken cancellation)
    {
        await _writing.WaitAsync(cancellation);
        try
        {
            if (!context.Response.HasStarted)
            {
                context.Response.ContentType = contentType;
            }

            await context.Response.BodyWriter.WriteAsync(bytes, cancellation);
        }
        finally
        {
            _writing.Release();
        }
    }

    private sealed class Seconds : JsonConverter<TimeSpan>
    {
        public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            TimeSpan.FromSeconds(reader.GetDouble());

        public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.TotalSeconds);
    }
}
