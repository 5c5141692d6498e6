using LogBroker.Client;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Rates;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Copying;

/// <summary>
/// Moves batches from the source's brokers to the target. Its memory is one response per broker and a fixed number of responses that are
/// being imported, whatever the number of partitions. Thread-safe.
/// </summary>
/// <param name="clusters">The clusters.</param>
/// <param name="prepare">Copies what the target must have before it gets some fetched batches of a topic.</param>
internal sealed class CopyPipeline(MirrorClusters clusters, Func<string, ReadOnlyMemory<byte>, Task> prepare) : IAsyncDisposable
{
    private const int ResponsesImportingMax = 6;
    private const int PartitionBytesMax = 1024 * 1024;
    private const int FetchingBytesMax = 32 * 1024 * 1024;

    /// <summary>With the partitions' headers, a response still fits into a pooled buffer of 4 MiB.</summary>
    private const int ResponseBytesMax = (4096 - 128) * 1024;

    private readonly MirrorImporter _importer = clusters.Target.Mirrors.CreateImporter();
    private readonly RatePacer? _pacer = clusters.Options.BytesPerSecondMax is { } rate ? new RatePacer(rate, clusters.Time) : null;
    private readonly SemaphoreSlim _importSlots = new(ResponsesImportingMax);
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<int, (BrokerFetcher Fetcher, Task Running)> _fetchers = [];
    private long _records;
    private long _bytes;

    public MirrorClusters Clusters => clusters;

    /// <summary>Limits the partitions that compare their logs at a time.</summary>
    public SemaphoreSlim StartSlots { get; } = new(MirrorClusters.Parallelism);

    /// <summary>The records that the target has acknowledged.</summary>
    public long Records => Interlocked.Read(ref _records);

    /// <summary>The size of their batches.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    public SourceFetchLimits FetchLimits
    {
        get
        {
            lock (_fetchers)
            {
                long total = Math.Min(FetchingBytesMax, (clusters.Options.BytesPerSecondMax ?? long.MaxValue) / 4);
                int bytes = (int)Math.Clamp(total / _fetchers.Count, 1, ResponseBytesMax);
                return new SourceFetchLimits(bytes, Math.Min(bytes, PartitionBytesMax), clusters.Options.SyncInterval / 10);
            }
        }
    }

    public void Add(CopyCursor cursor)
    {
        lock (_fetchers)
        {
            if (!_fetchers.ContainsKey(cursor.Broker))
            {
                var fetcher = new BrokerFetcher(this, cursor.Broker);
                _fetchers[cursor.Broker] = (fetcher, Task.Run(() => fetcher.RunAsync(_stop.Token)));
            }

            _fetchers[cursor.Broker].Fetcher.Add(cursor);
        }
    }

    /// <summary>Waits for the rate limit and for capacity, starts a response's imports, and disposes of it when they end.</summary>
    public async Task AdmitAsync(SourceFetch fetch, int bytes, Action<SourceFetch, List<Task>> startImports)
    {
        List<Task> imports = [];
        bool hasSlot = false;
        try
        {
            await (_pacer?.WaitAsync(bytes, _stop.Token) ?? ValueTask.CompletedTask);
            await _importSlots.WaitAsync(_stop.Token);
            hasSlot = true;
            startImports(fetch, imports);
        }
        finally
        {
            _ = ReleaseAsync(fetch, imports, hasSlot);
        }
    }

    /// <summary>Starts an import once it is prepared and the partition's previous one has started. Returns the import.</summary>
    public async Task<Task> StartImportAsync(
        Task previousStart, TopicPartition partition, string sourceId, long expectedOffset, CommittedBatches batches)
    {
        await Task.WhenAll(previousStart, prepare(partition.Topic, batches.Bytes));
        return ImportAsync(partition, sourceId, expectedOffset, batches);
    }

    /// <summary>Stops fetching. The partitions must have ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_fetchers.Values.Select(f => f.Running));
        await _importer.DisposeAsync();
    }

    private async Task ImportAsync(TopicPartition partition, string sourceId, long expectedOffset, CommittedBatches batches)
    {
        await _importer.ImportAsync(partition, sourceId, expectedOffset, batches.Bytes, batches.NextOffset, _stop.Token);
        Interlocked.Add(ref _records, batches.Records);
        Interlocked.Add(ref _bytes, batches.Bytes.Length);
    }

    private async Task ReleaseAsync(SourceFetch fetch, List<Task> imports, bool hasSlot)
    {
        await Task.WhenAll(imports).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // their cursors report failures
        fetch.Dispose();
        if (hasSlot)
        {
            _importSlots.Release();
        }
    }
}
