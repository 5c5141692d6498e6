using System.Text;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Topics. Only translates between messages and broker calls.</summary>
public sealed class TopicsService(IBroker broker)
{
    private const int RequestIdBytesMax = 64;
    private const int ConfigEntriesMax = 100;
    private const int PageSizeDefault = 1_000;
    private const int PageSizeMax = 10_000;

    private static readonly TopicConfigKey CleanupPolicy = TopicConfigKeys.All.First(key => key.Key == "cleanup.policy");

    private readonly ClusterDescriptionCache _cluster = new(broker, TimeProvider.System);

    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Unary(TopicMethods.CreateTopic, CreateTopic);
        table.Unary(TopicMethods.GetTopic, GetTopic);
        table.Unary(TopicMethods.ListTopics, ListTopics);
        table.Unary(TopicMethods.UpdateTopic, UpdateTopic);
        table.Unary(TopicMethods.DeleteTopic, DeleteTopic);
        table.Unary(TopicMethods.AddPartitions, AddPartitions);
        table.Unary(TopicMethods.DeleteRecords, DeleteRecords);
    }

    private async Task<Topic> CreateTopic(CreateTopicRequest request, ServerCallContext context)
    {
        if ((RequestErrors.TooMany("config", request.Config.Count, ConfigEntriesMax)
            ?? RequestErrors.OutOfRange(
                "request_id bytes", Encoding.UTF8.GetByteCount(request.RequestId), 0, RequestIdBytesMax)) is { } error)
        {
            return context.Refuse<Topic>(error);
        }

        var command = new CreateTopicCommand(
            request.Name, request.Partitions, request.ReplicationFactor, request.Config, request.RequestId, request.ValidateOnly);
        return Respond(await context.ChangesOf(broker).CreateTopic(command), context);
    }

    private Task<Topic> GetTopic(GetTopicRequest request, ServerCallContext context) =>
        Task.FromResult(Respond(broker.DescribeTopic(request.Name), context));

    private Task<ListTopicsResponse> ListTopics(ListTopicsRequest request, ServerCallContext context)
    {
        if ((RequestErrors.OutOfRange("page_size", request.PageSize, 0, int.MaxValue) ?? broker.NotReady) is { } error)
        {
            return Task.FromResult(context.Refuse<ListTopicsResponse>(error));
        }

        int size = request.PageSize == 0 ? PageSizeDefault : Math.Min(request.PageSize, PageSizeMax);
        var response = new ListTopicsResponse();
        var rest = broker.Topics.Topics
            .Where(topic => (request.IncludeInternal || !topic.IsInternal) && context.Caller.MayDescribeTopic(topic.Name))
            .SkipWhile(topic => string.CompareOrdinal(topic.Name, request.PageToken) <= 0 && request.PageToken.Length > 0);
        foreach (var topic in rest)
        {
            if (response.Topics.Count == size)
            {
                response.NextPageToken = response.Topics[^1].Name;
                break;
            }

            // A topic may be deleted between the list and its description.
            if (broker.DescribeTopic(topic.Name) is { IsOk: true } described)
            {
                response.Topics.Add(ToMessage(described.Value, context.Caller, request.Brief));
            }
        }

        return Task.FromResult(response);
    }

    private async Task<Topic> UpdateTopic(UpdateTopicRequest request, ServerCallContext context)
    {
        if (RequestErrors.TooMany("set", request.Set.Count, ConfigEntriesMax) is { } error)
        {
            return context.Refuse<Topic>(error);
        }

        if (request.Set.Keys.FirstOrDefault(request.Unset.Contains) is { } conflictingKey)
        {
            return context.Refuse<Topic>(RequestErrors.Invalid("unset", ShownValue.Of(conflictingKey), "is in `set` as well"));
        }

        var command = new AlterTopicCommand(request.Name, request.Set, request.Unset, request.ValidateOnly)
        {
            Gaps = [.. request.Gaps.Select(gap => (gap.Key, new OffsetGap(gap.Value.FromOffset, gap.Value.UntilOffset)))],
        };
        return Respond(await context.ChangesOf(broker).AlterTopic(command), context);
    }

    private async Task<DeleteTopicResponse> DeleteTopic(DeleteTopicRequest request, ServerCallContext context)
    {
        TopicId? id = null;
        if (request.TopicId.Length > 0)
        {
            if (!Guid.TryParseExact(request.TopicId, "N", out var guid))
            {
                return context.Refuse<DeleteTopicResponse>(
                    RequestErrors.Invalid("topic_id", ShownValue.Of(request.TopicId), "is not 32 hex digits"));
            }

            id = new TopicId(guid);
        }

        var result = await context.ChangesOf(broker).DeleteTopic(request.Name, id, request.ValidateOnly);
        return result.IsOk
            ? new DeleteTopicResponse { TopicId = result.Value.ToString() }
            : context.Refuse<DeleteTopicResponse>(result.Error);
    }

    private async Task<Topic> AddPartitions(AddPartitionsRequest request, ServerCallContext context)
    {
        var command = new AddPartitionsCommand(request.Name, request.Partitions, request.ValidateOnly) { ProtectsTables = true };
        return Respond(await context.ChangesOf(broker).AddPartitions(command), context);
    }

    private async Task<DeleteRecordsResponse> DeleteRecords(DeleteRecordsRequest request, ServerCallContext context)
    {
        if (request.Partitions.Count == 0)
        {
            return context.Refuse<DeleteRecordsResponse>(RequestErrors.Invalid("partitions", "(empty)", "must name at least one"));
        }

        var error = RequestErrors.TooMany("partitions", request.Partitions.Count, Limits.PartitionsPerFetchMax);
        if (request.MirrorSource.Length > 0)
        {
            error ??= await broker.Mirrors.CheckSource(request.Topic, request.MirrorSource, context.CancellationToken);
        }

        // Pass 0 validates all partitions, before pass 1 changes any.
        for (int pass = request.ValidateOnly ? 1 : 0; error is null && pass < 2; pass++)
        {
            var response = new DeleteRecordsResponse();
            foreach (var requested in request.Partitions)
            {
                var result = await context.ChangesOf(broker).DeleteRecords(
                    new TopicPartition(request.Topic, requested.Partition), new Offset(requested.BeforeOffset),
                    request.ValidateOnly || pass == 0);
                error ??= result.Error;
                if (error is not null)
                {
                    break;
                }

                response.Partitions.Add(new DeletedRecords { Partition = requested.Partition, LogStartOffset = result.Value.Value });
            }

            if (error is null && pass == 1)
            {
                return response;
            }
        }

        return context.Refuse<DeleteRecordsResponse>(error!);
    }

    private Topic Respond(Result<TopicDescription> result, ServerCallContext context) =>
        result.IsOk ? ToMessage(result.Value, context.Caller) : context.Refuse<Topic>(result.Error);

    private Topic ToMessage(TopicDescription topic, Caller caller, bool isBrief = false)
    {
        var message = new Topic
        {
            Name = topic.Name,
            TopicId = topic.Id.ToString(),
            Internal = TopicName.IsInternal(topic.Name),
            ReplicationFactor = topic.ReplicationFactor,
        };
        bool isPlanned = topic.Id == default; // it has no replicas yet, and looking for them describes the whole cluster
        foreach (var partition in topic.Partitions)
        {
            var name = new TopicPartition(topic.Name, partition.Partition);
            message.Partitions.Add(ToMessage(partition, isBrief || isPlanned ? [] : _cluster.Replicas(name)));
        }

        if (!caller.May(AccessOperation.DescribeConfigs, AccessResource.Topic, topic.Name))
        {
            return message;
        }

        if (topic.Config.IsMirror)
        {
            (MirrorLag? lag, long ageMs) = broker.Mirrors.LastReport(topic.Id).GetValueOrDefault();
            message.Mirror = new TopicMirror { Source = topic.Config.MirrorSource, LastReport = lag, ReportAgeMs = ageMs };
        }

        if (isBrief)
        {
            message.Config.Add(new ConfigEntry { Key = CleanupPolicy.Key, Value = CleanupPolicy.Show(topic.Config) });
            return message;
        }

        EffectiveDefaults defaults = broker.Defaults.Current;
        foreach (TopicConfigKey key in TopicConfigKeys.All)
        {
            bool isOwn = topic.Overrides.ContainsKey(key.Key);
            DefaultSource source = DefaultKeys.Of(key) is { } known ? defaults.SourceOf(known) : DefaultSource.BuiltIn;
            if (key.IsListedOnlyWhenSet && !isOwn && source == DefaultSource.BuiltIn)
            {
                continue;
            }

            var inherited = source == DefaultSource.BuiltIn ? ConfigEntry.Types.Origin.Default : ConfigEntry.Types.Origin.Broker;
            message.Config.Add(new ConfigEntry
            {
                Key = key.Key,
                Value = key.Show(topic.Config),
                Origin = isOwn ? ConfigEntry.Types.Origin.Topic : inherited,
                SetForCluster = !isOwn && source == DefaultSource.Set,
                Documentation = key.Key == TopicConfigKeys.CompressionType && topic.IgnoresCompressionType
                    ? "No effect, because version 0.1.0 has stored it. Set it again."
                    : key.Documentation,
            });
        }

        return message;
    }

    private static Partition ToMessage(PartitionDescription partition, IReadOnlyList<NodeId> replicas)
    {
        var message = new Partition
        {
            Partition_ = partition.Partition,
            LeaderNodeId = partition.Leader.Value,
            LeaderEpoch = partition.LeaderEpoch.Value,
            LogStartOffset = partition.LogStart.Value,
            HighWatermark = partition.HighWatermark.Value,
            SizeBytes = partition.SizeBytes,
            ArchivedBytes = partition.ArchivedBytes,
            LocalStartOffset = partition.LocalStart.Value,
            Gaps = { partition.Gaps.Select(ConsumerService.ToMessage) },
            State = (Partition.Types.State)partition.State,
            Detail = partition.Detail,
        };
        message.ReplicaNodeIds.Add(replicas.Select(node => node.Value));
        return message;
    }
}
