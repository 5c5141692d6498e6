using System.Buffers.Binary;
using System.Text;

namespace LogBroker.Coordinators;

/// <summary>
/// The keys of a coordinator's records. As in Kafka, each begins with a 16-bit version and the group or transactional id. Pure.
/// </summary>
public static class CoordinatorKeys
{
    /// <summary>As in Kafka: the absolute value of Java's String.hashCode (0 for int.MinValue), modulo the partition count.</summary>
    public static int PartitionOf(string id, int partitions)
    {
        int hash = 0;
        foreach (char c in id)
        {
            hash = unchecked((31 * hash) + c);
        }

        return (hash == int.MinValue ? 0 : Math.Abs(hash)) % partitions;
    }

    /// <summary>The version and the id that a key begins with, or null if it is too short.</summary>
    public static (short Version, string Id)? HeadOf(ReadOnlySpan<byte> key)
    {
        if (key.Length < 4)
        {
            return null;
        }

        int length = BinaryPrimitives.ReadInt16BigEndian(key[2..]);
        return length >= 0 && key.Length >= 4 + length
            ? (BinaryPrimitives.ReadInt16BigEndian(key), Encoding.UTF8.GetString(key.Slice(4, length)))
            : null;
    }
}
