using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Cluster;

/// <summary>Plugs the archive into the broker, and implements <see cref="IArchive"/>. Thread-safe.</summary>
internal sealed class BrokerArchive : IArchive, IReplicaPlugin, IDisposable
{
    private const int TickIntervalMs = 250;

    private readonly ArchiveNode _node;
    private readonly Controller _controller;
    private readonly TopicCommands _topics;
    private readonly QueueSupport _queues;
    private readonly ChainReader _reader;
    private readonly NodeLeaders _leaders = new();
    private readonly ArchivedRecords _records;
    private readonly ArchivePurger _purger;
    private readonly StoreCheck _check;
    private long _tickedMs;

    public BrokerArchive(ArchiveNode node, Controller controller, TopicCommands topics, QueueSupport queues)
    {
        _queues = queues;
        _node = node;
        _controller = controller;
        _topics = topics;
        _reader = new ChainReader(node);
        _records = new ArchivedRecords(node, controller);
        _purger = new ArchivePurger(node, controller, _leaders);
        _check = new StoreCheck(node);
        ArchiveGauges.Observe(node.Env.Metrics.Meter, _leaders, _reader);
    }

    /// <summary>Opens the store for recoveries, which have no running replica.</summary>
    public RecoveryStore OpenForRecovery(ChangeLock changes) => new(_node, _reader, changes);

    public void Attach(PartitionReplica replica)
    {
        if (!replica.Topic.IsInternal)
        {
            var tiered = new TieredPartition(_node, _reader, _leaders, replica);
            replica.Context.Archive = tiered;
            replica.Hooks.Add(tiered);
        }

        bool mayLoad = !BackupLoader.IsLoaded(replica);
        if (_node.Settings.StoresBackups || mayLoad)
        {
            var backedUp = new BackedUpPartition(_node, _reader, _leaders, replica);
            replica.Hooks.Add(backedUp);
            if (mayLoad)
            {
                replica.Hooks.AddCheck(backedUp);
            }
        }
    }

    public void OnTopicsKnown() => _check.OnTopicsKnown();

    public void Receive(ArchiveMessage message) => _records.Receive(message.Frame);

    public void Tick()
    {
        if (_node.NowMs - _tickedMs < TickIntervalMs || _node.Cluster.NotReady is not null)
        {
            return;
        }

        _tickedMs = _node.NowMs;
        LeaderWork[] led = _leaders.All;
        foreach (var work in led)
        {
            work.Tick();
        }

        _records.Request(led);
        _check.Tick();
        _purger.Tick();
        _reader.DropIdle();
    }

    public GetArchiveStatusResponse Status() => new()
    {
        NodeId = _node.Self.Id.Value,
        Url = _node.Settings.Url,
        Problem = _node.Store.Problem ?? "",
        AwaitsController = _node.Store.AwaitsController,
        StoresBackups = _node.Settings.StoresBackups,
        Partitions = { _leaders.All.Select(work => work.Status()).OrderBy(p => p.Topic, StringComparer.Ordinal).ThenBy(p => p.Partition) },
    };

    public async Task<Result<VerifyArchiveResponse>> Verify(TopicPartition partition, bool readsRecords, CancellationToken cancellation)
    {
        if ((_node.Cluster.Find(partition, out HostedPartition hosted)
            ?? hosted.Replica!.Context.CheckServesAsLeader(hosted.Replica.View, Epoch.None)) is { } error)
        {
            return error;
        }

        if (_leaders.Of(hosted.Replica!) is not { } work)
        {
            return hosted.Replica!.Topic.Config.IsArchived
                ? PartitionErrors.NotYetServing(partition)
                : PartitionErrors.Named(partition, ErrorCode.InvalidArgument, $"partition {partition} has neither an archive nor a backup");
        }

        PartitionArchive status = work.Status();
        var needed = new Offset(work switch
        {
            TieredLeader => Math.Max(status.LocalStartOffset, status.ArchivedEndOffset),
            BackupLeader => status.ArchivedEndOffset,
            _ => 0,
        });
        return await Use<VerifyArchiveResponse>(
            async () => await new ChainVerifier(_node, _reader, readsRecords, cancellation).Verify(work.ListAgain, needed));
    }

    public Task<Result<ListUnknownObjectsResponse>> ListUnknownObjects(CancellationToken cancellation) =>
        Use<ListUnknownObjectsResponse>(async () => _node.Cluster.MayMissTopics is { } error ? error : await UnknownObjects.List(_node));

    public async Task<Result<SetAsideHistoryResponse>> SetAsideHistory(SetAsideHistoryRequest request, CancellationToken cancellation)
    {
        if (!Guid.TryParseExact(request.KeptClusterId, "N", out Guid id) || id == _node.Store.Keys.Cluster.Value)
        {
            return new BrokerError(
                ErrorCode.InvalidArgument,
                $"kept_cluster_id {ShownValue.Of(request.KeptClusterId)} must be 32 hexadecimal digits, and not this cluster's id");
        }

        var move = new HistoryMove(_node, _reader, new ArchiveKeys(new ClusterId(id)), cancellation);
        if (request.CopiesMetadata)
        {
            return await Use(move.CopyMetadata);
        }

        var partition = new TopicPartition(request.Topic, request.Partition);
        LeaderWork? work = Array.Find(_leaders.All, work => work.Replica.Name == partition);
        return work is null
            ? PartitionErrors.Named(partition, ErrorCode.NotLeader, $"node {_node.Self.Id} does not upload partition {partition}")
            : await Use(() => move.Move(work));
    }

    public Task<Result<RestoreClusterResponse>> Restore(RestoreClusterRequest request, CancellationToken cancellation) =>
        Use(new ClusterRestore(_node, _reader, _controller, _topics, _queues, request, cancellation).Run);

    public void Dispose()
    {
        RepeatedWork[] all = [.. _leaders.All, _purger, _check];
        foreach (RepeatedWork work in all)
        {
            work.Close();
        }

        _node.Dispose();
    }

    /// <summary>Turns a failure of the store into an error.</summary>
    private async Task<Result<T>> Use<T>(Func<Task<Result<T>>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception e) when (_node.IsExpected(e))
        {
            return new BrokerError(e is ArchiveDamageException ? ErrorCode.PartitionQuarantined : ErrorCode.OffsetNotAvailable, e.Message);
        }
    }
}
