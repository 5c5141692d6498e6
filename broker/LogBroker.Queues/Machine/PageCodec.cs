using Google.Protobuf;

namespace LogBroker.Queues;

/// <summary>
/// Encodes a page as runs of consecutive entries in the same state. Numbers are little-endian; a varint has 7 bits to a byte.
/// <code>
///   run:   u8 first slot | u8 entries - 1 | u8 state, flags | varint failures | u64 holder, if held | entries
///   entry: zigzag varint due time, relative to the one before in the page, if scheduled or backing off | u64 key hash, if keyed
///          | zigzag varint expiry time, relative to the one before in the page, if expiring
///   flags: 0x10 suspect, 0x20 keyed, 0x40 expiring
/// </code>
/// An entry that is blocked by its key is stored as ready, because loading works out the order again.
/// </summary>
internal static class PageCodec
{
    /// <summary>An expiry time may add 7 bytes to this.</summary>
    public const int EntryBytesMax = 24;

    private const int StateMask = 0x0F;
    private const int SuspectBit = 0x10;
    private const int KeyedBit = 0x20;
    private const int ExpiringBit = 0x40;

    [ThreadStatic]
    private static BinaryWriter? _output;

    public static ByteString Write(EntryPage page, long baseOffset, RecordLocks locks, Dictionary<long, long> expiries)
    {
        BinaryWriter output = _output ??= new BinaryWriter(new MemoryStream());
        var bytes = (MemoryStream)output.BaseStream;
        bytes.SetLength(0);
        (int Flags, short Failures, Holder Holder, int NextSlot) run = default;
        long countAt = 0;
        long dueMs = 0;
        long lastExpiresMs = 0;
        foreach (ref QueueEntry entry in page.Entries)
        {
            if (entry.State == 0)
            {
                continue;
            }

            QueueEntryState state = entry.State == QueueEntryState.BlockedByKey ? QueueEntryState.Ready : entry.State;
            bool expires = expiries.TryGetValue(baseOffset + entry.Slot, out long expiresMs);
            int flags = (int)state | (entry.IsSuspect ? SuspectBit : 0) | (entry.Key != 0 ? KeyedBit : 0) | (expires ? ExpiringBit : 0);
            Holder holder = state == QueueEntryState.Held ? locks[baseOffset + entry.Slot].Holder : default;
            if (run == (flags, entry.Failures, holder, entry.Slot))
            {
                bytes.GetBuffer()[countAt]++;
            }
            else
            {
                countAt = bytes.Length + 1;
                bytes.Write([entry.Slot, 0, (byte)flags]);
                output.Write7BitEncodedInt(entry.Failures);
                if (state == QueueEntryState.Held)
                {
                    output.Write(holder.Hash);
                }
            }

            run = (flags, entry.Failures, holder, entry.Slot + 1);
            if (HasDueTime(state))
            {
                WriteZigzag(output, entry.DueMs - dueMs);
                dueMs = entry.DueMs;
            }

            if (entry.Key != 0)
            {
                output.Write(entry.Key);
            }

            if (expires)
            {
                WriteZigzag(output, expiresMs - lastExpiresMs);
                lastExpiresMs = expiresMs;
            }
        }

        return ByteString.CopyFrom(bytes.GetBuffer(), 0, (int)bytes.Length);
    }

    /// <summary>The expiry time is 0 for an entry that does not expire.</summary>
    /// <exception cref="IOException">The page is truncated, or has a state that this version does not know.</exception>
    public static IEnumerable<(QueueEntry Entry, Holder Holder, long ExpiresMs)> Read(ByteString page)
    {
        using var input = new BinaryReader(new MemoryStream(page.ToByteArray()));
        long dueMs = 0;
        long expiresMs = 0;
        while (input.BaseStream.Position < page.Length)
        {
            int first = input.ReadByte();
            int count = input.ReadByte() + 1;
            int flags = input.ReadByte();
            var entry = new QueueEntry
            {
                State = (QueueEntryState)(flags & StateMask),
                IsSuspect = (flags & SuspectBit) != 0,
                Failures = (short)input.Read7BitEncodedInt(),
            };
            if (entry.State is < QueueEntryState.Ready or > QueueEntryState.DeadLettering)
            {
                throw new IOException($"a page has the unknown state {entry.State}");
            }

            Holder holder = entry.State == QueueEntryState.Held ? new Holder(input.ReadUInt64()) : default;
            for (int slot = first; slot < first + count; slot++)
            {
                if (HasDueTime(entry.State))
                {
                    entry.DueMs = dueMs += ReadZigzag(input);
                }

                entry.Slot = (byte)slot;
                entry.Key = (flags & KeyedBit) != 0 ? input.ReadUInt64() : 0;
                yield return (entry, holder, (flags & ExpiringBit) != 0 ? expiresMs += ReadZigzag(input) : 0);
            }
        }
    }

    private static void WriteZigzag(BinaryWriter output, long value) => output.Write7BitEncodedInt64((value << 1) ^ (value >> 63));

    private static long ReadZigzag(BinaryReader input)
    {
        long zigzag = input.Read7BitEncodedInt64();
        return (zigzag >>> 1) ^ -(zigzag & 1);
    }

    private static bool HasDueTime(QueueEntryState state) => state is QueueEntryState.Scheduled or QueueEntryState.BackingOff;
}
