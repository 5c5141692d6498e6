using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace LogBroker.Protocol;

/// <summary>
/// CRC-32C (Castagnoli polynomial, reflected, initial value and final xor all ones): the checksum of record batches.
/// Uses the CRC instructions of x64 and ARM64 where there are any, else a table. Pure and thread-safe.
/// </summary>
/// <remarks>
/// One CRC instruction has a latency of three cycles and a throughput of one per cycle, so a single chain of them leaves two
/// thirds of the unit idle. Large inputs are therefore split into three lanes that run interleaved; CRCs are linear, so a lane's
/// state is moved past the bytes of the next lane by one table look-up per byte of the state.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Crc32C
{
    private const int LongLaneBytes = 4096;
    private const int ShortLaneBytes = 256;
    private const int CacheLineBytes = 64;

    private static readonly uint[] LongShift = BuildShift(LongLaneBytes);
    private static readonly uint[] ShortShift = BuildShift(ShortLaneBytes);

    /// <summary>The checksum of all of <paramref name="bytes"/>.</summary>
    public static uint Compute(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>The checksum of all of <paramref name="bytes"/>, segment by segment, without copying.</summary>
    public static uint Compute(in ReadOnlySequence<byte> bytes)
    {
        if (bytes.IsSingleSegment)
        {
            return Append(0, bytes.FirstSpan);
        }

        uint crc = 0;
        foreach (ReadOnlyMemory<byte> segment in bytes)
        {
            crc = Append(crc, segment.Span);
        }

        return crc;
    }

    /// <summary>Continues a checksum: <c>Append(Compute(a), b)</c> is the checksum of a followed by b. Start with 0.</summary>
    public static uint Append(uint crc, ReadOnlySpan<byte> bytes)
    {
        ref byte at = ref MemoryMarshal.GetReference(bytes);
        int left = bytes.Length;
        uint state = ~crc;
        while (left >= 3 * LongLaneBytes)
        {
            state = Stripe(state, ref at, LongLaneBytes, LongShift);
            at = ref Unsafe.Add(ref at, 3 * LongLaneBytes);
            left -= 3 * LongLaneBytes;
        }

        while (left >= 3 * ShortLaneBytes)
        {
            state = Stripe(state, ref at, ShortLaneBytes, ShortShift);
            at = ref Unsafe.Add(ref at, 3 * ShortLaneBytes);
            left -= 3 * ShortLaneBytes;
        }

        return ~Chain(state, ref at, left);
    }

    // Skips tiered compilation: a short-lived client spent a sixth of its time in the unoptimized code of Chain and Stripe.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint Chain(uint state, ref byte at, int left)
    {
        while (left >= sizeof(ulong))
        {
            state = BitOperations.Crc32C(state, LoadUInt64(ref at, 0));
            at = ref Unsafe.Add(ref at, sizeof(ulong));
            left -= sizeof(ulong);
        }

        for (int i = 0; i < left; i++)
        {
            state = BitOperations.Crc32C(state, Unsafe.Add(ref at, i));
        }

        return state;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint Stripe(uint state, ref byte at, int laneBytes, uint[] shift)
    {
        uint first = state;
        uint second = 0;
        uint third = 0;
        for (int line = 0; line < laneBytes; line += CacheLineBytes)
        {
            ref byte inFirst = ref Unsafe.Add(ref at, line);
            ref byte inSecond = ref Unsafe.Add(ref inFirst, laneBytes);
            ref byte inThird = ref Unsafe.Add(ref inSecond, laneBytes);
            Prefetch(ref inFirst, 3 * laneBytes);
            Prefetch(ref inSecond, 3 * laneBytes);
            Prefetch(ref inThird, 3 * laneBytes);
            for (int i = 0; i < CacheLineBytes; i += 2 * sizeof(ulong))
            {
                first = AppendTwoWords(first, ref inFirst, i);
                second = AppendTwoWords(second, ref inSecond, i);
                third = AppendTwoWords(third, ref inThird, i);
            }
        }

        return Shift(shift, Shift(shift, first) ^ second) ^ third;
    }

    /// <summary>
    /// Starts to load the next stripe, because the processor's own prefetcher stops at each page. The address may lie beyond the input: a
    /// prefetch never faults.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static unsafe void Prefetch(ref byte at, int offset)
    {
        if (Sse.IsSupported)
        {
            Sse.Prefetch0((byte*)Unsafe.AsPointer(ref at) + offset);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint AppendTwoWords(uint state, ref byte at, int offset) =>
        BitOperations.Crc32C(BitOperations.Crc32C(state, LoadUInt64(ref at, offset)), LoadUInt64(ref at, offset + sizeof(ulong)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong LoadUInt64(ref byte at, int offset)
    {
        ulong value = Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref at, offset));
        return BitConverter.IsLittleEndian ? value : System.Buffers.Binary.BinaryPrimitives.ReverseEndianness(value);
    }

    /// <summary>The state after as many zero bytes as the table was built for.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Shift(uint[] table, uint state) =>
        table[state & 0xFF]
        ^ table[256 + ((state >> 8) & 0xFF)]
        ^ table[512 + ((state >> 16) & 0xFF)]
        ^ table[768 + (state >> 24)];

    private static uint[] BuildShift(int zeroBytes)
    {
        var byBit = new uint[32];
        for (int bit = 0; bit < byBit.Length; bit++)
        {
            uint state = 1u << bit;
            for (int i = 0; i < zeroBytes; i += sizeof(ulong))
            {
                state = BitOperations.Crc32C(state, 0ul);
            }

            byBit[bit] = state;
        }

        var table = new uint[4 * 256];
        for (int i = 0; i < table.Length; i++)
        {
            for (int bit = 0; bit < 8; bit++)
            {
                if ((i & (1 << bit)) != 0)
                {
                    table[i] ^= byBit[((i >> 8) * 8) + bit];
                }
            }
        }

        return table;
    }
}
