using System.Collections.Concurrent;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Attaches a search index to each replica, and updates them in turn on one thread of low priority (I8). The thread starts when a replica
/// first needs it. Thread-safe. Rules: docs/internals/search.md.
/// </summary>
public sealed class SearchIndexes(LocalNode self, LogEnvironment logs, ClusterView cluster) : IReplicaPlugin, ISearchIndexes, IDisposable
{
    /// <summary>The indexes that have requested work since the thread last looked.</summary>
    private readonly ConcurrentDictionary<ReplicaIndex, bool> _requested = new();

    /// <summary>Used only by the thread that indexes.</summary>
    private readonly Dictionary<ReplicaIndex, IndexUpdater> _updaters = [];

    // Neither has a timer or a wait handle, so there is nothing to dispose.
    private readonly CancellationTokenSource _stop = new();
    private readonly ManualResetEventSlim _hasWork = new();
    private readonly Lock _lock = new();
    private volatile IRecordWords? _words;
    private volatile Thread? _thread;
    private bool _hasNoThread;
    private long _round;
    private long _roundBeganMs;

    public void Attach(PartitionReplica replica)
    {
        var index = new ReplicaIndex(replica, Wake);
        replica.Hooks.Add(index);
        WakeIfNeeded(index);
    }

    /// <summary>Starts a new round at the interval of the cleaner.</summary>
    public void Tick()
    {
        if (_thread is not null && self.MonotonicMs - _roundBeganMs >= self.Settings.CleanerIntervalMs)
        {
            _roundBeganMs = self.MonotonicMs;
            Interlocked.Increment(ref _round);
            _hasWork.Set();
        }
    }

    public void Start(IRecordWords words)
    {
        _words = words;
        foreach (ReplicaIndex index in cluster.Hosted.Replicas.Select(static r => r.Hooks.Find<ReplicaIndex>()).OfType<ReplicaIndex>())
        {
            WakeIfNeeded(index);
        }

        StartThreadIfNeeded();
    }

    public bool IsIndexed(TopicPartition partition) => IndexOf(partition) is not null;

    public async ValueTask<IReadOnlyList<IndexRun>> Find(TopicPartition partition, Offset offset, WordFilter filter, bool decodes)
    {
        if (_words is not { } words || IndexOf(partition) is not { } index)
        {
            return [IndexRun.Everything];
        }

        return index.Replica.Reads.MayBeArchived(offset)
            ? await ArchivedIndex.Find(index.Replica, offset, filter, words, decodes)
            : index.Find(offset, filter, words, decodes);
    }

    /// <summary>Indexes the batches of an object, on the caller's thread. Returns no file if the topic has no index.</summary>
    public IReadOnlyList<BuiltIndexFile> BuildForArchive(PartitionReplica replica, ReadOnlyMemory<byte> batches) =>
        _words is { } words && replica.Topic.Config.HasSearchIndex ? ArchivedIndex.Build(replica, batches.Span, words) : [];

    /// <summary>Does the thread's work once, for a simulation that has only one thread. Never call <see cref="Start"/> too.</summary>
    internal void UpdateOnCallersThread(IRecordWords words, Lazy<IndexBuilder> builder)
    {
        if (_words is null)
        {
            _hasNoThread = true;
            Start(words);
        }

        _round++;
        UpdateEach(words, builder);
    }

    /// <summary>Abandons the file that is being built, and waits for the thread.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _stop.Cancel();
        }

        _thread?.Join();
    }

    private ReplicaIndex? IndexOf(TopicPartition partition) =>
        cluster.Hosted.Find(partition, out HostedPartition hosted) is null
        && hosted.Replica!.Hooks.Find<ReplicaIndex>() is { IsEnabled: true } index ? index : null;

    /// <summary>The node may have stopped between the setting's removal and that of the files.</summary>
    private bool MayHaveFiles(ReplicaIndex index)
    {
        try
        {
            return logs.Disk.DirectoryExists(index.Directory);
        }
        catch (DiskException)
        {
            return true;
        }
    }

    private void WakeIfNeeded(ReplicaIndex index)
    {
        if (index.IsEnabled || (_words is not null && MayHaveFiles(index)))
        {
            Wake(index);
        }
    }

    private void Wake(ReplicaIndex index)
    {
        _requested[index] = true;
        StartThreadIfNeeded();
        _hasWork.Set();
    }

    private void StartThreadIfNeeded()
    {
        lock (_lock)
        {
            if (_thread is null && !_hasNoThread && _words is { } words && !_requested.IsEmpty && !_stop.IsCancellationRequested)
            {
                _thread = new Thread(() => Run(words)) { IsBackground = true, Name = "search-index" };
                _thread.Start();
            }
        }
    }

    private void Run(IRecordWords words)
    {
        HostSystem.LowerThreadPriority();
        try
        {
            while (!_stop.IsCancellationRequested)
            {
                UpdateAll(words);
                _hasWork.Wait(_stop.Token);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The node is stopping.
        }
    }

    /// <summary>Runs until no index has work. The builder's memory is held only meanwhile.</summary>
    private void UpdateAll(IRecordWords words)
    {
        var builder = new Lazy<IndexBuilder>(static () => new IndexBuilder());
        do
        {
            _hasWork.Reset();
        }
        while (UpdateEach(words, builder));
    }

    /// <summary>Gives each index one turn, in an order that is the same in every run. Returns true if more work may be waiting.</summary>
    private bool UpdateEach(IRecordWords words, Lazy<IndexBuilder> builder)
    {
        foreach (ReplicaIndex index in _requested.Keys.OrderBy(static index => index.Directory, StringComparer.Ordinal))
        {
            _requested.TryRemove(index, out _);
            _updaters.TryAdd(index, new IndexUpdater(index, logs));
        }

        bool hasWork = false;
        foreach (IndexUpdater updater in _updaters.Values)
        {
            if (_stop.IsCancellationRequested)
            {
                break;
            }

            hasWork |= updater.Step(words, builder, Volatile.Read(ref _round), _stop.Token);
            if (updater.IsFinished)
            {
                _updaters.Remove(updater.Index);
            }
        }

        return hasWork;
    }
}
