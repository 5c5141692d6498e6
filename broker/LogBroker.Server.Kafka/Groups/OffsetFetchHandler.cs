using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>
/// OffsetFetch: returns committed offsets. With RequireStable, an offset that an open transaction may replace is returned as an error.
/// </summary>
internal sealed class OffsetFetchHandler(IBroker broker) : KafkaHandler<OffsetFetchRequest, OffsetFetchResponse>(
    KafkaApi.OffsetFetch, OffsetFetchRequest.VersionMin, OffsetFetchRequest.VersionMax)
{
    private const short VersionWithError = 2;
    private const short VersionWithGroups = 8;
    private const short VersionWithIds = 10;

    /// <summary>The requested partitions of one topic; the name is null for an id that no topic has.</summary>
    private readonly record struct RequestedTopic(string? Name, Guid Id, int[] Partitions, KafkaError Error = KafkaError.None);

    protected override async ValueTask<OffsetFetchResponse?> RespondAsync(OffsetFetchRequest request, KafkaCall call)
    {
        if (call.Version < VersionWithGroups)
        {
            return await FetchSingleGroupAsync(request, call);
        }

        var groups = new OffsetFetchResponse.OffsetFetchResponseGroup[request.Groups.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            groups[i] = await FetchGroupAsync(request.Groups[i], request.RequireStable, call);
        }

        return new OffsetFetchResponse { Groups = groups };
    }

    private async ValueTask<OffsetFetchResponse.OffsetFetchResponseGroup> FetchGroupAsync(
        OffsetFetchRequest.OffsetFetchRequestGroup requested, bool requireStable, KafkaCall call)
    {
        TopicCatalog topics = broker.Topics;
        bool hasIds = call.Version >= VersionWithIds;
        RequestedTopic[]? partitions = requested.Topics is null ? null :
        [
            .. requested.Topics.Select(t => Authorize(
                    call.Caller, hasIds ? topics.Find(new TopicId(t.TopicId))?.Name : t.Name, t.TopicId, t.PartitionIndexes)),
        ];
        Result<StoredOffset[]> stored =
            await FetchAsync(requested.GroupId, requested.MemberId ?? "", requested.MemberEpoch, partitions, requireStable, call);
        if (!stored.IsOk)
        {
            return new() { GroupId = requested.GroupId, ErrorCode = GroupCodes.CodeOf(stored.Error) };
        }

        return new()
        {
            GroupId = requested.GroupId,
            Topics = [.. ByTopic(partitions, stored.Value, topics).Select(t => new OffsetFetchResponse.OffsetFetchResponseTopics
            {
                Name = t.Topic.Name ?? "",
                TopicId = t.Topic.Id,
                Partitions = [.. t.Offsets.Select(o => new OffsetFetchResponse.OffsetFetchResponsePartitions
                {
                    PartitionIndex = o.Partition.Partition,
                    CommittedOffset = o.Offset,
                    CommittedLeaderEpoch = o.LeaderEpoch,
                    Metadata = o.Metadata,
                    ErrorCode = CodeOf(t.Topic, o),
                })],
            })],
        };
    }

    private async ValueTask<OffsetFetchResponse> FetchSingleGroupAsync(OffsetFetchRequest request, KafkaCall call)
    {
        RequestedTopic[]? partitions =
            request.Topics is null ? null : [.. request.Topics.Select(t => Authorize(call.Caller, t.Name, default, t.PartitionIndexes))];
        Result<StoredOffset[]> stored = await FetchAsync(request.GroupId, "", -1, partitions, request.RequireStable, call);
        short error = GroupCodes.CodeOf(stored.Error);
        if (error != 0 && call.Version >= VersionWithError)
        {
            return new OffsetFetchResponse { ErrorCode = error };
        }

        // The oldest version has only per-partition error codes.
        StoredOffset[] offsets = stored.IsOk ? stored.Value : [.. ValidPartitionsOf(partitions ?? []).Select(StoredOffset.None)];
        return new OffsetFetchResponse
        {
            Topics = [.. ByTopic(partitions, offsets, TopicCatalog.Empty).Select(t => new OffsetFetchResponse.OffsetFetchResponseTopic
            {
                Name = t.Topic.Name!,
                Partitions = [.. t.Offsets.Select(o => new OffsetFetchResponse.OffsetFetchResponsePartition
                {
                    PartitionIndex = o.Partition.Partition,
                    CommittedOffset = o.Offset,
                    CommittedLeaderEpoch = o.LeaderEpoch,
                    Metadata = o.Metadata,
                    ErrorCode = error != 0 ? error : CodeOf(t.Topic, o),
                })],
            })],
        };
    }

    private async ValueTask<Result<StoredOffset[]>> FetchAsync(
        string group, string member, int memberEpoch, RequestedTopic[]? partitions, bool requireStable, KafkaCall call)
    {
        Result<StoredOffset[]> stored = Permissions.CheckGroup(call.Caller, group) is { } denied
            ? denied
            : await broker.Groups.FetchCommitted(
                new OffsetFetch(group, member, memberEpoch, partitions is null ? null : [.. ValidPartitionsOf(partitions)])
                {
                    WaitsUntilStable = requireStable,
                },
                call.Aborted);
        if (stored.IsOk)
        {
            stored = Array.ConvertAll(
                stored.Value,
                o => o.IsUnstable && requireStable ? StoredOffset.None(o.Partition) with { IsUnstable = true }
                    : o with { IsUnstable = false });
        }

        return stored.IsOk && partitions is null
            ? Array.FindAll(stored.Value, o => call.Caller.MayDescribeTopic(o.Partition.Topic))
            : stored;
    }

    private RequestedTopic Authorize(Caller caller, string? name, Guid id, int[] partitions) =>
        new(name, id, partitions, name is null ? KafkaError.UnknownTopicId : KafkaErrors.Of(Permissions.CheckTopic(caller, name)));

    private static short CodeOf(RequestedTopic topic, StoredOffset offset) =>
        (short)(offset.IsUnstable ? KafkaError.UnstableOffsetCommit : topic.Error);

    private static IEnumerable<TopicPartition> ValidPartitionsOf(RequestedTopic[] topics) =>
        topics.Where(t => t.Error == KafkaError.None).SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name!, p)));

    /// <summary>Groups the stored offsets in request order, or by topic when all were requested.</summary>
    private static IEnumerable<(RequestedTopic Topic, IEnumerable<StoredOffset> Offsets)> ByTopic(
        RequestedTopic[]? requested, StoredOffset[] stored, TopicCatalog topics)
    {
        if (requested is null)
        {
            foreach (IGrouping<string, StoredOffset> topic in stored.GroupBy(o => o.Partition.Topic, StringComparer.Ordinal))
            {
                yield return (new RequestedTopic(topic.Key, topics.Find(topic.Key)?.Id.Value ?? default, []), topic);
            }

            yield break;
        }

        int next = 0;
        foreach (RequestedTopic topic in requested)
        {
            if (topic.Error != KafkaError.None)
            {
                yield return (topic, topic.Partitions.Select(p => StoredOffset.None(new TopicPartition("", p))));
                continue;
            }

            yield return (topic, stored[next..(next + topic.Partitions.Length)]);
            next += topic.Partitions.Length;
        }
    }
}
