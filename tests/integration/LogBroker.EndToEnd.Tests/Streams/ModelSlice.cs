using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A slice with offsets and a length, but no batches.</summary>
internal sealed class ModelSlice(Offset from, Offset next) : LogSlice
{
    public override int Length => 100;

    public override Offset BaseOffset => from;

    public override Offset NextOffset => next;

    public override void CopyTo(int start, Span<byte> destination) => destination.Clear();

    public override void Dispose()
    {
    }
}
