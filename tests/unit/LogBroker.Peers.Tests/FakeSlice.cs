using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Peers.Tests;

/// <summary>A fake log slice. It counts how often it is released, and can fail at a given position.</summary>
internal sealed class FakeSlice(byte[] bytes, int failsAt = int.MaxValue) : LogSlice
{
    private readonly TaskCompletionSource _reading = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _disposed;

    /// <summary>Completes when the first read begins.</summary>
    public Task Reading => _reading.Task;

    public int Disposed => Volatile.Read(ref _disposed);

    public override int Length => bytes.Length;

    public override Offset BaseOffset => Offset.Zero;

    public override Offset NextOffset => new(1);

    public static FakeSlice Random(int length, int failsAt = int.MaxValue)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return new FakeSlice(bytes, failsAt);
    }

    public byte[] ToArray() => bytes;

    public override void CopyTo(int start, Span<byte> destination)
    {
        _reading.TrySetResult();
        Assert.Equal(0, Disposed);
        if (start + destination.Length > failsAt)
        {
            throw new DiskReadException("read", "fake", 5, "Input/output error");
        }

        bytes.AsSpan(start, destination.Length).CopyTo(destination);
    }

    public override void Dispose() => Interlocked.Increment(ref _disposed);
}
