using System.Buffers;
using Google.Protobuf;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>A response of a work stream. Its batches stay in the pooled array in which they arrived, which the reader returns.</summary>
internal sealed record WorkMessage(WorkResponse Response, ReadOnlyMemory<byte> Batches, byte[] Pooled)
{
    public static readonly Method<WorkRequest, WorkMessage> Work = QueueMethods.Work.WithResponses(new Reader());

    private sealed class Reader : PooledResponseMarshaller<WorkMessage>
    {
        private static readonly uint BatchesTag = WireFormat.MakeTag(WorkResponse.BatchesFieldNumber, WireFormat.WireType.LengthDelimited);

        public override WorkMessage DeserializeTaken(byte[] pooled, int start, int length)
        {
            var response = new WorkResponse();
            ReadOnlyMemory<byte> batches = default;
            using var input = new CodedInputStream(pooled, start, length);
            while (!input.IsAtEnd)
            {
                int at = (int)input.Position;
                bool isBatches = input.ReadTag() == BatchesTag;
                int valueAt = (int)input.Position;
                input.SkipLastField();
                if (isBatches)
                {
                    // The length comes first, and its last byte is the first without the high bit.
                    Memory<byte> value = pooled.AsMemory(valueAt..(int)input.Position);
                    batches = value[(value.Span.IndexOfAnyInRange((byte)0, (byte)0x7f) + 1)..];
                }
                else
                {
                    response.MergeFrom(pooled.AsSpan(at..(int)input.Position));
                }
            }

            return new WorkMessage(response, batches, pooled);
        }
    }

    public void ReturnBuffer() => ArrayPool<byte>.Shared.Return(Pooled);
}
