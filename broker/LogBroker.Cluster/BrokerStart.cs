using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Cluster;

/// <summary>A broker's dependencies. Without a state store, the broker opens and owns the one in its data directory.</summary>
internal sealed record BrokerSurroundings(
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

    /// <summary>Receives the broker before it starts, because a caller that pumps its threads must also pump during startup.</summary>
    public Action<Broker>? Made { get; init; }
}

/// <summary>Opens the directory, state store, metadata log and partitions. A failure releases them, the directory lock last.</summary>
internal sealed class BrokerStart
{
    private static readonly TimeSpan RoomPause = TimeSpan.FromSeconds(1);

    private readonly Stack<IDisposable> _taken = new();

    /// <summary>Opens a broker. If the disk is full, a broker with its own threads waits for free space.</summary>
    public static async Task<Result<Broker>> Open(
        BrokerSurroundings around, bool isPumped, IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        for (bool isTold = false; ; isTold = true)
        {
            Result<Broker> opened = await TryOpen(around, isPumped, progress, cancellation);
            if (isPumped || opened.Error is not { Code: ErrorCode.DiskFull } full)
            {
                return opened;
            }

            if (!isTold)
            {
                BrokerLog.NoRoomToStart(around.Loggers.CreateLogger("LogBroker.Cluster"), full.Message);
            }

            await Task.Delay(RoomPause, around.Time, cancellation);
        }
    }

    private static async Task<Result<Broker>> TryOpen(
        BrokerSurroundings around, bool isPumped, IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        BrokerSettings settings = around.Settings;
        if (settings.Check() is { } error)
        {
            return error;
        }

        Result<DataDirectory> directory = DataDirectory.Open(around.Disk, settings.DataDirectory, settings.DirectoryOptions);
        if (!directory.IsOk)
        {
            return directory.Error;
        }

        var start = new BrokerStart();
        start._taken.Push(directory.Value);
        try
        {
            Result<Broker> broker = await start.Run(around, directory.Value, isPumped, progress, cancellation);
            if (broker.IsOk)
            {
                start._taken.Clear();
            }

            return broker;
        }
        catch (DiskFullException e)
        {
            return new BrokerError(ErrorCode.DiskFull, e.Message);
        }
        finally
        {
            while (start._taken.TryPop(out IDisposable? taken))
            {
                taken.Dispose();
            }
        }
    }

    private async Task<Result<Broker>> Run(
        BrokerSurroundings around,
        DataDirectory directory,
        bool isPumped,
        IProgress<RecoveryProgress>? progress,
        CancellationToken cancellation)
    {
        BrokerSettings settings = around.Settings;
        ILogger log = around.Loggers.CreateLogger("LogBroker.Cluster");
        SayOpened(directory, log);
        IStateStore? ownedState = null;
        if (around.State is null)
        {
            ownedState = directory.OpenStateStore(out MovedStateStore? damaged);
            _taken.Push(ownedState);
            if (damaged is not null)
            {
                BrokerLog.StateMovedAside(log, damaged.Path, damaged.Reason);
            }
        }

        IStateStore state = around.State ?? ownedState!;
        if (Attach(around, directory, state, log, out bool isNewDisk, out KnownNodes? nodes) is { } refusal)
        {
            return refusal;
        }

        StorageMetrics storageMetrics = Taken(new StorageMetrics());
        ClusterMetrics metrics = Taken(new ClusterMetrics());
        var logs = new LogEnvironment(
            around.Disk,
            state,
            around.Fatal,
            new DiskSpaceGuard(around.Disk, directory.Path, settings.DiskHeadroomBytes),
            storageMetrics,
            around.Time,
            settings.OpenFilesMax)
        {
            Log = around.Loggers.CreateLogger("LogBroker.Storage"),
            RaiseFormat = directory.RaiseFormat,
            DeletedSegments = { SliceAgeMsMax = settings.StalledReadMsMax },
        };
        logs.Mappings.SetLimit(around.Disk.MappingLimitOf(directory.Path).AtMost(settings.MappingsMax));
        IBrokerThreads threads = isPumped
            ? new PumpedThreads(logs, isOneOfSeveral: settings.Cluster is not null)
            : new BrokerThreads(logs, settings.PartitionLoops);
        _taken.Push(new EndOfThreads(threads));
        bool isOnDisk = around.State is null;
        var tables = Taken(new TableHome(() => around.Tables ?? (isOnDisk ? directory.OpenTableStore() : new MemoryTableStore()), threads));
        var env = new ReplicaEnvironment(around.Time)
        {
            Settings = settings,
            Logs = logs,
            Flushes = threads.Flushes,
            HardStates = threads.HardStates,
            Cold = threads.Cold,
            Peers = PeersOf(around, directory, state, threads.HardStates, isNewDisk, nodes),
            Tables = tables,
            Budget = new ProduceBudget(settings.ProduceBytesMax),
            Metrics = metrics,
            Node = directory.Meta.NodeId,
            Directory = directory.Meta.DirectoryId,
            Disk = directory.Meta.DirectoryId,
            Log = log,
        };
        var broker = new Broker(env, threads, directory, ownedState);
        around.Made?.Invoke(broker);
        BrokerError? error = await broker.Start(progress, cancellation);
        return error is null ? broker : error;
    }

    private static void SayOpened(DataDirectory directory, ILogger log)
    {
        MetaFile meta = directory.Meta;
        string cluster = meta.IsFormed || meta.IsLoneVoter ? meta.ClusterId.ToString() : "not formed yet";
        BrokerLog.Opened(log, directory.Path, cluster, meta.NodeId.Value, directory.WasCleanShutdown);
        if (!directory.WasCleanShutdown)
        {
            BrokerLog.UncleanStop(log);
        }
    }

    /// <summary>Binds the state store to the directory, and loads the known nodes. Fails if this node was removed or fenced.</summary>
    private static BrokerError? Attach(
        BrokerSurroundings around, DataDirectory directory, IStateStore state, ILogger log, out bool isNewDisk, out KnownNodes? nodes)
    {
        StateCondition condition = directory.Attach(state);
        isNewDisk = condition != StateCondition.Intact;
        nodes = null;
        if (condition == StateCondition.Lost)
        {
            BrokerLog.StateLost(log);
        }

        if (around.Settings.Cluster is null)
        {
            return null;
        }

        if (RosterKeeper.Load(around.Disk, directory, log, out Roster? roster) is { } refusal)
        {
            return refusal;
        }

        if (RestoredCluster.TakeSignal(around.Disk, directory, state, ref roster))
        {
            BrokerLog.Restored(log);
        }

        Result<RecoveryState> recovery =
            roster is null ? RecoveryState.None : RecoveryState.Load(around.Disk, directory, state, ref roster);
        if (recovery.IsOk)
        {
            MetaFile meta = directory.Meta;
            nodes = new KnownNodes(around.Settings.Cluster, meta.NodeId, meta.DirectoryId, roster) { Recovery = recovery.Value };
        }

        return recovery.Error;
    }

    private static PeerRouter PeersOf(
        BrokerSurroundings around, DataDirectory directory, IStateStore state, HardStateQueue store, bool isNewDisk, KnownNodes? nodes)
    {
        var boot = new BootId(around.Settings.NewId());
        MetaFile meta = directory.Meta;
        NodeDisks? disks = nodes is null ? null : NodeDisks.Begin(state, store, boot, nodes.Peers, directory, isNewDisk);
        return new PeerRouter(around.Settings.Cluster, meta.NodeId, boot, around.Peers ?? new NoPeers(), nodes, disks);
    }

    private T Taken<T>(T taken)
        where T : IDisposable
    {
        _taken.Push(taken);
        return taken;
    }

    private sealed class EndOfThreads(IBrokerThreads threads) : IDisposable
    {
        public void Dispose()
        {
            threads.StopLoops();
            threads.HardStates.Dispose();
            threads.Flushes.Dispose();
        }
    }
}
