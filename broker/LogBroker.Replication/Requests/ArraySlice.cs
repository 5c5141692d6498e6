using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Bytes for a follower that are in memory: entries that were just appended, or a snapshot. Messages may share it.</summary>
public sealed class ArraySlice(byte[] bytes, Offset baseOffset, Offset nextOffset) : LogSlice
{
    public override int Length => bytes.Length;

    public override Offset BaseOffset => baseOffset;

    public override Offset NextOffset => nextOffset;

    public override void CopyTo(int start, Span<byte> destination) => bytes.AsSpan(start, destination.Length).CopyTo(destination);

    public override void Dispose()
    {
    }
}
