using System.Buffers;

namespace LogBroker.Server.Search;

/// <summary>A buffer that grows in memory of the shared pool. Not thread-safe.</summary>
internal sealed class PooledWriter : IBufferWriter<byte>, IDisposable
{
    private const int BytesMin = 4096;

    private byte[] _array = [];
    private int _length;

    /// <summary>Valid until the next write.</summary>
    public ReadOnlySpan<byte> Written => _array.AsSpan(0, _length);

    public void Clear() => _length = 0;

    public void Advance(int count) => _length += count;

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (Math.Max(sizeHint, 1) > _array.Length - _length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(_length + sizeHint, Math.Max(2 * _length, BytesMin)));
            Written.CopyTo(larger);
            Dispose();
            _array = larger;
        }

        return _array.AsMemory(_length);
    }

    public void Dispose()
    {
        if (_array.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_array);
            _array = [];
        }
    }
}
