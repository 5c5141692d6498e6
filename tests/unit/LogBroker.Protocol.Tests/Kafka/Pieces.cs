using System.Buffers;

namespace LogBroker.Protocol.Tests;

/// <summary>Bytes in a sequence of many small segments.</summary>
internal sealed class Pieces : ReadOnlySequenceSegment<byte>
{
    private Pieces(ReadOnlyMemory<byte> memory, long at) => (Memory, RunningIndex) = (memory, at);

    public static ReadOnlySequence<byte> Of(byte[] bytes, int size)
    {
        var first = new Pieces(ReadOnlyMemory<byte>.Empty, 0);
        Pieces last = first;
        for (int at = 0; at < bytes.Length; at += size)
        {
            var next = new Pieces(bytes.AsMemory(at, Math.Min(size, bytes.Length - at)), at);
            last.Next = next;
            last = next;
        }

        return new ReadOnlySequence<byte>(first, 0, last, last.Memory.Length);
    }
}
