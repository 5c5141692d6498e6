using System.Buffers.Binary;
using System.Collections;
using System.Numerics;

namespace LogBroker.Views;

/// <summary>Encodes the sorted entries of an index file into pages of bits, as docs/internals/search.md describes. Pure.</summary>
/// <param name="HashBits">The high bits of a word's hash that the file keeps.</param>
/// <param name="RiceBits">The low bits of the difference between two hashes that are written in binary; the rest is unary.</param>
/// <param name="BlockBits">The bits of a block's number.</param>
internal readonly record struct PageCoding(int HashBits, int RiceBits, int BlockBits)
{
    public const int PageBytes = 4096;

    /// <summary>With this many bits beyond those that number the entries, one file in 64 or fewer has a false hit for a word.</summary>
    private const int SpareHashBits = 6;
    private const int CountBits = 16;

    /// <summary>Chooses the coding for these entries, shortens their hashes, and sorts them.</summary>
    public static PageCoding Prepare(Span<ulong> entries, int blocks)
    {
        int hashBits = BitsFor(entries.Length) + SpareHashBits;
        foreach (ref ulong entry in entries)
        {
            entry = (entry >> (64 - hashBits) << 32) | (uint)entry;
        }

        entries.Sort();
        int hashes = 1;
        for (int i = 1; i < entries.Length; i++)
        {
            if (entries[i] >> 32 != entries[i - 1] >> 32)
            {
                hashes++;
            }
        }

        return new PageCoding(hashBits, Math.Max(0, hashBits - BitsFor(hashes)), BitsFor(blocks));
    }

    public uint Shorten(uint hash) => hash >> (32 - HashBits);

    /// <summary>Fills a zeroed page with as many prepared entries as fit, and removes them. Returns the bytes used.</summary>
    public int Write(ref ReadOnlySpan<ulong> entries, scoped Span<byte> page)
    {
        int at = CountBits;
        Put(page, ref at, (uint)entries[0], BlockBits);
        int count = 1;
        int taken = 1;
        for (; taken < entries.Length; taken++)
        {
            uint hashStep = (uint)(entries[taken] >> 32) - (uint)(entries[taken - 1] >> 32);
            uint blockStep = (uint)entries[taken] - (uint)entries[taken - 1];
            if (hashStep == 0 && blockStep == 0)
            {
                continue;
            }

            bool isNew = hashStep > 0;
            uint number = isNew ? hashStep - 1 : blockStep;
            int unary = isNew ? (int)(number >> RiceBits) : BitOperations.Log2(number);
            int binary = isNew ? RiceBits : unary;
            if (at + 2L + unary + binary + (isNew ? BlockBits : 0) > PageBytes * 8)
            {
                break;
            }

            Put(page, ref at, isNew ? 1u : 0, 1);
            at += unary;
            Put(page, ref at, 1, 1);
            Put(page, ref at, number, binary);
            Put(page, ref at, (uint)entries[taken], isNew ? BlockBits : 0);
            count++;
        }

        BinaryPrimitives.WriteUInt16LittleEndian(page, (ushort)count);
        entries = entries[taken..];
        return (at + 7) / 8;
    }

    /// <summary>Sets the blocks that a page, whose checksum was verified, lists for a shortened hash.</summary>
    public void Read(ReadOnlySpan<byte> page, uint firstHash, uint wanted, BitArray blocks)
    {
        int at = CountBits;
        uint hash = firstHash;
        uint block = Take(page, ref at, BlockBits);
        for (int left = BinaryPrimitives.ReadUInt16LittleEndian(page); hash <= wanted;)
        {
            if (hash == wanted)
            {
                blocks[(int)block] = true;
            }

            if (--left == 0)
            {
                return;
            }

            bool isNew = Take(page, ref at, 1) == 1;
            int unary = 0;
            while (Take(page, ref at, 1) == 0)
            {
                unary++;
            }

            if (isNew)
            {
                hash += (((uint)unary << RiceBits) | Take(page, ref at, RiceBits)) + 1;
            }

            block = isNew ? Take(page, ref at, BlockBits) : block + ((1u << unary) | Take(page, ref at, unary));
        }
    }

    private static int BitsFor(int values) => values <= 1 ? 0 : BitOperations.Log2((uint)values - 1) + 1;

    private static void Put(Span<byte> page, ref int at, uint value, int bits)
    {
        ulong shifted = (value & ((1ul << bits) - 1)) << (at & 7);
        for (int i = at >> 3; shifted != 0; i++, shifted >>= 8)
        {
            page[i] |= (byte)shifted;
        }

        at += bits;
    }

    private static uint Take(ReadOnlySpan<byte> page, ref int at, int bits)
    {
        ulong value = 0;
        for (int i = (at + bits - 1) >> 3; i >= at >> 3; i--)
        {
            value = (value << 8) | page[i];
        }

        value = (value >> (at & 7)) & ((1ul << bits) - 1);
        at += bits;
        return (uint)value;
    }
}
