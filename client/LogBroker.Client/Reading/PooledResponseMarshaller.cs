using System.Buffers;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The base of codecs for responses that keep the pooled array in which they arrived.</summary>
internal abstract class PooledResponseMarshaller<T> : Marshaller<T>
{
    public override bool TakesBody => true;

    public override int GetSize(T message) => throw new NotSupportedException("a client does not write responses");

    public override void Serialize(T message, IBufferWriter<byte> output) =>
        throw new NotSupportedException("a client does not write responses");

    public override T Deserialize(in ReadOnlySequence<byte> body)
    {
        byte[] copy = ArrayPool<byte>.Shared.Rent((int)body.Length);
        body.CopyTo(copy);
        return DeserializeTaken(copy, 0, (int)body.Length);
    }

    public abstract override T DeserializeTaken(byte[] pooled, int start, int length);
}
