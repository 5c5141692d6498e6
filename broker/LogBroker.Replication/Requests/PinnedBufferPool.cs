using System.Buffers;
using System.Numerics;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Pool of pinned-heap buffers for batches in flight to the log, so gather writes need no pinning. Sizes are powers of two. Idle bytes are
/// bounded; the excess is garbage collected. Thread-safe. A returned buffer is reused immediately and must not be touched.
/// </summary>
public sealed class PinnedBufferPool(long idleBytesMax) : ArrayPool<byte>
{
    private const int SizeLog2Min = 12;
    private const int SizeLog2Max = 27;

    private const long SharedIdleBytesMax = 64 * 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly Stack<byte[]>[] _idle =
        [.. Enumerable.Range(SizeLog2Min, SizeLog2Max - SizeLog2Min + 1).Select(_ => new Stack<byte[]>())];

    private long _idleBytes;

    /// <summary>The pool of the process; keeps at most 64 MiB idle.</summary>
    public static new PinnedBufferPool Shared { get; } = new(MemoryBudget.Scale(SharedIdleBytesMax));

    /// <summary>Total size of the idle buffers.</summary>
    public long IdleBytes => Interlocked.Read(ref _idleBytes);

    /// <summary>Rents an uninitialized buffer of at least <paramref name="bytes"/> bytes; at most 128 MiB.</summary>
    public override byte[] Rent(int bytes)
    {
        int log2 = Math.Max(SizeLog2Min, BitOperations.Log2((uint)Math.Max(bytes, 1) - 1) + 1);
        Invariant.RequireAtMost(log2, SizeLog2Max);
        lock (_lock)
        {
            if (_idle[log2 - SizeLog2Min].TryPop(out byte[]? idle))
            {
                _idleBytes -= idle.Length;
                return idle;
            }
        }

        return GC.AllocateUninitializedArray<byte>(1 << log2, pinned: true);
    }

    /// <summary>Returns a buffer to the pool.</summary>
    public override void Return(byte[] buffer, bool clearArray = false)
    {
        Invariant.Require(BitOperations.IsPow2(buffer.Length) && !clearArray);
        lock (_lock)
        {
            if (_idleBytes + buffer.Length <= idleBytesMax)
            {
                _idleBytes += buffer.Length;
                _idle[BitOperations.Log2((uint)buffer.Length) - SizeLog2Min].Push(buffer);
            }
        }
    }
}
