using System.Buffers;

namespace LogBroker.Mirror.Source.Client;

/// <summary>The pooled bytes of one response.</summary>
internal sealed class ResponseBuffer(int length) : IDisposable
{
    // The shared pool would keep a buffer of each size for every thread.
    private static readonly ArrayPool<byte> Pool = ArrayPool<byte>.Create(maxArrayLength: 32 * 1024 * 1024, maxArraysPerBucket: 16);

    private byte[]? _array = Pool.Rent(length);

    public Memory<byte> Bytes => _array.AsMemory(0, length);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _array, null) is { } array)
        {
            Pool.Return(array);
        }
    }
}
