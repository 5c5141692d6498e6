using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Mirror;

/// <summary>The source and the target of a mirror, with the lookups that all its commands need. Owns neither. Thread-safe.</summary>
internal sealed class MirrorClusters(ISourceCluster source, LogBrokerClient target, MirrorOptions options)
{
    /// <summary>How many partitions, topics or groups are worked on at a time.</summary>
    public const int Parallelism = 8;

    private readonly Lock _lock = new();
    private Task<SourceMetadata>? _metadata;
    private long _metadataRequestedAt;

    public ISourceCluster Source => source;

    public LogBrokerClient Target => target;

    public MirrorOptions Options => options;

    public TimeProvider Time => target.Options.TimeProvider;

    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, CancellationToken, ValueTask> action, CancellationToken ct) =>
        Parallel.ForEachAsync(items, new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = ct }, action);

    /// <summary>Describes a failed call and names its cluster; null for any other exception.</summary>
    public static string? Describe(Exception failure) => failure switch
    {
        SourceException => "source: " + failure.Message,
        LogBrokerException => "target: " + failure.Message,
        _ => null,
    };

    /// <summary>Converts the error that the source returned for a partition.</summary>
    public static SourceException FailureOf(TopicPartition partition, KafkaError error) => error == KafkaError.TopicAuthorizationFailed
        ? new(SourceFailure.Authorization, $"the user lacks the permission Read on topic {partition.Topic}")
        : new(SourceFailure.Unavailable, $"{partition} is unavailable ({error})");

    /// <summary>Returns a reader of the source's schemas; null if they are not to be copied.</summary>
    public ISourceRegistry? OpenRegistry() => options.CopiesSchemas ? options.Registry ?? source.OpenRegistry() : null;

    /// <summary>Returns recent metadata. Callers share one request, because all partitions of a broker fail together.</summary>
    public Task<SourceMetadata> GetSourceMetadataAsync(CancellationToken ct)
    {
        lock (_lock)
        {
            if (_metadata is null || (_metadata.IsCompleted && Time.GetElapsedTime(_metadataRequestedAt) > options.SyncInterval / 4))
            {
                _metadataRequestedAt = Time.GetTimestamp();
                _metadata = source.GetMetadataAsync(CancellationToken.None);
            }

            return _metadata.WaitAsync(ct);
        }
    }

    /// <summary>Finds a partition's leader in the source.</summary>
    public async Task<SourceLeader> FindLeaderAsync(TopicPartition partition, CancellationToken ct)
    {
        SourceMetadata metadata = await GetSourceMetadataAsync(ct);
        SourceTopic? topic = metadata.Topics.FirstOrDefault(t => t.Name == partition.Topic);
        if (topic is null || partition.Partition >= topic.Partitions.Count)
        {
            throw FailureOf(partition, KafkaError.UnknownTopicOrPartition);
        }

        SourcePartitionState state = topic.Partitions[partition.Partition];
        return state.Leader >= 0
            ? new SourceLeader(partition, state.Leader, state.LeaderEpoch, metadata.ClusterId, topic.Id)
            : throw FailureOf(partition, KafkaError.LeaderNotAvailable);
    }

    /// <summary>Returns an offset of each partition, and fails if one is unavailable.</summary>
    public async Task<Dictionary<TopicPartition, long>> GetSourceOffsetsAsync(
        IEnumerable<TopicPartition> partitions, SourceOffsetKind kind, CancellationToken ct)
    {
        SourcePartition[] requested = [.. partitions.Select(p => new SourcePartition(p.Topic, p.Partition))];
        var offsets = new Dictionary<TopicPartition, long>();
        foreach ((SourcePartition key, SourceOffset listed) in await source.ListOffsetsAsync(requested, kind, ct))
        {
            var partition = new TopicPartition(key.Topic, key.Index);
            offsets[partition] = listed.Error == KafkaError.None ? listed.Offset : throw FailureOf(partition, listed.Error);
        }

        return offsets;
    }

    public async Task<long> GetSourceOffsetAsync(TopicPartition partition, SourceOffsetKind kind, CancellationToken ct) =>
        (await GetSourceOffsetsAsync([partition], kind, ct))[partition];
}

/// <summary>The broker that leads a partition of the source, in one leader epoch.</summary>
internal sealed record SourceLeader(TopicPartition Partition, int Broker, int Epoch, string ClusterId, Guid TopicId)
{
    public FetchPosition At(long offset) => new(new SourcePartition(Partition.Topic, Partition.Partition), offset, Epoch, TopicId);
}
