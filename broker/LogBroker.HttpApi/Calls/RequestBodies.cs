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

    /// <summary>Reads the whole body, and passes it to a function.</summary>
    public async Task UseAsync(HttpContext context, string user, string topic, Func<ReadOnlyMemory<byte>, Task> use)
    {
        if (context.Request.Headers.ContentEncoding.ToString() is not ("" or "identity"))
        {
            throw Refusal(context, StatusCodes.Status415UnsupportedMediaType, "the body has a Content-Encoding; send it uncompressed");
        }

        CheckSize(context, context.Request.ContentLength ?? 0);

        // Kestrel's own limit counts the framing of chunks too.
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = 8L * bytesMax;
        var body = new ArrayBufferWriter<byte>();
        PipeReader input = context.Request.BodyReader;
        try
        {
            ReadResult read;
            do
            {
                read = await input.ReadAsync(context.RequestAborted);
                try
                {
                    int length = (int)read.Buffer.Length;
                    CheckSize(context, (long)body.WrittenCount + length);
                    Reserve(user, topic, length);
                    read.Buffer.CopyTo(body.GetSpan(length));
                    body.Advance(length);
                }
                finally
                {
                    input.AdvanceTo(read.Buffer.End);
                }
            }
            while (!read.IsCompleted);

            await use(body.WrittenMemory);
        }
        finally
        {
            Release(user, topic, body.WrittenCount);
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

    private void CheckSize(HttpContext context, long bytes)
    {
        if (bytes > bytesMax)
        {
            throw Refusal(
                context,
                StatusCodes.Status413PayloadTooLarge,
                $"the body has more than {bytesMax} bytes, the limit of Limits:MaxHttpBodyBytes; send fewer records in one request");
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
}
