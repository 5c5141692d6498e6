using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;

namespace LogBroker.Rpc;

/// <summary>
/// Turns messages into bytes and back. Implementations are shared by all calls of a method and must be thread-safe;
/// one message is handled by one thread at a time.
/// </summary>
/// <typeparam name="T">The message.</typeparam>
public abstract class Marshaller<T>
{
    /// <summary>The exact size that <see cref="Serialize"/> will write; called first, because the size precedes the message.</summary>
    public abstract int GetSize(T message);

    /// <summary>Writes exactly <see cref="GetSize"/> bytes, straight into the transport's buffer.</summary>
    public abstract void Serialize(T message, IBufferWriter<byte> output);

    /// <summary>
    /// Client only: the last bytes of a message, if they are in memory that stays unchanged until the write completes. A stream sends large
    /// tails from there; <see cref="Serialize"/> writes the preceding bytes, and <see cref="GetSize"/> counts both. Default: none.
    /// </summary>
    public virtual ReadOnlyMemory<byte> TailOf(T message) => default;

    /// <summary>
    /// Reads one message in place: <paramref name="body"/> is the transport's own buffer and is valid only during this
    /// call, so what is kept must be copied. Bad bytes are refused by throwing
    /// <see cref="InvalidProtocolBufferException"/> (ends the call with INVALID_ARGUMENT on the server and INTERNAL on the
    /// client) or <see cref="RpcException"/>.
    /// </summary>
    public abstract T Deserialize(in ReadOnlySequence<byte> body);

    /// <summary>Client only: true when responses are read by <see cref="DeserializeTaken"/>.</summary>
    public virtual bool TakesBody => false;

    /// <summary>Client only: a shorter response is read in place, whatever <see cref="TakesBody"/> says. Default: 0.</summary>
    public virtual int TakenBytesMin => 0;

    /// <summary>Client only: the pool of the arrays that responses are read into. Default: the shared one.</summary>
    public virtual ArrayPool<byte> ResponseBuffers => ArrayPool<byte>.Shared;

    /// <summary>
    /// Client only: like <see cref="Deserialize"/>, for a message that keeps referencing the array in which it arrived. This call owns the
    /// pooled array and must return it exactly once, even when it throws.
    /// </summary>
    public virtual T DeserializeTaken(byte[] pooled, int start, int length)
    {
        try
        {
            return Deserialize(new ReadOnlySequence<byte>(pooled, start, length));
        }
        finally
        {
            ResponseBuffers.Return(pooled);
        }
    }

    /// <summary>
    /// Server only: the asynchronous form of <see cref="Serialize"/>, for large messages that should go out piece by piece
    /// (write some, await <see cref="PipeWriter.FlushAsync"/>, repeat), so that little is buffered. Written bytes cannot be taken back:
    /// failing midway ends the call. The default calls <see cref="Serialize"/>.
    /// </summary>
    public virtual ValueTask SerializeAsync(T message, PipeWriter output, CancellationToken cancellationToken)
    {
        Serialize(message, output);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Client only: called exactly once for each message that was handed to a stream writer or to a call as its request, after its
    /// bytes were copied, or as soon as it is clear that they never will be. For messages that own pooled memory. Default: no-op.
    /// </summary>
    public virtual void Release(T message)
    {
    }
}

/// <summary>Makes marshallers. Thread-safe: no state.</summary>
public static class Marshaller
{
    /// <summary>The codec that Google.Protobuf generated for a message.</summary>
    public static Marshaller<T> Protobuf<T>(MessageParser<T> parser)
        where T : IMessage<T> => new ProtobufMarshaller<T>(parser);

    private sealed class ProtobufMarshaller<T>(MessageParser<T> parser) : Marshaller<T>
        where T : IMessage<T>
    {
        public override int GetSize(T message) => message.CalculateSize();

        public override void Serialize(T message, IBufferWriter<byte> output) => message.WriteTo(output);

        public override T Deserialize(in ReadOnlySequence<byte> body) => parser.ParseFrom(body);
    }
}
