using System.Collections.Concurrent;
using LogBroker.Kafka;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>A topic of <see cref="FakeKafka"/>.</summary>
internal sealed record FakeTopic(Guid Id, FakeLog[] Logs, SourceSetting[] Settings);

/// <summary>A source of two brokers in memory, for what only Kafka does: unclean elections, its compaction, damaged batches.</summary>
internal sealed class FakeKafka : ISourceCluster
{
    private long _heldBytes;

    public ConcurrentDictionary<string, FakeTopic> Topics { get; } = [];

    /// <summary>Each group's offset in orders/0.</summary>
    public ConcurrentDictionary<string, long> Groups { get; } = [];

    public ConcurrentDictionary<string, SourceQueue> Queues { get; } = [];

    public List<SourceAcl> Acls { get; } = [];

    public List<SourceQuota> Quotas { get; } = [];

    /// <summary>False leaves the leader epochs out of the metadata, as for Kafka before 2.4.</summary>
    public bool HasEpochs { get; set; } = true;

    public string? TransactionTimeoutMsMax { get; set; } = "900000";

    public bool HasAuthorizer { get; set; } = true;

    public bool IsDown { get; set; }

    /// <summary>Runs before each call, with the method's name.</summary>
    public Action<string>? BeforeCall { get; set; }

    /// <summary>The size of the responses that have not been disposed of.</summary>
    public long HeldBytes => Interlocked.Read(ref _heldBytes);

    /// <summary>Creates or recreates a topic with settings such as "retention.ms=1", and returns its first partition.</summary>
    public FakeLog Create(string topic = "orders", int partitions = 1, params string[] settings) => (Topics[topic] = new FakeTopic(
        Guid.NewGuid(),
        [.. Enumerable.Range(0, partitions).Select(_ => new FakeLog())],
        [.. settings.Select(s => new SourceSetting(s.Split('=')[0], s.Split('=')[1], SettingSource.Topic))])).Logs[0];

    public Task<SourceMetadata> GetMetadataAsync(CancellationToken cancellation) => Respond(() => new SourceMetadata(
        "fake",
        [],
        [
            .. Topics.Select(t => new SourceTopic(
                t.Key,
                t.Value.Id,
                false,
                [.. t.Value.Logs.Select((log, i) => new SourcePartitionState(i, i % 2, HasEpochs ? log.LeaderEpoch : -1, 3))])),
        ]));

    public async Task<IReadOnlyDictionary<SourcePartition, SourceOffset>> ListOffsetsAsync(
        IReadOnlyCollection<SourcePartition> partitions, SourceOffsetKind kind, CancellationToken cancellation) =>
        await Respond(() => partitions.ToDictionary(p => p, p => Topics.GetValueOrDefault(p.Topic)?.Logs[p.Index] is { } log
            ? new SourceOffset(log.OffsetOf(kind))
            : new SourceOffset(-1, KafkaError.UnknownTopicOrPartition)));

    public Task<SourceFetch> FetchAsync(
        int brokerId, IReadOnlyList<FetchPosition> positions, SourceFetchLimits limits, CancellationToken cancellation) => Respond(() =>
    {
        List<FetchedPartition> partitions = [];
        int bytes = 0;
        foreach (FetchPosition at in positions)
        {
            partitions.Add(Topics.GetValueOrDefault(at.Partition.Topic) is { } topic && topic.Id == at.TopicId
                ? topic.Logs[at.Partition.Index].Fetch(at, Math.Min(limits.PartitionBytesMax, limits.BytesMax - bytes), bytes == 0)
                : new FetchedPartition(at.Partition, KafkaError.UnknownTopicId, -1, -1, -1, [], default));
            bytes += partitions[^1].Batches.Length;
        }

        Interlocked.Add(ref _heldBytes, bytes);
        return new SourceFetch(partitions, new PooledBuffer(this, partitions));
    });

    public Task<IReadOnlyList<SourceGroup>> ListGroupsAsync(CancellationToken cancellation) =>
        Respond<IReadOnlyList<SourceGroup>>(() => [.. Groups.Keys.Select(g => new SourceGroup(g, "consumer", "Empty"))]);

    public async Task<IReadOnlyList<SourceGroupOffsets>> GetCommittedOffsetsAsync(
        IReadOnlyCollection<string> groups, CancellationToken cancellation) =>
        await Respond(() => groups.Select(g => new SourceGroupOffsets(g, [new(new("orders", 0), Groups[g], "of " + g)])).ToArray());

    public Task<IReadOnlyList<SourceQueue>> GetQueuesAsync(
        Func<string, bool> includes, IEnumerable<string> known, CancellationToken cancellation) =>
        Respond<IReadOnlyList<SourceQueue>>(() => [.. Queues.Values.Where(queue => includes(queue.Name))]);

    public Task<IReadOnlyList<byte[]>?> ExportQueueAsync(string queue, SourcePartition partition, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<byte[]>?>(null);

    public ISourceRegistry OpenRegistry() => new NoRegistry();

    public Task<string?> GetBrokerSettingAsync(string name, CancellationToken cancellation) => Respond(() => TransactionTimeoutMsMax);

    public async Task<IReadOnlyList<SourceTopicConfig>> GetTopicConfigsAsync(
        IReadOnlyCollection<string> topics, CancellationToken cancellation) =>
        await Respond(() => topics.Select(t => new SourceTopicConfig(t, Topics.GetValueOrDefault(t)?.Settings ?? [])).ToArray());

    public async Task<IReadOnlyList<SourceAcl>?> GetAclsAsync(CancellationToken cancellation) =>
        await Respond(() => HasAuthorizer ? Acls : null);

    public async Task<IReadOnlyList<SourceQuota>?> GetQuotasAsync(CancellationToken cancellation) => await Respond(() => Quotas);

    public async Task<IReadOnlyList<string>?> GetScramUsersAsync(CancellationToken cancellation) => await Respond<string[]>(() => ["shop"]);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private Task<T> Respond<T>(Func<T> response, [System.Runtime.CompilerServices.CallerMemberName] string method = "") => Task.Run(() =>
    {
        BeforeCall?.Invoke(method);
        return IsDown ? throw new SourceException(SourceFailure.Unavailable, "connection refused") : response();
    });

    private sealed class NoRegistry : ISourceRegistry
    {
        public Func<SchemaId, CancellationToken, Task<bool>>? Lookup => null;

        public Task<SourceRegistry?> ReadChangesAsync(CancellationToken cancellation) => Task.FromResult<SourceRegistry?>(null);
    }

    /// <summary>Overwrites the batches, as the next user of a pooled buffer would.</summary>
    private sealed class PooledBuffer(FakeKafka owner, List<FetchedPartition> partitions) : IDisposable
    {
        public void Dispose()
        {
            partitions.ForEach(p => p.Batches.Span.Fill(0xEE));
            Interlocked.Add(ref owner._heldBytes, -partitions.Sum(p => p.Batches.Length));
        }
    }
}
