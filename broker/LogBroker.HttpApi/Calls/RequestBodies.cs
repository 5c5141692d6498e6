using System.Buffers;
using System.IO.Pipelines;
using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.HttpApi;

/// <summary>
/// Reads bodies into memory, and bounds the bytes of all that are in use. They count as they arrive, so announcing a body reserves
/// nothing. One user gets at most half, because a quota may keep its bodies here for long. An offline partition does that too, so a
/// quarter more is open to the user's topics that hold no more than one body's bytes. Thread-safe.
/// </summary>
internal sealed class RequestBodies(int bytesMax)
{
    private const long BodiesMax = 32;

    private readonly Dictionary<string, long> _bytesByUser = [];
    private readonly Dictionary<string, long> _bytesByTopic = [];
    private long _bytes;

    /// <summary>The limit of the routes whose callers can split a request.</summary>
    public BodyLimit Limit { get; } = new(bytesMax, "the limit of Limits:MaxHttpBodyBytes");

    /// <summary>Collectors drop a body that is too large, and Vector's batches have 10 MB by default.</summary>
    public BodyLimit LinesLimit { get; } = new(4 * bytesMax, "four times Limits:MaxHttpBodyBytes");

    /// <summary>Reads and decompresses the whole body of a request to a topic, and passes it to a function.</summary>
    public async Task UseAsync(HttpCall call, BodyLimit limit, Func<ReadOnlyMemory<byte>, Task> use)
    {
        bool isGzip = IsGzip(call.Context);
        CheckSize(call.Context, limit, call.Context.Request.ContentLength ?? 0);

        // Kestrel's own limit counts the framing of chunks too.
        call.Context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = 8L * limit.Bytes;
        using var received = new Body(this, call, limit);
        await ReceiveAsync(call.Context, received);
        if (!isGzip)
        {
            await use(received.Bytes);
            return;
        }

        using var decompressed = new Body(this, call, limit);
        Decompress(call.Context, received, decompressed);
        received.Dispose();
        await use(decompressed.Bytes);
    }

    private static bool IsGzip(HttpContext context)
    {
        string encoding = context.Request.Headers.ContentEncoding.ToString();
        switch (encoding.ToUpperInvariant())
        {
            case "" or "IDENTITY":
                return false;
            case "GZIP" or "X-GZIP":
                return true;
            default:
                context.Response.Headers.AcceptEncoding = "gzip";
                throw Refusal(
                    context,
                    StatusCodes.Status415UnsupportedMediaType,
                    $"the body has the Content-Encoding {ShownValue.Of(encoding)}; send it with gzip, or uncompressed");
        }
    }

    private static async Task ReceiveAsync(HttpContext context, Body body)
    {
        PipeReader input = context.Request.BodyReader;
        ReadResult read;
        do
        {
            read = await input.ReadAsync(context.RequestAborted);
            try
            {
                foreach (ReadOnlyMemory<byte> part in read.Buffer)
                {
                    body.Append(part.Span);
                }
            }
            finally
            {
                input.AdvanceTo(read.Buffer.End);
            }
        }
        while (!read.IsCompleted);
    }

    private static void Decompress(HttpContext context, Body received, Body decompressed)
    {
        if (!received.Bytes.Span.StartsWith(Gzip.Magic))
        {
            throw Refusal(
                context,
                StatusCodes.Status415UnsupportedMediaType,
                "the body is not gzip, although its Content-Encoding says so; leave that header out of an uncompressed request");
        }

        try
        {
            Gzip.Decompress(received.Bytes.Span, decompressed.Append);
        }
        catch (InvalidDataException)
        {
            throw new ArgumentException("the gzip data of the body is cut off, damaged, or followed by other data; check it with gzip -t");
        }
    }

    private static HttpApiException Refusal(HttpContext context, int status, string message)
    {
        context.Response.Headers.Connection = "close";
        ErrorCode code = status == StatusCodes.Status413PayloadTooLarge ? ErrorCode.LimitExceeded : ErrorCode.InvalidArgument;
        return new HttpApiException(status, ErrorCatalogue.Get(code).Reason, message);
    }

    private static void Subtract(Dictionary<string, long> sums, string key, int bytes)
    {
        if (sums.Remove(key, out long held) && held > bytes)
        {
            sums[key] = held - bytes;
        }
    }

    private static void CheckSize(HttpContext context, BodyLimit limit, long bytes)
    {
        if (bytes > limit.Bytes)
        {
            throw Refusal(
                context,
                StatusCodes.Status413PayloadTooLarge,
                $"the body has more than {limit.Bytes} bytes, {limit.Source}; send fewer records in one request");
        }
    }

    private void Reserve(string user, string topic, int bytes)
    {
        lock (_bytesByUser)
        {
            long ofUser = _bytesByUser.GetValueOrDefault(user) + bytes;
            long ofTopic = _bytesByTopic.GetValueOrDefault(topic) + bytes;
            long bodiesOfUserMax = ofTopic <= bytesMax ? BodiesMax * 3 / 4 : BodiesMax / 2;
            if (_bytes + bytes > BodiesMax * bytesMax || ofUser > bodiesOfUserMax * bytesMax)
            {
                throw new LogBrokerException(ErrorCode.Busy, $"this node holds {_bytes} bytes of unfinished writes over HTTP; try again");
            }

            _bytes += bytes;
            _bytesByUser[user] = ofUser;
            _bytesByTopic[topic] = ofTopic;
        }
    }

    private void Release(string user, string topic, int bytes)
    {
        lock (_bytesByUser)
        {
            _bytes -= bytes;
            Subtract(_bytesByUser, user, bytes);
            Subtract(_bytesByTopic, topic, bytes);
        }
    }

    /// <summary>Bytes that count against the limits until they are disposed of.</summary>
    private sealed class Body(RequestBodies bodies, HttpCall call, BodyLimit limit) : IDisposable
    {
        private readonly string _user = call.Api.Session.User.Name;
        private readonly string _topic = call.Names[0];
        private ArrayBufferWriter<byte> _bytes = new();

        public ReadOnlyMemory<byte> Bytes => _bytes.WrittenMemory;

        public void Append(ReadOnlySpan<byte> bytes)
        {
            CheckSize(call.Context, limit, (long)_bytes.WrittenCount + bytes.Length);
            bodies.Reserve(_user, _topic, bytes.Length);
            _bytes.Write(bytes);
        }

        public void Dispose()
        {
            bodies.Release(_user, _topic, _bytes.WrittenCount);
            _bytes = new();
        }
    }
}
