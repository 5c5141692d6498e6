using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Serves the share groups for which FindCoordinator names this node: those whose consumer group of the same name it would coordinate.
/// Its only state is <see cref="Members"/>. Thread-safe.
/// </summary>
internal sealed class ShareGroupCoordinator(KafkaHandlerSettings settings)
{
    /// <summary>The group type and protocol type of share groups.</summary>
    public const string GroupType = "share";

    private readonly IBroker _broker = settings.Broker;

    public ShareMembers Members => settings.ShareMembers;

    public int MembersMax => (int)settings.Config.Number(ConfigTable.GroupsMaxMembers);

    /// <summary>Null if this node coordinates the group, and the group exists or need not.</summary>
    public async ValueTask<BrokerError?> CheckAsync(string group, bool mustExist, CancellationToken cancellation)
    {
        Result<CoordinatorLocation> found = GroupChecks.GroupId(group) ?? await _broker.Groups.FindCoordinator(group, cancellation);
        if (!found.IsOk)
        {
            return found.Error;
        }

        BrokerError? error = null;
        if (found.Value.Node != _broker.NodeId)
        {
            error = new BrokerError(ErrorCode.NotCoordinator, $"node {found.Value.Node} coordinates group {ShownValue.Of(group)}");
        }
        else if (mustExist && !_broker.HasQueue(group))
        {
            error = ShareErrors.UnknownGroup(group);
        }

        if (error is not null)
        {
            Members.Forget(group);
        }

        return error;
    }

    /// <summary>The share groups that this node coordinates.</summary>
    public async Task<string[]> ListAsync(CancellationToken cancellation)
    {
        string[] names = [.. _broker.Queues.All.Where(queue => queue.Exists).Select(queue => queue.Name)];
        if (names.Length > 0)
        {
            // The first lookup may create the offsets topic. The others run together, because each may wait for an election.
            await _broker.Groups.FindCoordinator(names[0], cancellation);
        }

        BrokerError?[] errors = await Task.WhenAll(names.Select(name => CheckAsync(name, mustExist: true, cancellation).AsTask()));
        return [.. names.Where((_, i) => errors[i] is null)];
    }

    /// <summary>Deletes an empty share group. As in Kafka, its settings stay.</summary>
    public Task<BrokerError?> DeleteAsync(string group, KafkaCall call) => WhileEmptyAsync(
        group, mustExist: true, () => new AuditedChanges(_broker, call.Caller, call.Aborted).DeleteQueue(group, keepsSettings: true), call);

    /// <summary>Changes the queue of an empty share group.</summary>
    public Task<BrokerError?> ChangeEmptyAsync(QueueChange change, KafkaCall call) =>
        WhileEmptyAsync(change.Queue, change.Mode == QueueChangeMode.Update, () => ChangeAsync(change, call), call);

    /// <summary>Changes or creates a queue, unless a consumer group has its name. Call it within a change of the group.</summary>
    public async Task<BrokerError?> ChangeAsync(QueueChange change, KafkaCall call) =>
        await _broker.CheckShareGroupNameAsync(change.Queue, call.Aborted)
        ?? (await new AuditedChanges(_broker, call.Caller, call.Aborted).ChangeQueue(change)).Error;

    private async Task<BrokerError?> WhileEmptyAsync(string group, bool mustExist, Func<Task<BrokerError?>> change, KafkaCall call) =>
        await CheckAsync(group, mustExist, call.Aborted)
        ?? await Members.RunChangeAsync(group, async () => await CheckEmptyAsync(group, call.Aborted) ?? await change(), call.Aborted);

    /// <summary>Workers with a gRPC stream count too. Kafka's tools do not show them, but must not reset a queue that is in use.</summary>
    private async Task<BrokerError?> CheckEmptyAsync(string group, CancellationToken cancellation)
    {
        int workers = (await _broker.Queues.Describe([group], cancellation))
            .Sum(queue => queue.Workers.Count(w => w.Worker.Protocol == WorkerProtocol.Stream));
        int members = Members.StateOf(group).Members.Length;
        return members + workers == 0 ? null : new BrokerError(
            ErrorCode.GroupNotEmpty,
            $"share group {ShownValue.Of(group)} is in use (members: {members}, gRPC workers: {workers}); stop them first");
    }
}
