using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <content>Conversion to the consumer protocol.</content>
public sealed partial class ClassicGroupMachine
{
    /// <summary>
    /// The name of the group's assignor if it is the application's own and sends members data with their partitions, as that of Kafka
    /// Streams does; else null. The coordinator could not do its job.
    /// </summary>
    public string? IrreplaceableAssignor =>
        _protocolType == ConsumerProtocol.Type && _protocol is not null && GroupAssignors.InPlaceOf(_protocol).Length == 0
        && _members.Values.Any(member => ConsumerProtocol.AssignmentOf(member.Assignment)?.UserData is { Length: > 0 })
            ? _protocol
            : null;

    /// <summary>The generation that members name in their requests.</summary>
    private int MembersGeneration => _formerEpoch ?? _generation;

    /// <summary>
    /// Returns the records of a consumer-protocol group with the same members and assignments. Returns null if the protocol type is not
    /// "consumer", a member's metadata or assignment is unreadable, or two members share a partition.
    /// </summary>
    public IReadOnlyList<GroupRecord>? ToConsumerGroup(GroupTopics topics)
    {
        if (_generation == 0)
        {
            return []; // no member has an assignment yet; they rejoin
        }

        var owned = new HashSet<PartitionId>();
        var candidates = new List<(ClassicMember Member, ConsumerProtocolSubscription Subscription, GroupPartitionSet Held)>();
        foreach (ClassicMember member in _members.Values)
        {
            byte[] metadata = member.Protocols.Count == 0 ? [] : member.MetadataFor(_protocol ?? member.Protocols[0].Name);
            if (_protocolType != ConsumerProtocol.Type
                || ConsumerProtocol.SubscriptionOf(metadata) is not { } subscription
                || ConsumerProtocol.AssignmentOf(member.Assignment) is not { } assignment)
            {
                return null;
            }

            GroupPartitionSet held = ConsumerProtocol.PartitionsOf(assignment, topics);
            if (held.Any(p => !owned.Add(p)))
            {
                return null;
            }

            candidates.Add((member, subscription, held));
        }

        var records = new List<GroupRecord> { new GroupRecord.GroupEpochRecord(_group, _generation, 0) };
        foreach ((ClassicMember member, ConsumerProtocolSubscription subscription, GroupPartitionSet held) in candidates)
        {
            // Partitions that the member still owns but is no longer assigned are not released until it rejoins.
            GroupPartitionSet revoking = GroupPartitionSet.Of(ConsumerProtocol.OwnedBy(subscription, topics).Where(owned.Add));
            GroupMemberState state = revoking.Count > 0 ? GroupMemberState.Revoking : GroupMemberState.Stable;
            records.Add(new GroupRecord.MemberMetadataRecord(_group, member.Id, ConsumerProtocol.MetadataOf(member, subscription)));
            records.Add(new GroupRecord.TargetAssignmentRecord(_group, member.Id, held));
            records.Add(new GroupRecord.CurrentAssignmentRecord(
                _group, member.Id, MembersGeneration, MembersGeneration, state, held, revoking));
        }

        records.Add(new GroupRecord.TargetEpochRecord(_group, _generation));
        return records;
    }
}
