using System.Buffers;
using System.Net;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using LogBroker.Protocol;

namespace LogBroker.Client.ConfluentSerdes;

/// <summary>Calls Confluent's serializers with the SDK's context, and recognizes a registry that is unavailable.</summary>
internal static class ConfluentCalls
{
    public static async ValueTask<bool> SerializeAsync<T>(
        IAsyncSerializer<T> serializer, T value, IBufferWriter<byte> output, SerializerContext context, CancellationToken cancellation)
    {
        SerializationContext theirs = ContextOf(context.Topic, context.IsKey, context.Headers);
        byte[]? bytes;
        try
        {
            bytes = await serializer.SerializeAsync(value, theirs).WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (IsOutage(e, isReading: false) && !cancellation.IsCancellationRequested)
        {
            throw Unavailable(e);
        }

        context.Headers.Clear();
        for (int i = 0; i < theirs.Headers.Count; i++)
        {
            context.Headers.Add(new RecordHeader(theirs.Headers[i].Key, theirs.Headers[i].GetValueBytes()));
        }

        output.Write(bytes);
        return bytes is not null;
    }

    public static async ValueTask<T> DeserializeAsync<T>(
        IAsyncDeserializer<T> deserializer, ReadOnlyMemory<byte>? bytes, DeserializerContext context, CancellationToken cancellation)
    {
        try
        {
            // A copy, because Confluent's interface lets a deserializer keep the bytes.
            SerializationContext theirs = ContextOf(context.Topic, context.IsKey, context.Headers);
            return await deserializer.DeserializeAsync(bytes?.ToArray(), bytes is null, theirs)
                .WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (IsOutage(e, isReading: true) && !cancellation.IsCancellationRequested)
        {
            throw Unavailable(e);
        }
    }

    public static SerializationContext ContextOf(string topic, bool isKey, IEnumerable<RecordHeader> headers)
    {
        var copies = new Headers();
        foreach (RecordHeader header in headers)
        {
            copies.Add(header.Key, header.Value?.ToArray());
        }

        return new SerializationContext(isKey ? MessageComponentType.Key : MessageComponentType.Value, topic, copies);
    }

    /// <summary>Refused credentials say nothing about a record either, so a reader waits for them. A writer is told at once.</summary>
    private static bool IsOutage(Exception? e, bool isReading) => e switch
    {
        null => false,
        SchemaRegistryException { Status: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden } => isReading,
        SchemaRegistryException refusal =>
            refusal.Status is >= HttpStatusCode.InternalServerError or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests,
        HttpRequestException or TimeoutException or OperationCanceledException => true,
        _ => IsOutage(e.InnerException, isReading),
    };

    private static SerializerUnavailableException Unavailable(Exception cause) =>
        new($"the schema registry is unavailable: {cause.Message}", cause);
}
