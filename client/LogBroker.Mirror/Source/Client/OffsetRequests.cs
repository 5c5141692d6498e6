using System.Collections.Concurrent;
using LogBroker.Kafka;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Lists offsets at the partitions' leaders. An unreachable leader fails only its own partitions, unless all fail.</summary>
internal sealed class OffsetRequests(BrokerRouter brokers)
{
    private const long Latest = -1;
    private const long Earliest = -2;

    public async Task<IReadOnlyDictionary<SourcePartition, SourceOffset>> ListAsync(
        IReadOnlyCollection<SourcePartition> partitions, SourceOffsetKind kind, CancellationToken cancellation)
    {
        var offsets = new ConcurrentDictionary<SourcePartition, SourceOffset>();
        SourcePartition[] pending = [.. partitions.Distinct()];
        SourceMetadata metadata = await brokers.GetCachedMetadataAsync(cancellation);
        for (int attempt = 1; ; attempt++)
        {
            Dictionary<SourcePartition, int> leaders = LeadersOf(pending, metadata);
            foreach (SourcePartition partition in pending)
            {
                offsets[partition] =
                    new(-1, leaders.ContainsKey(partition) ? KafkaError.LeaderNotAvailable : KafkaError.UnknownTopicOrPartition);
            }

            SourceException?[] failures = await Task.WhenAll(pending.GroupBy(p => leaders.GetValueOrDefault(p, -1))
                .Where(led => led.Key >= 0).Select(led => ListAtLeaderAsync(led, kind, offsets, cancellation)));

            // The first attempt used cached metadata, which can explain any error.
            pending = Array.FindAll(pending, p => attempt == 1 ? offsets[p].Error != 0 : SourceErrors.IsTransient(offsets[p].Error));
            if (pending.Length == 0 || attempt == SourceErrors.AttemptsMax)
            {
                return failures.FirstOrDefault(f => f is not null) is { } failure && offsets.Values.All(offset => offset.Error != 0)
                    ? throw failure
                    : offsets;
            }

            await SourceErrors.BackOffAsync(attempt, cancellation);
            metadata = await brokers.RefreshMetadataAsync(cancellation);
        }
    }

    /// <summary>Stores the offsets of one leader's partitions. Returns the failure if the leader is unreachable.</summary>
    private async Task<SourceException?> ListAtLeaderAsync(
        IGrouping<int, SourcePartition> led,
        SourceOffsetKind kind,
        ConcurrentDictionary<SourcePartition, SourceOffset> offsets,
        CancellationToken cancellation)
    {
        try
        {
            var response = await brokers.CallAsync<ListOffsetsResponse>(led.Key, KafkaApi.ListOffsets, RequestOf(led, kind), cancellation);
            foreach (ListOffsetsResponse.ListOffsetsTopicResponse topic in response.Topics)
            {
                foreach (var p in topic.Partitions)
                {
                    offsets[new(topic.Name, p.PartitionIndex)] = new(p.Offset, (KafkaError)p.ErrorCode);
                }
            }

            return null;
        }
        catch (SourceException e) when (e.IsRetriable)
        {
            foreach (SourcePartition partition in led)
            {
                offsets[partition] = new(-1, KafkaError.BrokerNotAvailable);
            }

            return e;
        }
    }

    /// <summary>Leaves out the partitions that do not exist.</summary>
    private static Dictionary<SourcePartition, int> LeadersOf(SourcePartition[] partitions, SourceMetadata metadata) => metadata.Topics
        .Join(partitions, topic => topic.Name, partition => partition.Topic, (topic, partition) => (partition, states: topic.Partitions))
        .Where(pair => pair.partition.Index < pair.states.Count)
        .ToDictionary(pair => pair.partition, pair => pair.states[pair.partition.Index].Leader);

    private static ListOffsetsRequest RequestOf(IEnumerable<SourcePartition> partitions, SourceOffsetKind kind)
    {
        long timestamp = kind switch
        {
            SourceOffsetKind.LogStart => Earliest,
            SourceOffsetKind.FirstRecord => 0,
            _ => Latest,
        };
        IEnumerable<ListOffsetsRequest.ListOffsetsTopic> topics = partitions.GroupBy(
            partition => partition.Topic,
            partition => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = partition.Index, Timestamp = timestamp },
            (name, listed) => new ListOffsetsRequest.ListOffsetsTopic { Name = name, Partitions = [.. listed] });
        sbyte isolation = kind == SourceOffsetKind.LastStable ? RecordRequests.ReadCommitted : default;
        return new() { ReplicaId = -1, IsolationLevel = isolation, Topics = [.. topics] };
    }
}
