using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>Routes classic-protocol requests to this node's coordinators. Thread-safe.</summary>
internal sealed class BrokerClassicGroups(ClusterView cluster, GroupCoordinators coordinators) : IClassicGroups
{
    public async ValueTask<ClassicJoinResponse> Join(ClassicJoin join, CancellationToken cancellation)
    {
        ClassicResponse response = coordinators.Find(join.Group, out GroupCoordinator coordinator) is { } error
            ? Refusal(error)
            : await coordinators.Host.CallAndWait<ClassicResponse>(completed => coordinator.Classic.Join(join, completed), cancellation);
        return response is ClassicResponse.Joined joined ? joined.Value : new ClassicJoinResponse(CodeOf(response), join.Member.MemberId);
    }

    public async ValueTask<ClassicSyncResponse> Sync(ClassicSync sync, CancellationToken cancellation)
    {
        ClassicResponse response = coordinators.Find(sync.Group, out GroupCoordinator coordinator) is { } error
            ? Refusal(error)
            : await coordinators.Host.CallAndWait<ClassicResponse>(completed => coordinator.Classic.Sync(sync, completed), cancellation);
        return response is ClassicResponse.Synced synced ? synced.Value : new ClassicSyncResponse(CodeOf(response), null, null, []);
    }

    public async ValueTask<KafkaError> Heartbeat(
        string group, ClassicIdentity member, int generation, CancellationToken cancellation) => CodeOf(
        coordinators.Find(group, out GroupCoordinator coordinator) is { } error
            ? Refusal(error)
            : await coordinators.Host.Call<ClassicResponse>(
                completed => coordinator.Classic.Heartbeat(group, member, generation, completed), cancellation));

    public async ValueTask<(KafkaError Error, KafkaError[] Members)> Leave(
        string group, IReadOnlyList<ClassicIdentity> members, CancellationToken cancellation)
    {
        ClassicResponse response = coordinators.Find(group, out GroupCoordinator coordinator) is { } error
            ? Refusal(error)
            : await coordinators.Host.Call<ClassicResponse>(
                completed => coordinator.Classic.Leave(group, members, completed), cancellation);
        return response is ClassicResponse.Left left ? (KafkaError.None, left.Members) : (CodeOf(response), []);
    }

    public async ValueTask<(KafkaError Error, KafkaError[] Offsets)> Commit(ClassicCommit commit, CancellationToken cancellation)
    {
        if ((coordinators.FindAllowingEmptyId(commit.Group, out GroupCoordinator coordinator)
            ?? BrokerGroups.TooMany("offsets", commit.Offsets.Count))
            is { } error)
        {
            return (CoordinatorErrors.OfCommit(error), []);
        }

        var errors = new BrokerError?[commit.Offsets.Count];
        var topics = new TopicId[errors.Length];
        for (int i = 0; i < errors.Length; i++)
        {
            errors[i] = Check(commit.Offsets[i], out topics[i]);
        }

        KafkaError refused = await coordinators.Host.Call<KafkaError>(
            completed => coordinator.Offsets.Commit(commit, topics, errors, completed), cancellation);
        return (refused, refused == KafkaError.None ? [.. errors.Select(CoordinatorErrors.OfCommit)] : []);
    }

    public async ValueTask<(KafkaError Error, KafkaError[] Partitions)> DeleteOffsets(
        string group, IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        if ((coordinators.Find(group, out GroupCoordinator coordinator)
            ?? BrokerGroups.TooMany("partitions", partitions.Count)) is { } error)
        {
            return (CoordinatorErrors.Of(error), []);
        }

        return await coordinators.Host.Call<(KafkaError, KafkaError[])>(
            completed => coordinator.Offsets.DeleteOffsets(group, partitions, completed), cancellation);
    }

    private static ClassicResponse.Code Refusal(BrokerError error) => new(0, CoordinatorErrors.Of(error));

    private static KafkaError CodeOf(ClassicResponse response) => ((ClassicResponse.Code)response).Error;

    /// <summary>Checks, like Kafka, that the partition exists and the metadata is short enough. Any offset is accepted.</summary>
    private BrokerError? Check(OffsetToStore offset, out TopicId topic)
    {
        topic = default;
        if (offset.Metadata.Length > BrokerGroups.MetadataBytesMax)
        {
            return GroupErrors.MetadataTooLarge(offset.Partition, offset.Metadata.Length, BrokerGroups.MetadataBytesMax);
        }

        HostedTopic? hosted = cluster.Hosted.Find(offset.Partition.Topic);
        if (hosted is null || (uint)offset.Partition.Partition >= (uint)hosted.Partitions.Length)
        {
            return PartitionErrors.Unknown(offset.Partition, hosted is not null);
        }

        topic = hosted.Info.Id;
        return null;
    }
}
