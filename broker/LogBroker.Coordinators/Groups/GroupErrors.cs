using System.Globalization;
using LogBroker.Protocol;
using static LogBroker.Replication.PartitionErrors;

namespace LogBroker.Coordinators;

/// <summary>Errors about groups, with the group and every number in their metadata.</summary>
internal static class GroupErrors
{
    public static BrokerError Unknown(string group) =>
        About(ErrorCode.UnknownGroup, group, $"group {ShownValue.Of(group)} does not exist");

    /// <summary>The record of a classic group does not parse.</summary>
    public static BrokerError UnreadableClassic(string group) =>
        About(ErrorCode.CorruptBatch, group, $"the record of group {ShownValue.Of(group)} with key version 2 does not parse");

    /// <summary>The group has classic members that cannot be converted to the consumer protocol.</summary>
    public static BrokerError NotConvertible(string group, ClassicGroupMachine classic) => About(
        ErrorCode.UnknownGroup,
        group,
        $"this member cannot join group {ShownValue.Of(group)}: it has {classic.MembersCount} members of "
        + $"Kafka's classic protocol and of type {ShownValue.Of(classic.ProtocolType)}; stop them first, or join another group");

    /// <summary>Has the code that Kafka returns.</summary>
    public static BrokerError HasOwnAssignor(string group, string assignor) => About(
        ErrorCode.UnknownGroup,
        group,
        $"this member cannot join group {ShownValue.Of(group)}: its members use their own assignor {ShownValue.Of(assignor)}, which "
        + "sends them data that the broker's assignors lack, as in Kafka Streams; join another group, or stop them first");

    public static BrokerError UnknownMember(string group, string member) => With(
        About(ErrorCode.UnknownMember, group, $"group {ShownValue.Of(group)} has no member {ShownValue.Of(member)}"),
        ("member", ShownValue.Of(member)[1..^1]));

    /// <summary>A member sent an invalid epoch.</summary>
    public static BrokerError FencedMember(string group, string member, int epoch, int memberEpoch) => With(
        About(
            ErrorCode.FencedMemberEpoch,
            group,
            $"group {ShownValue.Of(group)} has member {ShownValue.Of(member)} in epoch {Text(memberEpoch)}, not in {Text(epoch)}"),
        ("member", ShownValue.Of(member)[1..^1]),
        ("memberEpoch", Text(memberEpoch)));

    /// <summary>An offset that cannot be committed.</summary>
    public static BrokerError BadOffset(TopicPartition partition, long offset, long max, string why) =>
        new(ErrorCode.InvalidArgument, $"offset {Text(offset)} of partition {partition} {why}")
        {
            Metadata = new Dictionary<string, string>
            {
                ["topic"] = ShownValue.Of(partition.Topic)[1..^1],
                ["partition"] = Text(partition.Partition),
                ["offset"] = Text(offset),
                ["min"] = "0",
                ["max"] = Text(max),
            },
        };

    public static BrokerError MetadataTooLarge(TopicPartition partition, int bytes, int bytesMax) =>
        new(
            ErrorCode.OffsetMetadataTooLarge,
            $"metadata of partition {partition} has {Text(bytes)} bytes, at most {Text(bytesMax)} are allowed")
        {
            Metadata = new Dictionary<string, string>
            {
                ["topic"] = ShownValue.Of(partition.Topic)[1..^1],
                ["partition"] = Text(partition.Partition),
                ["bytes"] = Text(bytes),
                ["max"] = Text(bytesMax),
            },
        };

    private static BrokerError About(ErrorCode code, string group, string message) => OffsetsTopic.Kind.ErrorFor(code, group, message);

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}
