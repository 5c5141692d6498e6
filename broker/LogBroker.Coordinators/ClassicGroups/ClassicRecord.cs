using System.Text;
using LogBroker.Kafka;

namespace LogBroker.Coordinators;

/// <summary>
/// The record of a classic group in <c>__consumer_offsets</c>, in Kafka's layout: key version 2 and the group; the value is
/// <see cref="GroupMetadataValue"/> prefixed with its version. A null value deletes the group. Pure.
/// </summary>
internal static class ClassicRecord
{
    /// <summary>The version of its key.</summary>
    public const short KeyVersion = 2;

    private const short ValueVersion = 3;

    public static byte[] Key(string group) => Versioned.Write(new GroupKey { Group = group }, KeyVersion);

    public static byte[] Value(GroupMetadataValue value) => Versioned.Write(value, ValueVersion);

    /// <summary>True if a member with this id can be stored. As in Kafka, each of its names is a string in the record.</summary>
    public static bool CanStore(ClassicJoin join, string memberId)
    {
        string[] names = [memberId, join.Member.InstanceId ?? "", join.ClientId, join.ProtocolType, .. join.Protocols.Select(p => p.Name)];
        return names.All(name => Encoding.UTF8.GetByteCount(name) <= KafkaWriter.StringBytesMax);
    }

    /// <summary>Parses a value; null if it is unreadable.</summary>
    public static GroupMetadataValue? Read(byte[] value) =>
        Versioned.Read<GroupMetadataValue>(value, GroupMetadataValue.VersionMax);
}
