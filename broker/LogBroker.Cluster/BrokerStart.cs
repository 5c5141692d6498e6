using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>A broker's dependencies. Without a state store, the broker opens and owns the one in its data directory.</summary>
internal sealed record BrokerDependencies(
    BrokerSettings Settings,
    IDisk Disk,
    IStateStore? State,
    TimeProvider Time,
    ILoggerFactory Loggers,
    IFatalFailure Fatal,
    IPeerTransport? Peers = null)
{
    /// <summary>Stores materialized tables, and is closed with the broker; null for the default that matches the state store.</summary>
    public ITableStore? Tables { get; init; }

    /// <summary>Receives the broker before it starts, so that a simulation, which steps it by hand, can also step its startup.</summary>
    public Action<Broker>? OnCreated { get; init; }
}

/// <summary>Opens the directory, state store, metadata log and partitions. A failure releases them, the directory lock last.</summary>
internal sealed class BrokerStart
{
    private static readonly TimeSpan DiskFullPause = TimeSpan.FromSeconds(1);

    private readonly Stack<IDisposable> _owned = new();

    /// <summary>
    /// Opens a broker, and waits for space on a full disk. A pumped broker (no threads; the caller steps it) does not wait.
    /// </summary>
    public static async Task<Result<Broker>> Open(
        BrokerDependencies deps, bool isPumped, IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        for (bool isLogged = false; ; isLogged = true)
        {
            Result<Broker> opened = await TryOpen(deps, isPumped, progress, cancellation);
            if (isPumped || opened.Error is not { Code: ErrorCode.DiskFull } full)
            {
                return opened;
            }

            if (!isLogged)
            {
                BrokerLog.StartupDiskFull(deps.Loggers.CreateLogger("LogBroker.Cluster"), full.Message);
            }

            await Task.Delay(DiskFullPause, deps.Time, cancellation);
        }
    }

    private static async Task<Result<Broker>> TryOpen(
        BrokerDependencies deps, bool isPumped, IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        BrokerSettings settings = deps.Settings;
        if (settings.Check() is { } error)
        {
            return error;
        }

        Result<DataDirectory> directory = DataDirectory.Open(deps.Disk, settings.DataDirectory, settings.DirectoryOptions);
        if (!directory.IsOk)
        {
            return directory.Error;
        }

        var start = new BrokerStart();
        start._owned.Push(directory.Value);
        try
        {
            Result<Broker> broker = await start.Run(deps, directory.Value, isPumped, progress, cancellation);
            if (broker.IsOk)
            {
                start._owned.Clear();
            }

            return broker;
        }
        catch (DiskFullException e)
        {
            return new BrokerError(ErrorCode.DiskFull, e.Message);
        }
        catch (DiskReadException e)
        {
            return new BrokerError(
                ErrorCode.InvalidConfig,
                $"{e.Message}; no record was deleted. Start again once it can be read. If it never can, move it out of the data directory "
                + "(docs/operations/damaged-data.md)");
        }
        finally
        {
            while (start._owned.TryPop(out IDisposable? owned))
            {
                owned.Dispose();
            }
        }
    }

    private async Task<Result<Broker>> Run(
        BrokerDependencies deps,
        DataDirectory directory,
        bool isPumped,
        IProgress<RecoveryProgress>? progress,
        CancellationToken cancellation)
    {
        BrokerSettings settings = deps.Settings;
        ILogger log = deps.Loggers.CreateLogger("LogBroker.Cluster");
        LogOpened(directory, log);
        if (deps.Disk.ProbeHoles(directory.Path) is { } noHoles)
        {
            BrokerLog.SegmentsGrow(log, noHoles);
        }

        IStateStore? ownedState = null;
        if (deps.State is null)
        {
            ownedState = directory.OpenStateStore(out MovedStateStore? damaged);
            _owned.Push(ownedState);
            if (damaged is not null)
            {
                BrokerLog.StateMovedAside(log, damaged.Path, damaged.Reason);
            }
        }

        IStateStore state = deps.State ?? ownedState!;
        var clockFile = new DeletionClockFile(deps.Disk, directory.Path, log);
        DeletionClockState? earlierClock = directory.IsNew ? null : clockFile.Load(settings.ClockJumpHoldMs);
        if (Attach(deps, directory, state, log, out bool isNewDisk, out KnownNodes? nodes) is { } failure)
        {
            return failure;
        }

        StorageMetrics storageMetrics = Own(new StorageMetrics());
        ClusterMetrics metrics = Own(new ClusterMetrics());
        var space = new DiskSpaceGuard(deps.Disk, directory.Path, settings.DiskHeadroomBytes);
        Journal? journal = settings.Journal is { } sizes ? Own(directory.CreateJournal(sizes, space, storageMetrics, deps.Time)) : null;

        // Windows renames a file or a directory atomically only if it is closed, so there no file may wait for the scheduler.
        DeletionSettings? deletions = isPumped || OperatingSystem.IsWindows() ? null : new DeletionSettings();
        var logs = new LogEnvironment(
            deps.Disk, state, deps.Fatal, space, storageMetrics, deps.Time, settings.OpenFilesMax, journal, deletions)
        {
            Log = deps.Loggers.CreateLogger("LogBroker.Storage"),
            KeepsCaches = isPumped,
            DeletedSegments = { SliceAgeMsMax = settings.StalledReadMsMax },
        };
        if (logs.Deletions is not null)
        {
            _owned.Push(logs.Deletions);
        }

        logs.Mappings.SetLimit(deps.Disk.MappingLimitOf(directory.Path).AtMost(settings.MappingsMax));
        IBrokerThreads threads = isPumped
            ? new PumpedThreads(logs, isClusterNode: settings.Cluster is not null)
            : new BrokerThreads(logs, settings.PartitionLoops);
        _owned.Push(new ThreadStopper(threads));
        DirectoryId disk = directory.Meta.DirectoryId;
        var self = new LocalNode(deps.Time, hasPeers: settings.Cluster is not null)
        {
            Settings = settings,
            Id = directory.Meta.NodeId,
            Directory = disk,
            ReplicaDirectory = disk,
            Log = log,
            EarlierDeletionClock = earlierClock,
        };
        clockFile.Store(self);
        var cluster = new ClusterView(NodeDefaults.Of(settings));
        var boot = new BootId(settings.NewId());
        NodeDisks? disks = nodes is null ? null : NodeDisks.Begin(state, threads.HardStates, boot, nodes.Peers, directory, isNewDisk);
        var peers = new PeerRouter(self, boot, deps.Peers ?? new NoPeers(), nodes, disks);
        var env = new ReplicaEnvironment(self, logs, threads, peers, metrics)
        {
            ClientAddressOf = cluster.ClientAddressOf,
            MoveBytesPerSecond = () => cluster.MoveBytesPerSecond,
        };
        ITableStore OpenTables() => deps.Tables ?? (deps.State is null ? directory.OpenTableStore() : new MemoryTableStore());
        TableHost tables = Own(new TableHost(OpenTables, threads, cluster, metrics));
        var broker = new Broker(settings, env, cluster, tables, directory, clockFile, ownedState);
        deps.OnCreated?.Invoke(broker);
        BrokerError? error = await broker.Start(progress, cancellation);
        return error is null ? broker : error;
    }

    private static void LogOpened(DataDirectory directory, ILogger log)
    {
        MetaFile meta = directory.Meta;
        string cluster = meta.IsBootstrapped || meta.IsSingleNode ? meta.ClusterId.ToString() : "not formed yet";
        BrokerLog.Opened(log, directory.Path, cluster, meta.NodeId.Value, directory.WasCleanShutdown);
        if (!directory.WasCleanShutdown)
        {
            BrokerLog.UncleanStop(log);
        }
    }

    /// <summary>
    /// Binds the state store to the directory, replays the journal, and loads the known nodes. Fails if this node was removed or fenced.
    /// </summary>
    private static BrokerError? Attach(
        BrokerDependencies deps, DataDirectory directory, IStateStore state, ILogger log, out bool isNewDisk, out KnownNodes? nodes)
    {
        StateCondition condition = directory.Attach(state);
        if (condition == StateCondition.Lost)
        {
            BrokerLog.StateLost(log);
        }

        if (!directory.IsRestored && SingleNodeFiles.AreCopied(directory, state))
        {
            BrokerLog.SingleNodeCopied(log);
            DataDirectory.SignalRestore(deps.Disk, directory.Path);
        }

        SingleNodeFiles.Accept(directory, state);
        directory.RecoverJournal(state, deps.Loggers.CreateLogger("LogBroker.Storage"));
        isNewDisk = condition != StateCondition.Intact;
        nodes = null;

        ClusterMembers? members = null;
        if (deps.Settings.Cluster is not null && MemberListSync.Load(deps.Disk, directory, log, out members) is { } failure)
        {
            return failure;
        }

        if (RestoredCluster.RestoreIfSignaled(deps.Disk, directory, state, ref members))
        {
            BrokerLog.Restored(log);
        }

        if (deps.Settings.Cluster is null)
        {
            return null;
        }

        Result<RecoveryState> recovery =
            members is null ? RecoveryState.None : RecoveryState.Load(deps.Disk, directory, state, ref members);
        if (recovery.IsOk)
        {
            MetaFile meta = directory.Meta;
            nodes = new KnownNodes(deps.Settings.Cluster, meta.NodeId, meta.DirectoryId, members) { Recovery = recovery.Value };
        }

        return recovery.Error;
    }

    private T Own<T>(T owned)
        where T : IDisposable
    {
        _owned.Push(owned);
        return owned;
    }

    private sealed class ThreadStopper(IBrokerThreads threads) : IDisposable
    {
        public void Dispose()
        {
            threads.StopLoops();
            threads.StopFileWork();
            threads.HardStates.Dispose();
            threads.Flushes.Dispose();
        }
    }
}
