using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Steps each node's search indexes in place of their thread, and looks up records that the node has just served. The index must never
/// rule one out (I1 in docs/internals/search.md). A record's only word is the hash of its value. Not thread-safe.
/// </summary>
internal sealed class IndexWorkload(Clients clients, Func<IReadOnlyList<TopicPartition>> partitions) : IRecordWords
{
    private const int StepMsMax = 300;

    private readonly SimRandom _random = clients.Random.Fork();
    private readonly Lazy<IndexBuilder> _builder = new(() => new IndexBuilder());
    private bool _skipsArchive;

    /// <summary>Lookups that an index file or an object's index answered.</summary>
    public int Hits { get; private set; }

    public int Version => 1;

    public void Begin() => clients.Cluster.Scheduler.After(SimScheduler.Ms(_random.Between(1, StepMsMax)), Step);

    /// <summary>
    /// From now on, look-ups leave an archive's tiny cache alone. Each holds a download for seconds, so they would take nearly all of it
    /// from the readers and queues whose progress is checked (A10).
    /// </summary>
    public void Heal() => _skipsArchive = clients.Swarm.Archive is { HasTinyCache: true };

    public void Add(ReadOnlySpan<byte> batches, IndexBuilder builder)
    {
        foreach (RecordId record in RecordId.BatchesOf(batches.ToArray()).SelectMany(RecordId.AllOf))
        {
            builder.Add(WordOf(record));
        }
    }

    public Guid FingerprintOf(SchemaId id) => Guid.Empty;

    private static uint WordOf(RecordId record) => (uint)(record.Value ?? 0);

    private void Step()
    {
        Begin();
        foreach (SimNode node in clients.Cluster.Nodes.Where(node => node is { State: SimNodeState.Up, IsPaused: false }))
        {
            var indexes = (SearchIndexes)node.Broker!.SearchIndexes;
            node.Enter(() => indexes.UpdateOnCallersThread(this, _builder));
        }

        TopicPartition partition = _random.Pick(partitions());
        double fraction = _random.NextDouble();
        _random.Pick(clients.Cluster.Nodes).Call(broker => LookUp(broker, partition, fraction));
    }

    private async Task LookUp(Broker broker, TopicPartition partition, double fraction)
    {
        if (broker.Hosted.Find(partition, out HostedPartition hosted) is not null)
        {
            return;
        }

        var at = new Offset((long)(fraction * hosted.Replica!.Log.Bounds.HighWatermark.Value));
        if (_skipsArchive && hosted.Replica.Reads.MayBeArchived(at))
        {
            return;
        }

        var command = new FetchCommand([new FetchItem(partition, at, 1, Epoch.None)], 1, 1, 0) { AllowsFollower = true };
        if (await broker.Fetch(command, CancellationToken.None) is not { IsOk: true } response)
        {
            return;
        }

        foreach (RecordId record in RecordId.BatchesOf(ReadItem.Of(response.Value).Bytes).SelectMany(RecordId.AllOf).Take(1))
        {
            IReadOnlyList<IndexRun> runs = await broker.SearchIndexes.Find(partition, record.Offset, WordFilter.Of(WordOf(record)), false);
            IndexRunKind[] kinds = [.. runs.Where(run => run.From <= record.Offset && record.Offset < run.Until).Select(run => run.Kind)];
            if (kinds.Contains(IndexRunKind.RuledOut))
            {
                throw new SimViolation("IndexHidesNoRecord", $"{partition}: node {broker.NodeId} rules out the record at {record.Offset}");
            }

            Hits += kinds.Count(kind => kind == IndexRunKind.Candidate);
        }
    }
}
