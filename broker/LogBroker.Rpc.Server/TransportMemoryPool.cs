using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace LogBroker.Rpc.Server;

/// <summary>
/// The memory of Kestrel's pipes: pinned blocks of 64 KiB instead of Kestrel's 4 KiB. One receive then brings up to four HTTP/2 frames,
/// whereas with small blocks one frame takes four receives, each with a thread hop. An idle connection holds no block: Kestrel waits for
/// data before it requests memory. Thread-safe.
/// </summary>
internal sealed class TransportMemoryPool : MemoryPool<byte>
{
    private const int BlockBytes = 64 * 1024;

    /// <summary>Idle blocks beyond this number are left to the garbage collector.</summary>
    private const int IdleBlocksMax = 512;

    private readonly Lock _lock = new();
    private readonly Stack<Block> _idle = new();

    public override int MaxBufferSize => BlockBytes;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockBytes);
        Block? block;
        lock (_lock)
        {
            if (!_idle.TryPop(out block))
            {
                block = new Block(this);
            }
        }
        block.MarkRented();
        return block;
    }

    protected override void Dispose(bool disposing)
    {
        // The blocks are managed memory, so there is nothing to free.
    }

    private void Return(Block block)
    {
        lock (_lock)
        {
            if (_idle.Count < IdleBlocksMax)
            {
                _idle.Push(block);
            }
        }
    }

    /// <summary>Hands the same pool to all of a server's transports.</summary>
    public sealed class Factory : IMemoryPoolFactory<byte>
    {
        private readonly TransportMemoryPool _blocks = new();

        public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => _blocks;
    }

    private sealed class Block(TransportMemoryPool pool) : IMemoryOwner<byte>
    {
        private int _isRented;

        public Memory<byte> Memory { get; } =
            System.Runtime.InteropServices.MemoryMarshal.CreateFromPinnedArray(
                GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true), 0, BlockBytes);

        public void MarkRented() => Volatile.Write(ref _isRented, 1);

        /// <summary>Returns the block. A second call does nothing, unless the block has been rented again.</summary>
        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isRented, 0) == 1)
            {
                pool.Return(this);
            }
        }
    }
}
