using System.Text.RegularExpressions;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Converts groups to output records, with the field names of the proto.</summary>
internal static partial class GroupRecords
{
    /// <summary>A line of <c>group list</c>.</summary>
    public static OutputRecord Summary(GroupSummary group) => new()
    {
        { "group", group.Group },
        { "state", State(group.State) },
        { "members", group.Members },
        { "groupEpoch", group.Epoch },
        { "coordinatorNodeId", group.CoordinatorNodeId },
        { "kind", Kind(group.Kind), group.Kind == GroupKind.Unspecified ? "-" : null },
        { "protocolType", group.ProtocolType, null, false },
    };

    /// <summary>A full group description. <paramref name="at"/> is the poll time under <c>--watch</c>.</summary>
    public static OutputRecord Details(GroupDescription group, GroupLag lag, string? at)
    {
        var record = new OutputRecord();
        if (at is not null)
        {
            record.Add("at", at);
        }

        record.Add("group", group.Group);
        record.Add("state", State(group.State));
        record.Add("kind", Kind(group.Kind), null, group.Kind != GroupKind.Unspecified);
        record.Add("protocolType", group.ProtocolType, null, group.ProtocolType is not ("" or "consumer"));
        record.Add("filter", group.Filter, null, group.Filter.Length > 0);
        record.Add("groupEpoch", group.Epoch);
        record.Add("assignmentEpoch", group.AssignmentEpoch);
        record.Add("assignor", group.Assignor);
        record.Add("coordinatorNodeId", group.CoordinatorNodeId);
        record.Add("rebalances", group.Rebalances);
        Lag(record, lag.Records, lag.Time);
        HeldBack(record, lag.HeldBack);
        record.Add("waitingFor", group.WaitingFor, null, group.WaitingFor.Length > 0);
        record.Add(
            "waitingMs", (long)group.Waiting.TotalMilliseconds, HumanSize.Duration(group.Waiting), group.WaitingFor.Length > 0);
        bool hasStaticMembers = group.Members.Any(m => m.InstanceId.Length > 0);
        record.Add("members", group.Members.Select(m => Member(m, hasStaticMembers)).ToArray());
        Dictionary<TopicPartition, PartitionLag> byId = lag.Partitions.ToDictionary(p => new TopicPartition(p.Topic, p.Partition));
        record.Add("partitions", group.Partitions
            .Select(p => Partition(p, byId.GetValueOrDefault(new TopicPartition(p.Topic, p.Partition)))).ToArray());
        record.Add("waitingMembers", group.Members.Where(m => m.WaitReason.Length > 0)
            .Select(m => new OutputRecord { { "memberId", m.MemberId }, { "reason", m.WaitReason } }).ToArray());
        return record;
    }

    /// <summary>A line of <c>group export</c>.</summary>
    public static OutputRecord Offset(GroupOffset offset) => new()
    {
        { "topic", offset.Topic },
        { "partition", offset.Partition },
        { "offset", offset.Offset },
        { "committedAtMs", offset.CommittedAt.ToUnixTimeMilliseconds(), null, false },
        { "metadata", offset.Metadata, null, false },
    };

    /// <summary>A line of the plan of <c>group reset</c>.</summary>
    public static OutputRecord OffsetChangeRecord(OffsetChange change) => new()
    {
        { "topic", change.Topic },
        { "partition", change.Partition },
        { "before", change.Before, change.Before < 0 ? "-" : null },
        {
            "after", change.After, change.After < 0 ? "-"
                : change.DeletedOffset is { } requested
                    ? OutputText.Plain(change.After) + $" (log start; {OutputText.Plain(requested)} is deleted)"
                : null
        },
        {
            "records",
            change.Before < 0 || change.After < 0 ? null : change.After - change.Before,
            change.Before < 0 || change.After < 0 ? "-" : (change.After - change.Before).ToString("+0;-0;0", null)
        },
        { "deletedOffset", change.DeletedOffset, null, false },
    };

    /// <summary>A fingerprint for <c>--watch</c>. It omits the time since a heartbeat and countdowns, which always change.</summary>
    public static string Fingerprint(GroupDescription group) => string.Join(
        '\n',
        group.Members.Select(m => $"{m.MemberId} {m.Epoch} {m.State} {string.Join(' ', m.Held)} {string.Join(' ', m.Revoking)}")
            .Concat(group.Members.Select(m => m.WaitReason))
            .Concat(group.Partitions.Select(
                p => $"{p.Topic}/{p.Partition} {p.MemberId} {p.Committed} {p.LogStart} {p.HighWatermark} {p.HeldBack}"))
            .Append($"{group.State} {group.Epoch} {group.CoordinatorNodeId} {Countdown().Replace(group.WaitingFor, "")}"));

    /// <summary>Lists the members with their client ids and addresses.</summary>
    public static string Names(GroupDescription group) => string.Join(
        ", ",
        group.Members.Select(m => $"{m.MemberId} ({m.ClientId}{(m.Address.Length > 0 ? $" at {m.Address}" : "")})"));

    private static OutputRecord Member(GroupMember member, bool showsInstance) => new()
    {
        { "memberId", member.MemberId },
        { "instanceId", member.InstanceId, null, showsInstance },
        { "clientId", member.ClientId },
        { "rack", member.Rack, null, false },
        { "address", member.Address },
        { "memberEpoch", member.Epoch },
        { "state", member.State.ToString().ToLowerInvariant() },
        { "topics", member.Topics, null, false },
        { "topicRegex", member.TopicRegex, null, false },
        { "held", Names(member.Held) },
        { "target", Names(member.Target), null, false },
        { "revoking", Names(member.Revoking), null, false },
        { "silentMs", (long)member.Silence.TotalMilliseconds, HumanSize.Duration(member.Silence) },
        { "protocol", Protocol(member.Protocol), member.Protocol == GroupMemberProtocol.Unspecified ? "-" : null },
        { "sessionTimeoutMs", (long)member.SessionTimeout.TotalMilliseconds, HumanSize.Duration(member.SessionTimeout), false },
    };

    private static OutputRecord Partition(GroupPartition partition, PartitionLag? lag)
    {
        var record = new OutputRecord
        {
            { "topic", partition.Topic },
            { "partition", partition.Partition },
            { "committed", partition.Committed, partition.Committed < 0 ? "-" : null },
            { "highWatermark", partition.HighWatermark, partition.HighWatermark < 0 ? "?" : null },
        };
        Lag(record, lag is { Records: 0 } ? 0 : partition.Lag, lag?.Time); // lag.Records is 0 if only transaction markers follow
        record.Add("memberId", partition.MemberId);
        HeldBack(record, lag is null ? partition.HeldBack : lag.HeldBack);
        record.Add("committedAtMs", partition.CommittedAt?.ToUnixTimeMilliseconds(), null, false);
        record.Add("metadata", partition.Metadata, null, false);
        return record;
    }

    /// <summary>Shows unknown lag as <c>?</c>, not as zero.</summary>
    private static void Lag(OutputRecord record, long? records, TimeSpan? time)
    {
        record.Add("lag", records, records is { } count ? HumanSize.Count(count) : "?");
        record.Add("lagMs", time is { } span ? (long)span.TotalMilliseconds : null, time is { } age ? HumanSize.Duration(age) : "?");
    }

    private static void HeldBack(OutputRecord record, long? offsets) =>
        record.Add("heldBack", offsets, offsets is { } count ? HumanSize.Count(count) : "?");

    /// <summary>Matches the countdown at the end of the <c>WaitingFor</c> text.</summary>
    [GeneratedRegex(@" in \d+ ms$")]
    private static partial Regex Countdown();

    private static string State(GroupState state) => state.ToString().ToLowerInvariant();

    private static string? Kind(GroupKind kind) => kind == GroupKind.Unspecified ? null : kind.ToString().ToLowerInvariant();

    private static string? Protocol(GroupMemberProtocol protocol) =>
        protocol == GroupMemberProtocol.Unspecified ? null : protocol.ToString().ToLowerInvariant();

    /// <summary>Formats partitions like <c>orders/0,1,5 payments/2</c>.</summary>
    private static string Names(IReadOnlyList<TopicPartition> partitions) => string.Join(
        ' ',
        partitions.GroupBy(p => p.Topic).Select(t => $"{t.Key}/{string.Join(',', t.Select(p => OutputText.Plain(p.Partition)))}"));
}
