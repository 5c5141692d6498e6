using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;
using RestoreClusterRequest = LogBroker.Protocol.V1.RestoreClusterRequest;
using RestoreClusterResponse = LogBroker.Protocol.V1.RestoreClusterResponse;
using SetAsideHistoryRequest = LogBroker.Protocol.V1.SetAsideHistoryRequest;
using SetAsideHistoryResponse = LogBroker.Protocol.V1.SetAsideHistoryResponse;

namespace LogBroker.Server.Security;

/// <summary>Applies and audits admin changes in the same way for every API. The calling API checks permissions.</summary>
public readonly struct AuditedChanges(IBroker broker, Caller caller, CancellationToken cancellation)
{
    public async Task<Result<TopicDescription>> CreateTopic(CreateTopicCommand command)
    {
        Result<TopicDescription> created = await broker.CreateTopic(command, cancellation);

        // The broker's own error names the colliding topic, which the caller may not be allowed to see.
        return created.Error is { Code: ErrorCode.TopicCollision } && !caller.IsUnrestricted
            ? new BrokerError(ErrorCode.TopicCollision, $"topic {ShownValue.Of(command.Name)} collides with another name; choose a new one")
            : Audit(created, command.ValidateOnly, $"created topic {command.Name}");
    }

    public async Task<Result<TopicDescription>> AlterTopic(AlterTopicCommand command) => Audit(
        await broker.AlterTopic(command, cancellation),
        command.ValidateOnly,
        $"configured topic {command.Name}: "
            + string.Join(", ", command.Set.Select(set => $"{set.Key}={set.Value}").Concat(command.Unset.Select(key => $"unset {key}"))));

    public async Task<Result<DefaultsPlan>> ChangeDefaults(DefaultsChange change) => Audit(
        await broker.Defaults.Change(change, cancellation),
        change.ValidateOnly,
        "configured the cluster's defaults: "
            + string.Join(", ", change.Set.Select(set => $"{set.Key}={set.Value}").Concat(change.Unset.Select(key => $"unset {key}"))));

    public async Task<BrokerError?> SetLimits(PrefixLimits limits, bool validateOnly) => Audit(
        await broker.TopicLimits.Change(limits, validateOnly, cancellation),
        validateOnly,
        $"{(limits.IsEmpty ? "deleted" : "set")} the limits of prefix {limits}");

    public async Task<Result<TopicDescription>> AddPartitions(AddPartitionsCommand command) => Audit(
        await broker.AddPartitions(command, cancellation),
        command.ValidateOnly,
        $"gave topic {command.Topic} {command.Partitions} partitions");

    public async Task<Result<TopicId>> DeleteTopic(string topic, TopicId? id, bool validateOnly) =>
        Audit(await broker.DeleteTopic(topic, id, validateOnly, cancellation), validateOnly, $"deleted topic {topic}");

    public async Task<Result<Offset>> DeleteRecords(TopicPartition partition, Offset before, bool validateOnly)
    {
        Result<Offset> start = await broker.DeleteRecords(partition, before, validateOnly, cancellation);
        return Audit(start, validateOnly, $"deleted records of {partition} before offset {(start.IsOk ? start.Value : before)}");
    }

    public async Task<Result<NodeId>> TransferLeader(TopicPartition partition, NodeId to) =>
        Audit(await broker.TransferLeader(partition, to, cancellation), validateOnly: false, $"moved the leadership of {partition}");

    public async Task<BrokerError?> SetDraining(NodeId node, bool isDraining) => Audit(
        await broker.SetDraining(node, isDraining, cancellation), validateOnly: false, $"{(isDraining ? "" : "un")}drained node {node}");

    public async Task<Result<OffsetChange[]>> AlterOffsets(string group, OffsetTarget[] targets, bool validateOnly) => Audit(
        await broker.Groups.Alter(group, targets, validateOnly, cancellation),
        validateOnly,
        $"set offsets of group {group}: {string.Join(", ", targets.Select(target => $"{target.Partition}={target.Offset}"))}");

    public async Task<BrokerError?> SetGroupFilter(string group, string filter) => Audit(
        await broker.Groups.SetFilter(group, filter, cancellation),
        validateOnly: false,
        filter.Length == 0 ? $"removed the filter of group {group}" : $"set the filter of group {group}: {filter}");

    public async Task<BrokerError?> DeleteGroup(string group, bool validateOnly) =>
        Audit(await broker.Groups.Delete(group, validateOnly, cancellation), validateOnly, $"deleted group {group}");

    /// <summary>Also checks the permissions for the queue's dead-letter topic.</summary>
    public async Task<Result<QueueInfo>> ChangeQueue(QueueChange change)
    {
        IEnumerable<string> parts =
        [
            .. change.AddTopics.Select(topic => $"added topic {topic}"),
            .. change.RemoveTopics.Select(topic => $"removed topic {topic}"),
            .. change.Settings.Select(set => set.Value is null ? $"unset {set.Key}" : $"{set.Key}={set.Value}"),
            .. change.Resets.Select(reset => $"reset {reset.Partition} to {reset.Kind} {reset.Value}"),
        ];
        return Audit(
            await broker.Queues.Change(change.WithPermissionsOf(caller, broker), cancellation),
            change.ValidateOnly,
            $"{(change.Mode == QueueChangeMode.Create ? "created" : "changed")} queue {change.Queue}: {string.Join(", ", parts)}");
    }

    public async Task<BrokerError?> DeleteQueue(string queue, bool keepsSettings) =>
        Audit(await broker.Queues.Delete(queue, keepsSettings, cancellation), validateOnly: false, $"deleted queue {queue}");

    public async Task<Result<RedriveOutcome[]>> Redrive(string queue, TopicPartition partition, IReadOnlyList<long> offsets) => Audit(
        await broker.Queues.Redrive(queue, partition, offsets, cancellation),
        validateOnly: offsets.Count == 0,
        $"redrove offsets of {partition} in queue {queue}: {string.Join(", ", offsets)}");

    public async Task<Result<CancelOutcome[]>> Cancel(string queue, TopicPartition partition, IReadOnlyList<long> offsets) => Audit(
        await broker.Queues.Cancel(queue, partition, offsets, cancellation),
        validateOnly: offsets.Count == 0,
        $"requested to cancel offsets of {partition} in queue {queue}: {string.Join(", ", offsets)}");

    /// <summary>Audited before it starts, because it may fail after some of the objects have moved.</summary>
    public Task<Result<SetAsideHistoryResponse>> SetAsideHistory(SetAsideHistoryRequest request)
    {
        string what = request.CopiesMetadata ? "a copy of the metadata" : $"objects of {ShownValue.Of(request.Topic)}/{request.Partition}";
        Audit(error: null, validateOnly: false, $"requested to set aside {what} as cluster {ShownValue.Of(request.KeptClusterId)}");
        return broker.Archive.SetAsideHistory(request, cancellation);
    }

    /// <summary>Audited before it starts, because it has many steps and may fail after some of them.</summary>
    public Task<Result<RestoreClusterResponse>> RestoreCluster(RestoreClusterRequest request)
    {
        string what = $"requested a restore from {ShownValue.Of(request.Url)}{(request.TakeOver ? ", taking over its objects" : "")}";
        Audit(error: null, request.ValidateOnly, request.GroupsStored ? "completed the restore of the groups" : what);
        return broker.Archive.Restore(request, cancellation);
    }

    /// <summary>See <see cref="IAccess.Change"/>.</summary>
    public async Task<Result<AccessChange[]>> ChangeAccess(Func<AccessState, IEnumerable<AccessChange>> plan)
    {
        AccessChange[] planned = [];
        PrincipalChecks principals = caller.Connection.Authenticator.Principals;
        BrokerError? refusal = null;
        AccessChange[] CheckedPlan(AccessState state)
        {
            planned = [.. plan(state)];
            refusal = planned.Select(principals.Check).FirstOrDefault(error => error is not null);
            return refusal is null ? planned : [];
        }

        Result<AccessChange[]> applied = await broker.Access.Change(CheckedPlan, cancellation);
        applied = refusal ?? applied;
        principals.Warn(applied.IsOk ? applied.Value : []);
        foreach (AccessChange change in planned)
        {
            caller.AuditChange(change.ToString(), applied.Error);
        }

        return applied;
    }

    /// <summary>Deletes the rules that match any of the filters, and returns them. A mirror deletes only those of its source.</summary>
    public async Task<Result<AccessRule[]>> DeleteRules(AccessRuleFilter[] filters, string? mirrorSource = null)
    {
        const int FiltersMax = 1_000;
        if (RequestErrors.TooMany("filters", filters.Length, FiltersMax) is { } tooMany)
        {
            return tooMany;
        }

        Result<AccessChange[]> applied = await ChangeAccess(state => state.Rules.Find(filters)
            .Where(rule => mirrorSource is null || state.MirrorSources.GetValueOrDefault(rule, []).Contains(mirrorSource))
            .Select(rule => new AccessChange.OfRule(rule, false) { MirrorSource = mirrorSource }));
        return applied.IsOk ? Array.ConvertAll(applied.Value, change => ((AccessChange.OfRule)change).Rule) : applied.Error;
    }

    private Result<T> Audit<T>(Result<T> result, bool validateOnly, string what)
    {
        Audit(result.Error, validateOnly, what);
        return result;
    }

    private BrokerError? Audit(BrokerError? error, bool validateOnly, string what)
    {
        if (!validateOnly)
        {
            caller.AuditChange(what, error);
        }

        return error;
    }
}
