using System.Buffers;
using System.Text;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>A simulated cluster with a store. A record's value is its number, padded to 1,000 bytes, and so is its timestamp.</summary>
internal sealed class ArchiveScript : IDisposable
{
    public const string Tiered = "remote.storage.enable=true local.retention.ms=1000 retention.ms=-1 segment.ms=1000";
    public const string Compacted = "cleanup.policy=compact segment.ms=1000 min.cleanable.dirty.ratio=0 delete.retention.ms=1000";

    public static readonly TopicPartition T = new("t", 0);
    public static readonly TopicPartition ClusterLog = new(SimCluster.MetadataTopic, 0);

    private int _values;

    /// <param name="nodes">The nodes.</param>
    /// <param name="objects">The objects of another cluster's store. The invariants of replication are then not checked.</param>
    /// <param name="seed">Another seed gives another cluster id.</param>
    /// <param name="with">Changes the settings.</param>
    /// <param name="prepare">Changes the cluster before its nodes start.</param>
    /// <param name="isChecked">False if the test itself destroys committed records.</param>
    public ArchiveScript(
        int nodes = 3, SortedDictionary<string, byte[]>? objects = null, ulong seed = 1,
        Func<ArchiveSettings, ArchiveSettings>? with = null, Action<SimCluster>? prepare = null, bool isChecked = true)
    {
        var settings = new ArchiveSettings
        {
            StoresBackups = true,
            UploadIntervalMs = 500,
            ObjectBytesMax = 12_000,
            BlockBytes = 2_500,
            DownloadBytesMax = 8_000,
            Paging = new ObjectPaging(PageObjects: 3, KeptObjects: 1),
            ListIntervalMs = 10_000,
        };
        Script = Script.Start(nodes, seed, spares: nodes > 1 ? 1 : 0, isChecked: isChecked && objects is null, prepare: cluster =>
        {
            Store = new SimObjectStore(cluster.Scheduler, new SimRandom(seed))
            {
                Objects = objects ?? new(StringComparer.Ordinal),
                CanBeUnmounted = true,
            };
            settings = settings with { Url = Store.Url, OpenStore = () => Store };
            cluster.Settings = cluster.Settings with { Archive = with?.Invoke(settings) ?? settings, RetentionCheckMs = 500 };
            prepare?.Invoke(cluster);
        });
    }

    public Script Script { get; }

    public SimObjectStore Store { get; private set; } = null!;

    public SimCluster Cluster => Script.Cluster;

    public static long[] Range(long first, int count) => [.. Enumerable.Range(0, count).Select(i => first + i)];

    public static Dictionary<string, string> Pairs(string text) => QueueScript.Pairs(text)!;

    public void Dispose() => Cluster.End();

    /// <summary>The part that the keys of all objects of a topic contain.</summary>
    public string FolderOf(string topic) => $"/{Cluster.Newest!.Topics.Find(topic)!.Id}/";

    /// <summary>Creates the topic "t" with records, and waits until they are only in the archive.</summary>
    public ArchiveScript WithArchivedRecords(int records, string config = "")
    {
        Script.Create(T.Topic, 1, Pairs($"{Tiered} {config}"));
        Write(T, records);
        UntilOnlyArchived(T);
        return this;
    }

    public void Until(Func<bool> holds, Func<string>? state = null)
    {
        for (int step = 0; !holds(); step++)
        {
            Assert.True(step < 1_200, state?.Invoke() ?? string.Join('\n', Cluster.InService.Select(n => n.Broker?.Archive.Status())));
            Script.Run(50);
        }
    }

    public void UntilUploaded() => Until(() => Cluster.InService.SelectMany(node => node.Broker?.Archive.Status().Partitions ?? [])
        .All(p => p is { IsListed: true, Problem: "", Kind: not PartitionArchive.Types.Kind.Restoring }
            && Math.Max(p.ArchivedEndOffset, p.StartOffset) == p.HighWatermark));

    public void UntilOnlyArchived(TopicPartition partition) => Until(() =>
        Cluster.InService.Select(node => ReplicaOn(node, partition)?.Log.Bounds)
            .All(b => b is null || b.LogStart == Leader(partition).End));

    /// <summary>The keys of the topics' archived records, in offset order.</summary>
    public string[] ArchivedKeys(string ending = ".log") =>
        [.. Store.Objects.Keys.Where(k => k.Contains("/log-", StringComparison.Ordinal) && k.EndsWith(ending, StringComparison.Ordinal))];

    public (SimNode Node, Offset End) Leader(TopicPartition partition)
    {
        SimNode? Find() => Cluster.InService.Where(node => !node.IsPaused && ReplicaOn(node, partition)?.View.Serves == true)
            .MaxBy(node => ReplicaOn(node, partition)!.View.Epoch);
        Assert.True(Cluster.RunUntil(() => Find() is not null, SimScheduler.Ms(30_000)), $"{partition} has no leader");
        return (Find()!, ReplicaOn(Find()!, partition)!.Log.Bounds.HighWatermark);
    }

    public PartitionArchive Status(TopicPartition partition) =>
        Leader(partition).Node.Broker!.Archive.Status().Partitions
            .SingleOrDefault(p => (p.Topic, p.Partition) == (partition.Topic, 0)) ?? new();

    public Task<T> Begin<T>(SimNode node, Func<Broker, Task<T>> call)
    {
        Task<T>? task = null;
        node.Call(broker => task = call(broker));
        return task!;
    }

    public T Await<T>(Task<T> task)
    {
        Assert.True(Cluster.RunUntil(() => task.IsCompleted, SimScheduler.Ms(60_000)));
        return task.Result;
    }

    /// <summary>Calls a partition's leader, and waits for the result.</summary>
    public T Call<T>(TopicPartition partition, Func<Broker, ValueTask<T>> call) =>
        Await(Begin(Leader(partition).Node, b => call(b).AsTask()));

    public Result<TopicDescription> Alter(string settings) => Call(
        ClusterLog, b => b.AlterTopic(new AlterTopicCommand(T.Topic, Pairs(settings), [], false), default));

    /// <summary>Writes batches of one record each.</summary>
    public void Write(TopicPartition partition, int records, Func<int, string>? key = null)
    {
        for (int i = 0; i < records; i++)
        {
            Assert.Null(TryWrite(partition, key?.Invoke(i), $"{_values,1_000}").Error);
        }
    }

    public ProduceOutcome TryWrite(TopicPartition partition, string? key, string? value)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Assert.True(builder.TryAppend(
            _values++, key is null ? null : Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value)));
        return TryWrite(partition, builder.Finish().ToArray());
    }

    public ProduceOutcome TryWrite(TopicPartition partition, byte[] bytes)
    {
        var done = new AwaitableProduce();
        var command = new ProduceCommand(partition, 0, Replication.RequiredAcks.Quorum, 5_000, Epoch.None);
        var batch = BatchBuffer.CopyOf(new ReadOnlySequence<byte>(bytes));
        Leader(partition).Node.Call(broker => broker.Produce(command, batch, done).AsTask());
        return Await(done.Done);
    }

    public ReadItem Fetch(TopicPartition partition, long offset, int waitMs = 0, SimNode? node = null) => Await(Begin(
        node ?? Leader(partition).Node,
        async broker => ReadItem.Of((await broker.Fetch(
            new FetchCommand([new FetchItem(partition, new(offset), 4_000, Epoch.None)], 1, 4_000, waitMs) { AllowsFollower = true },
            default)).Value)));

    /// <summary>Reads from an offset to the end, as a consumer that waits up to half a second for each fetch.</summary>
    public List<LogRecord> Read(TopicPartition partition, long from = 0)
    {
        var records = new List<LogRecord>();
        for ((var at, int idle) = (new Offset(from), 0); at < Leader(partition).End;)
        {
            ReadItem item = Fetch(partition, at.Value, waitMs: 500);
            idle = item.Bytes.Length == 0 ? idle + 1 : 0;
            Assert.True(item.Error is null && idle < 100, $"at {at}: {item.Error}");
            for (ReadOnlyMemory<byte> rest = item.Bytes; !rest.IsEmpty && new RecordBatch(rest.Span) is var batch;
                rest = rest[batch.TotalBytes..])
            {
                Assert.Null(batch.IsControl ? null : LogReplayer.EachRecord(rest[..batch.TotalBytes], at, Add));
                at = batch.NextOffset;
            }
        }

        return records;

        BrokerError? Add(LogRecord record)
        {
            records.Add(record.Copy());
            return null;
        }
    }

    public long[] Offsets(TopicPartition partition, long from = 0) => [.. Read(partition, from).Select(record => record.Offset.Value)];

    public Result<FoundOffset> Find(LogQueryKind kind, long value = 0) => Call(T, b => b.FindOffset(T, new LogQuery(kind, value), default));

    public VerifyArchiveResponse Verify(bool readsRecords = true) =>
        Await(Begin(Leader(T).Node, b => b.Archive.Verify(T, readsRecords, default))).Value;

    /// <summary>Restores this cluster, by default from its own store, and repeats that after a retriable error.</summary>
    public Result<RestoreClusterResponse> Restore(RestoreClusterRequest request)
    {
        request.Url = request.Url.Length > 0 ? request.Url : Store.Url;
        Result<RestoreClusterResponse> result = default;
        Until(
            () => (result = Await(Begin(Leader(ClusterLog).Node, b => b.Archive.Restore(request, default)))).Error is not { } error
                || !ErrorCatalogue.Get(error.Code).IsRetriable,
            () => $"{result.Error}");
        return result;
    }

    /// <summary>Does what <c>archive resolve</c> does, and repeats requests that fail. Returns the id of the other history.</summary>
    public string ResolveHistories()
    {
        string id = new Guid(Cluster.Random.Next(), 1, 1, new byte[8]).ToString("N");
        void Send(TopicPartition partition, bool copiesMetadata) => Until(() =>
        {
            var request = new SetAsideHistoryRequest
            {
                Topic = partition.Topic,
                Partition = partition.Partition,
                KeptClusterId = id,
                CopiesMetadata = copiesMetadata,
            };
            return Await(Begin(Leader(partition).Node, b => b.Archive.SetAsideHistory(request, default)))
                is { IsOk: true, Value.ObjectsLeft: 0 };
        });

        TopicPartition[] partitions =
        [
            .. Cluster.InService.SelectMany(node => node.Broker?.Archive.Status().Partitions ?? []).Where(p => p.HasOtherHistory)
                .Select(p => new TopicPartition(p.Topic, p.Partition)).OrderBy(partition => partition == ClusterLog),
        ];
        Send(ClusterLog, copiesMetadata: true);
        foreach (TopicPartition partition in partitions)
        {
            Send(partition, copiesMetadata: false);
        }

        return id;
    }

    /// <summary>The command <c>storage recover</c>, for a stopped node.</summary>
    public OfflineRecovery Recovery(int node) => new(Script.Node(node).Disk, Cluster.Settings.DataDirectory);

    /// <summary>Adds the spare node, and makes it the only replica of a partition.</summary>
    public SimNode MoveToNewNode(TopicPartition partition)
    {
        SimNode added = Script.Node(4);
        Script.Request<bool>(async b => await b.Moves.AddNode(added.Id, SimCluster.PeerAddressOf(added.Id), default) is { } e ? e : true);
        Cluster.TakeIntoService(added);
        Script.Request(b => new ValueTask<Result<MovePlan>>(b.Moves.Reassign([new WantedNodes(partition, [added.Id])], false, default)));
        Until(() => Leader(partition).Node == added);
        return added;
    }

    /// <summary>Cuts the power of a partition's leader, and starts it again once another node has taken over.</summary>
    public void CrashLeader(TopicPartition partition)
    {
        SimNode leader = Leader(partition).Node;
        leader.Kill(LossMode.LoseUnsynced);
        _ = Cluster.InService.Count > 1 ? Leader(partition) : default;
        leader.Start();
        Until(() => leader.Broker is { NotReady: null });
    }

    /// <summary>Restarts the only node with other topic defaults.</summary>
    public void RestartWith(Func<TopicConfig, TopicConfig> change)
    {
        DefaultValues before = Cluster.Settings.Defaults;
        Cluster.Settings = Cluster.Settings with { Defaults = before with { Topic = change(before.Topic) } };
        CrashLeader(ClusterLog);
    }

    private static PartitionReplica? ReplicaOn(SimNode node, TopicPartition partition) =>
        node.Broker?.Hosted.Find(partition.Topic)?.Partitions.ElementAtOrDefault(partition.Partition)?.Replica;
}
