using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Keeps Kafka's clients from creating a consumer group and a share group with the same name. Over gRPC both can be created, and then both
/// work for Kafka's clients too. Call these on the group's coordinator.
/// </summary>
internal static class ShareGroupNames
{
    /// <summary>True if a queue has this name and no consumer group has. Cheap if there is no such queue.</summary>
    public static async ValueTask<bool> IsOnlyShareGroupAsync(this IBroker broker, string group, CancellationToken cancellation) =>
        broker.HasQueue(group) && (await broker.Groups.Describe(group, cancellation)).Error?.Code == ErrorCode.UnknownGroup;

    /// <summary>Commits offsets. Only a commit without a generation can create a consumer group, so only that is checked.</summary>
    public static async ValueTask<(KafkaError Error, KafkaError[] Codes)> CommitUnlessShareGroupAsync(
        this IBroker broker, ClassicCommit commit, CancellationToken cancellation) =>
        commit.Generation < 0 && await broker.IsOnlyShareGroupAsync(commit.Group, cancellation)
            ? (KafkaError.GroupIdNotFound, [])
            : await broker.Groups.Classic.Commit(commit, cancellation);

    /// <summary>Null if the share group exists or may be created.</summary>
    public static async ValueTask<BrokerError?> CheckShareGroupNameAsync(this IBroker broker, string group, CancellationToken token) =>
        broker.HasQueue(group) ? null : (await broker.Groups.Describe(group, token)).Error switch
        {
            null => new BrokerError(
                ErrorCode.UnknownGroup,
                $"group {ShownValue.Of(group)} is a consumer group, not a share group; delete it or choose another group.id"),
            { Code: ErrorCode.UnknownGroup } => null,
            var unavailable => unavailable,
        };

    /// <summary>True if a queue has this name.</summary>
    public static bool HasQueue(this IBroker broker, string group) => broker.Queues.Find(group) is { Exists: true };
}
