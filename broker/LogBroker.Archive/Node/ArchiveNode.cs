using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>What all archived partitions of a node share. Thread-safe. Rules: docs/internals/archive.md.</summary>
/// <param name="env">The node.</param>
/// <param name="settings">The archive's settings.</param>
/// <param name="cluster">The metadata.</param>
/// <param name="features">Marks the archive as in use.</param>
/// <param name="directory">Has the cluster's id.</param>
/// <param name="catchUp">Calls back once the node has all metadata that was committed at the call, or with an error.</param>
/// <param name="index">Builds the search index for the batches of an object.</param>
public sealed class ArchiveNode(
    ReplicaEnvironment env, ArchiveSettings settings, ClusterView cluster, ClusterFeatures features, DataDirectory directory,
    Action<Action<BrokerError?>> catchUp, Func<PartitionReplica, ReadOnlyMemory<byte>, IReadOnlyList<BuiltIndexFile>> index) : IDisposable
{
    private const int LogIntervalMs = 60_000;

    private readonly ColdReads? _workers = env.Threads.Cold is null ? null : new ColdReads("archive");
    private long _nextLogMs;
    private volatile bool _isStopped;

    public ReplicaEnvironment Env => env;

    public LocalNode Self => env.Self;

    public ArchiveSettings Settings => settings;

    public ClusterView Cluster => cluster;

    public ClusterFeatures Features => features;

    public ClusterStore Store { get; } =
        new(env.Self, settings, cluster, directory, new StoreNotes(env.Logs, settings.Url), new ArchiveCounters(env.Metrics.Meter));

    internal MetadataBackup MetadataBackup => LazyInitializer.EnsureInitialized(ref field, () => new MetadataBackup(Self, Store));

    /// <summary>The bytes of objects in memory (A1).</summary>
    internal Budget Uploads { get; } = new(settings.UploadBytesMax);

    public ArchiveCatalog Catalog => cluster.MetadataIfBootstrapped?.State.Archive ?? ArchiveCatalog.Empty;

    public long NowMs => Self.MonotonicMs;

    /// <summary>True if another node may have archived a topic without this one knowing yet (A9).</summary>
    internal bool MayMissArchives => !Self.IsStandalone && (Self.Settings.HasArchive || features.InUse.Contains(ClusterFeature.Archive));

    /// <summary>True for a failure that is reported and tried again; any other is a bug. After a stop, calls fail in many ways.</summary>
    public bool IsExpected(Exception failure) => failure is IOException || _isStopped;

    /// <summary>Calls back with true once the node knows of all topics that are archived now, or with false after a while.</summary>
    internal void CatchUp(Action<bool> done) => catchUp(error => done(error is null));

    internal IReadOnlyList<BuiltIndexFile> Index(PartitionReplica replica, ReadOnlyMemory<byte> batches) => index(replica, batches);

    /// <summary>Runs work that reads the disk or computes, on the archive's own threads. A simulated broker has none.</summary>
    public async Task<T> Work<T>(Func<T> work) => _workers is null ? work() : await _workers.Run(work);

    /// <summary>Deletes an object, or returns why that failed.</summary>
    internal async Task<Exception?> TryDelete(string key)
    {
        try
        {
            await Store.Delete(key);
            return null;
        }
        catch (Exception e) when (IsExpected(e))
        {
            return e;
        }
    }

    /// <summary>Completes after a time, in the caller's context.</summary>
    internal Task Delay(long ms) => Waiting.InTime(new TaskCompletionSource().Task, TimeSpan.FromMilliseconds(ms), Self.Time);

    /// <summary>Logs a failure, at most one a minute for all partitions. The status has all of them.</summary>
    internal void Report(string subject, Exception failure)
    {
        long nextMs = Volatile.Read(ref _nextLogMs);
        if (_isStopped || NowMs < nextMs || Interlocked.CompareExchange(ref _nextLogMs, NowMs + LogIntervalMs, nextMs) != nextMs)
        {
            return;
        }

        if (failure is ArchiveDamageException)
        {
            ArchiveLog.ArchiveDamaged(Self.Log, subject, failure.Message);
        }
        else if (failure.Message == Store.Problem)
        {
            ArchiveLog.ArchiveUnusable(Self.Log, failure.Message);
        }
        else
        {
            ArchiveLog.ArchiveWorkFailed(Self.Log, subject, failure.Message);
        }
    }

    /// <summary>The error for a client. Neither code lets a consumer skip records (A9).</summary>
    internal BrokerError ErrorOf(TopicPartition partition, Exception failure)
    {
        Report(partition.ToString(), failure);
        return failure is ArchiveDamageException damage
            ? PartitionErrors.Named(
                partition, ErrorCode.PartitionQuarantined,
                $"partition {partition}: {damage.Message}; put the object back, or read from offset {damage.Until}")
            : PartitionErrors.Named(
                partition, ErrorCode.OffsetNotAvailable, $"the archive of partition {partition} cannot be used now: {failure.Message}");
    }

    public void Dispose()
    {
        _isStopped = true;
        Store.Dispose();
        _workers?.Dispose();
    }
}
