using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Converts groups between the classic and the consumer protocol. One batch deletes the old records and writes the new ones. The generation
/// or epoch continues after the highest that a member has had. Used only from the partition's loop.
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
            BrokerError? error = Write(group, group.ClassicRecords(record, []));
            Invariant.Require(error is null); // a few short records fit into any batch
            group.OnClassicWritten(record, []);
            group.Machine = new GroupMachine(group.Id, groups.Limits, []);
        }

        group.Classic = new ClassicGroupMachine(group.Id, groups.Limits, record);
    }

    /// <summary>Hands a group that has only classic members back to their own assignor. Returns false if it is unchanged.</summary>
    public bool TryReturnToClassic(CoordinatedGroup group)
    {
        if (!group.Machine.CanBecomeClassic || ClassicRecordOf(group.Machine) is not { } record)
        {
            return false;
        }

        int formerEpoch = group.Machine.Find(record.Members[0].MemberId)!.Epoch;
        var classic = new ClassicGroupMachine(group.Id, groups.Limits, record, formerEpoch);
        GroupTopic[] topics = groups.TopicsOf(classic);
        if (Write(group, group.ClassicRecords(record, topics)) is not null)
        {
            return false;
        }

        group.Classic = classic;
        group.OnClassicWritten(record, topics);
        group.Machine = new GroupMachine(group.Id, groups.Limits, []);

        // The messages of earlier changes still need their streams.
        long[] streams = [.. group.Streams.Keys];
        group.AfterCommit(() =>
        {
            foreach (long stream in streams)
            {
                group.Streams.Remove(stream);
            }
        });
        return true;
    }

    /// <summary>Converts a classic group and its members to the consumer protocol. On error, the group is unchanged.</summary>
    public BrokerError? BecomeConsumer(CoordinatedGroup group)
    {
        if (group.Classic is not { } classic)
        {
            return null;
        }

        if (classic.IrreplaceableAssignor is { } assignor)
        {
            return GroupErrors.HasOwnAssignor(group.Id, assignor);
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
        group.OnClassicWritten(null, []);
        group.Machine = new GroupMachine(group.Id, groups.Limits, records);
        return null;
    }

    /// <summary>The record has no leader, so the group rebalances, also at another coordinator. Null without a common protocol.</summary>
    private GroupMetadataValue? ClassicRecordOf(GroupMachine machine)
    {
        GroupMember[] members = [.. machine.MemberIds.Select(id => machine.Find(id)!)];
        string? protocol = members[0].Metadata.ClassicProtocols.Select(p => p.Name)
            .FirstOrDefault(name => members.All(member => member.Metadata.ClassicProtocols.Any(p => p.Name == name)));
        return protocol is null ? null : new GroupMetadataValue
        {
            ProtocolType = ConsumerProtocol.Type,
            Generation = machine.HighestMemberEpoch,
            Protocol = protocol,
            Leader = null,
            CurrentStateTimestamp = self.WallClockMs,
            Members = [.. members.Select(member => ClassicRecordOf(member, protocol))],
        };
    }

    private GroupMetadataValue.MemberMetadata ClassicRecordOf(GroupMember member, string protocol)
    {
        byte[] subscription = member.Metadata.ClassicProtocols.First(p => p.Name == protocol).Metadata;
        return new()
        {
            MemberId = member.Id,
            GroupInstanceId = member.IsStatic ? member.Metadata.InstanceId : null,
            ClientId = member.Metadata.ClientId,
            ClientHost = member.Metadata.Host,
            SessionTimeout = member.Metadata.SessionTimeoutMs,
            RebalanceTimeout = member.Metadata.RebalanceTimeoutMs,
            Subscription = subscription,

            // With those that it has yet to revoke, so that they stay its own if the group is converted again.
            Assignment = ConsumerProtocol.Write(member.Assigned.Union(member.PendingRevocation), groups.Topics, subscription),
        };
    }

    private BrokerError? Write(CoordinatedGroup group, RecordToWrite[] records) => runtime.Writer.Write(
        new CoordinatorWrite(group, [.. group.Tombstones(), .. records]) { Apply = () => group.EmptySinceMs = self.WallClockMs });
}
