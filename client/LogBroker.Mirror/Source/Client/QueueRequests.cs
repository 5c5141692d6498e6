using System.Collections.Concurrent;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Reads the settings and the progress of share groups, which in a LogBroker are its queues.</summary>
internal sealed class QueueRequests(BrokerRouter brokers)
{
    private const string ShareType = "share";
    private const sbyte GroupResource = 32;
    private const sbyte GroupSettingSource = 8;
    private const int QueuesPerRequest = 100;

    public async Task<IReadOnlyList<SourceQueue>> ReadAsync(
        Func<string, bool> includes, IEnumerable<string> known, CancellationToken cancellation)
    {
        var coordinators = new ConcurrentDictionary<string, int>();
        SourceMetadata metadata = await brokers.GetCachedMetadataAsync(cancellation);
        bool[] haveQueues = await Task.WhenAll(metadata.Brokers.Select(broker => TryListAsync(broker.Id, coordinators, cancellation)));
        if (!haveQueues.Contains(true))
        {
            return [];
        }

        List<SourceQueue> queues = [];
        foreach (string name in known.Where(name => includes(name) && !coordinators.ContainsKey(name)))
        {
            var found = await brokers.CallAnyAsync<FindCoordinatorResponse>(
                KafkaApi.FindCoordinator, new FindCoordinatorRequest { Key = name }, cancellation);
            if (found.ErrorCode == 0)
            {
                coordinators[name] = found.NodeId;
            }
            else
            {
                var error = (KafkaError)found.ErrorCode;
                queues.Add(new SourceQueue(name, new Dictionary<string, string>(), new Dictionary<SourcePartition, long?>(), error));
            }
        }

        foreach (IGrouping<int, string> names in coordinators.Where(c => includes(c.Key)).GroupBy(c => c.Value, c => c.Key))
        {
            foreach (string[] some in names.Chunk(QueuesPerRequest))
            {
                queues.AddRange(await DescribeAsync(names.Key, some, cancellation));
            }
        }

        return [.. queues.OrderBy(queue => queue.Name, StringComparer.Ordinal)];
    }

    /// <summary>Implements <see cref="ISourceCluster.ExportQueueAsync"/>. Starts again if the state changes between two parts.</summary>
    public async Task<IReadOnlyList<byte[]>?> ExportAsync(string queue, SourcePartition partition, CancellationToken cancellation)
    {
        List<ExportQueueResponse> parts = [];
        int attempts = 1;
        while (parts is not [.., { Next: 0 }])
        {
            var request = new ExportQueueRequest
            {
                Queue = queue,
                Topic = partition.Topic,
                PartitionIndex = partition.Index,
                From = parts is [.., var last] ? last.Next : 0,
            };
            var response = await brokers.CallAnyIfSupportedAsync<ExportQueueResponse>(KafkaApi.ExportQueue, request, cancellation);
            if (response is null or { ErrorCode: (short)KafkaError.UnsupportedVersion })
            {
                return null;
            }

            if (response.ErrorCode == 0 && (parts.Count == 0 || parts[0].StateVersion == response.StateVersion))
            {
                parts.Add(response);
                continue;
            }

            if (attempts++ == SourceErrors.AttemptsMax)
            {
                throw new SourceException(
                    SourceFailure.Unavailable,
                    $"nothing was promoted, because queue {ShownValue.Of(queue)} cannot be read in {partition.Topic}/{partition.Index}: "
                    + (response.ErrorMessage ?? "it keeps changing; stop the source's workers"));
            }

            parts.Clear();
            await SourceErrors.BackOffAsync(attempts, cancellation);
        }

        return [.. parts.Select(part => part.Part)];
    }

    /// <summary>Kafka reports -1 for a partition from which the group has not fetched yet.</summary>
    private static long? StartOf(DescribeShareGroupOffsetsResponse.PartitionResult partition) =>
        partition.ErrorCode == 0 ? Math.Max(0, partition.StartOffset) : null;

    /// <summary>Adds the share groups that a broker coordinates. Returns false if its version has none.</summary>
    private async Task<bool> TryListAsync(int broker, ConcurrentDictionary<string, int> coordinators, CancellationToken cancellation)
    {
        // Without the filter, a consumer group of the same name would hide a queue.
        var request = new ListGroupsRequest { TypesFilter = [ShareType] };
        async Task<ListGroupsResponse?> RequestAsync(BrokerConnection connection) => connection.Supports(KafkaApi.DescribeShareGroupOffsets)
            ? await connection.CallAsync<ListGroupsResponse>(KafkaApi.ListGroups, request, cancellation)
            : null;

        if (await brokers.UseAsync(broker, RequestAsync, cancellation) is not { } response)
        {
            return false;
        }

        SourceErrors.ThrowIfAny(KafkaApi.ListGroups, response.ErrorCode);
        foreach (ListGroupsResponse.ListedGroup group in response.Groups.Where(group => group.ProtocolType == ShareType))
        {
            coordinators[group.GroupId] = broker;
        }

        return true;
    }

    private async Task<List<SourceQueue>> DescribeAsync(int coordinator, string[] names, CancellationToken cancellation)
    {
        var offsetsRequest = new DescribeShareGroupOffsetsRequest
        {
            Groups = [.. names.Select(name => new DescribeShareGroupOffsetsRequest.RequestedGroup { GroupId = name, Topics = null })],
        };
        var configsRequest = new DescribeConfigsRequest
        {
            Resources = Array.ConvertAll(
                names, name => new DescribeConfigsRequest.DescribeConfigsResource { ResourceType = GroupResource, ResourceName = name }),
        };
        var offsets = await brokers.CallAsync<DescribeShareGroupOffsetsResponse>(
            coordinator, KafkaApi.DescribeShareGroupOffsets, offsetsRequest, cancellation);
        var configs = await brokers.CallAsync<DescribeConfigsResponse>(coordinator, KafkaApi.DescribeConfigs, configsRequest, cancellation);

        List<SourceQueue> queues = [];
        foreach ((var group, var config) in offsets.Groups.Join(configs.Results, g => g.GroupId, c => c.ResourceName, (g, c) => (g, c)))
        {
            bool readsNothing = group is { ErrorCode: 0 or (short)KafkaError.GroupIdNotFound, Topics: [] };
            if (readsNothing)
            {
                continue;
            }

            Dictionary<string, string> settings = config.Configs
                .Where(setting => setting is { ConfigSource: GroupSettingSource, Value: not null })
                .ToDictionary(setting => setting.Name, setting => setting.Value!.Trim());
            Dictionary<SourcePartition, long?> starts = group.Topics
                .SelectMany(topic => topic.Partitions, (topic, p) => (new SourcePartition(topic.TopicName, p.PartitionIndex), StartOf(p)))
                .ToDictionary();
            queues.Add(new(group.GroupId, settings, starts, (KafkaError)(group.ErrorCode != 0 ? group.ErrorCode : config.ErrorCode)));
        }

        return queues;
    }
}
