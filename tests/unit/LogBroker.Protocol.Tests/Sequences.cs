using System.Buffers;

namespace LogBroker.Protocol.Tests;

/// <summary>Makes sequences of several segments, as a socket delivers them.</summary>
internal static class Sequences
{
    /// <summary>Splits the bytes at these ascending positions. A repeated position gives an empty segment.</summary>
    public static ReadOnlySequence<byte> Split(ReadOnlyMemory<byte> bytes, params ReadOnlySpan<int> boundaries)
    {
        int start = 0;
        Segment? first = null;
        Segment? last = null;
        foreach (int boundary in (ReadOnlySpan<int>)[.. boundaries, bytes.Length])
        {
            var next = new Segment(bytes[start..boundary], last);
            first ??= next;
            last = next;
            start = boundary;
        }

        return new ReadOnlySequence<byte>(first!, 0, last!, last!.Memory.Length);
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> memory, Segment? previous)
        {
            Memory = memory;
            if (previous is not null)
            {
                RunningIndex = previous.RunningIndex + previous.Memory.Length;
                previous.Next = this;
            }
        }
    }
}
