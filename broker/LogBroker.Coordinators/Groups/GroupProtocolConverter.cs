using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Converts groups between the classic and the consumer protocol. One batch deletes the old records and writes the new ones. The generation
/// or epoch keeps counting up, so no number is reused. Used only from the partition's loop.
/// </summary>
internal sealed class GroupProtocolConverter(LocalNode self, CoordinatorRuntime runtime, ServedGroups groups)
{
    /// <summary>Makes a group without members a classic one. Does nothing to a group that is one, or that has members.</summary>
    public void BecomeClassic(CoordinatedGroup group)
    {
        if (group.Classic is not null || group.Machine.MembersCount > 0)
        {
            return;
        }

        var record = new GroupMetadataValue { Generation = group.Machine.Epoch };
        if (group.Machine.Epoch > 0)
        {
            BrokerError? error = Write(group, [new RecordToWrite(ClassicRecord.Key(group.Id), ClassicRecord.Value(record))]);
            Invariant.Require(error is null); // a few short records fit into any batch
            group.ClassicRecord = record;
            group.Machine = new GroupMachine(group.Id, groups.Limits, []);
        }

        group.Classic = new ClassicGroupMachine(group.Id, groups.Limits, record);
    }

    /// <summary>Converts a classic group and its members to the consumer protocol. On error, the group is unchanged.</summary>
    public BrokerError? BecomeConsumer(CoordinatedGroup group)
    {
        if (group.Classic is not { } classic)
        {
            return null;
        }

        if (classic.MembersCount >= groups.Limits.MembersMax || classic.ToConsumerGroup(groups.Topics) is not { } records)
        {
            return GroupErrors.NotConvertible(group.Id, classic);
        }

        if (records.Count > 0 && Write(group, [.. records.Select(r => new RecordToWrite(r.WriteKey(), r.WriteValue()))]) is { } error)
        {
            return error;
        }

        group.Classic = null;
        group.ClassicRecord = null;
        group.Machine = new GroupMachine(group.Id, groups.Limits, records);
        return null;
    }

    private BrokerError? Write(CoordinatedGroup group, RecordToWrite[] records) => runtime.Writer.Write(
        new CoordinatorWrite(group, [.. group.Tombstones(), .. records]) { Apply = () => group.EmptySinceMs = self.WallClockMs });
}
