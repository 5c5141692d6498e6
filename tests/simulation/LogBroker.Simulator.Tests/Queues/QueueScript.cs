using System.Text;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;
using QueueCounts = LogBroker.Protocol.Peer.V1.QueuePeerResponse.Types.Counts;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// A simulated cluster with the topic "jobs" and a queue with Kafka's defaults, except for the settings that a test gives.
/// </summary>
internal sealed class QueueScript : IDisposable
{
    public const string Queue = "work";
    public const string ToDead = "errors.deadletterqueue.topic.name=dead errors.deadletterqueue.copy.record.enable=true";

    public static readonly TopicPartition Jobs = new("jobs", 0);
    public static readonly TopicPartition Dead = new("dead", 0);
    public static readonly TopicPartition States = new(QueueCoordinator.Kind.Topic, 0);

    private long _values;

    public QueueScript(
        string settings = "", int nodes = 1, string topic = "", QueueSettings? limits = null, long headroomBytes = 0, bool hasStore = false,
        long cacheBytes = 256 << 20)
    {
        Script = Script.Start(nodes, prepare: cluster =>
        {
            cluster.Settings = cluster.Settings with
            {
                Queues = (limits ?? new QueueSettings()) with { Partitions = 1, SegmentBytes = 2 << 20 },
                DiskHeadroomBytes = headroomBytes,
            };
            if (hasStore)
            {
                Store = new SimObjectStore(cluster.Scheduler, new SimRandom(1)) { CanBeUnmounted = true };
                var archive = new Archive.ArchiveSettings { Url = Store.Url, OpenStore = () => Store, UploadIntervalMs = 500 };
                cluster.Settings = cluster.Settings with { Archive = archive with { CacheBytesMax = cacheBytes }, RetentionCheckMs = 500 };
            }
        });
        Script.Create(Jobs.Topic, 1, Pairs("segment.bytes=1048576 " + topic)!);
        AddQueue(Queue, settings);
        Script.Converge();
    }

    public Script Script { get; }

    public SimObjectStore? Store { get; private set; }

    public SimCluster Cluster => Script.Cluster;

    public long NowMs => SimTime.Begin.AddTicks(Cluster.Scheduler.NowTicks).ToUnixTimeMilliseconds();

    public QueuePartitionStatus Status => Describe().Partitions[0];

    public QueueCounts Counts => Status.Counts!;

    public LogRecord[] Letters => [.. QueueRecords.Of(Cluster.Checks.Find(Dead)!)];

    /// <summary>The original offset and the error type of each dead letter.</summary>
    public string Deaths => string.Join(", ", Letters.Select(
        letter => $"{QueueRecords.Header(letter, "dead-letter.offset")} {QueueRecords.Header(letter, "dead-letter.error-type")}"));

    public int StateWrites => Cluster.Checks.Find(States)!.RecordBatches;

    public int StoredRecords => LeaderOf(States).Broker!.Plugins.OfType<QueuePlugin>().Single().Coordinators.All.Single().RecordCount;

    public static Dictionary<string, string?> Pairs(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(pair => pair.Split('=')).GroupBy(pair => pair[0]).ToDictionary(same => same.Key, same => (string?)same.Last()[1]);

    public static long[] Range(int first, int count) => [.. Enumerable.Range(first, count).Select(offset => (long)offset)];

    public void Dispose() => Cluster.End();

    public void AddQueue(string name, string settings)
    {
        var change = new QueueChange(name, QueueChangeMode.CreateOrUpdate) { AddTopics = [Jobs.Topic], Settings = Pairs(settings) };
        Script.Request(b => b.Queues.Change(change, default));
    }

    public Result<QueueInfo> Change(QueueChange change) => Call(b => b.Queues.Change(change, default));

    public Result<QueueInfo> Reset(long offset) =>
        Change(new QueueChange(Queue, QueueChangeMode.Update) { Resets = [new QueueReset(Jobs, LogQueryKind.Offset, offset)] });

    public RedriveOutcome[] Redrive(params long[] offsets) => Call(b => b.Queues.Redrive(Queue, Jobs, offsets, default)).Value;

    public CancelOutcome[] Cancel(params long[] offsets) => Call(b => b.Queues.Cancel(Queue, Jobs, offsets, default)).Value;

    public Result<QueueInfo> Set(string settings) => Change(new QueueChange(Queue, QueueChangeMode.Update) { Settings = Pairs(settings) });

    public QueueStatus Describe() => Call(b => b.Queues.Describe([Queue], default)).Single();

    /// <summary>Calls the leader of the jobs, and waits for the result.</summary>
    public T Call<T>(Func<Broker, ValueTask<T>> call)
    {
        Task<T>? task = null;
        LeaderOf(Jobs).Call(broker => task = call(broker).AsTask());
        return Await(task!);
    }

    public T Await<T>(Task<T> task)
    {
        Script.RunUntil(() => task.IsCompleted);
        return task.Result;
    }

    public void Until(Func<bool> holds)
    {
        for (int step = 0; !holds(); step++)
        {
            Assert.True(step < 300, Status.ToString());
            Script.Run(100);
        }
    }

    public SimNode LeaderOf(TopicPartition partition)
    {
        SimNode? Find() => Cluster.Nodes.FirstOrDefault(node => !node.IsPaused && node.Broker is { NotReady: null } broker
            && broker.Hosted.Find(partition.Topic)?.Partitions[0].Replica?.View.Serves == true);
        Script.RunUntil(() => Find() is not null);
        return Find()!;
    }

    public void MoveLeader(TopicPartition partition, int node)
    {
        if (LeaderOf(partition).Id.Value != node)
        {
            Script.Request(b => b.TransferLeader(partition, new NodeId(node), default));
            Script.Converge();
        }
    }

    /// <summary>Cuts the power of the jobs' leader, and starts it again once another node could have taken over.</summary>
    public void CrashLeader()
    {
        SimNode leader = LeaderOf(Jobs);
        leader.Kill(LossMode.LoseUnsynced);
        _ = Cluster.Nodes.Count > 1 ? LeaderOf(Jobs) : null;
        leader.Start();
        Script.Converge();
    }

    /// <summary>Writes one batch.</summary>
    public void Produce(
        int records, Func<int, string?>? key = null, Func<int, object?>? deliverAt = null, int bytes = 1,
        CompressionCodec codec = CompressionCodec.None, Func<int, object?>? expiresAt = null)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax, codec);
        for (int i = 0; i < records; i++)
        {
            RecordHeader[] headers = [.. HeaderOf("deliver-at", deliverAt?.Invoke(i)), .. HeaderOf("expires-at", expiresAt?.Invoke(i))];
            byte[]? keyBytes = key?.Invoke(i) is { } text ? Encoding.UTF8.GetBytes(text) : null;
            Assert.True(builder.TryAppend(NowMs, keyBytes, Encoding.UTF8.GetBytes($"{_values++}".PadRight(bytes)), headers));
        }

        Script.Send(Jobs, builder.Finish().ToArray(), LeaderOf(Jobs).Id);

        static RecordHeader[] HeaderOf(string name, object? value) => value is null ? [] : [new(name, Encoding.UTF8.GetBytes($"{value}"))];
    }

    /// <summary>Opens a session at the present leader.</summary>
    public ScriptedWorker Worker(string id, WorkerProtocol protocol = WorkerProtocol.Stream, string queue = Queue) => new(
        this, LeaderOf(Jobs), Call(b => ValueTask.FromResult(b.Queues.OpenWorker(new WorkerIdentity(queue, id, protocol, "", "")))).Value);
}

/// <summary>One session of a worker.</summary>
internal sealed class ScriptedWorker(QueueScript script, SimNode node, IQueueWorker session)
{
    /// <summary>The ranges of the last fetch.</summary>
    public AcquiredRange[] Ranges { get; private set; } = [];

    /// <summary>All records in the batches of the last fetch.</summary>
    public List<LogRecord> Records { get; private set; } = [];

    public long[] ExpiresInMs { get; private set; } = [];

    public long? Generation { get; private set; }

    public static QueueFetch FetchOf(int records, int waitMs = 0) => new([QueueScript.Jobs], records, 8 << 20, waitMs);

    public WorkerResponse Send(IReadOnlyList<Settlement>? ranges, QueueFetch? fetch, bool givesBackOthers = false)
    {
        WorkerResponse response = default;
        PartitionSettlements[] settlements =
            ranges is null ? [] : [new(QueueScript.Jobs, Generation, ranges) { GivesBackOthers = givesBackOthers }];
        node.Enter(() => response = session.Send(settlements, fetch, CancellationToken.None));
        return response;
    }

    public long[] Fetch(int records = 1_000, int waitMs = 0) => Receive(Send(null, FetchOf(records, waitMs)));

    public long[] Receive(WorkerResponse response)
    {
        QueueDelivery? delivery = script.Await(response.Fetched).SingleOrDefault();
        Assert.Null(delivery?.Error);
        (Ranges, Generation) = (delivery?.Ranges ?? [], delivery?.Generation ?? Generation);
        ExpiresInMs = delivery?.ExpiresInMs ?? [];
        Records = delivery is null ? [] : QueueRecords.Of(delivery);
        long[] offsets = [.. Ranges.SelectMany(range => QueueScript.Range((int)range.First, (int)(range.Last - range.First + 1)))];
        Assert.Empty(offsets.Except(Records.Select(record => record.Offset.Value)));
        return offsets;
    }

    public Result<SettleOutcome[]> TrySettle(params Settlement[] ranges) => script.Await(Send(ranges, null).Settled).Single();

    public void Settle(SettleAction action, params long[] offsets) =>
        Assert.DoesNotContain(TrySettle([.. offsets.Select(at => new Settlement(at, at, action))]).Value, o => o != SettleOutcome.Done);

    /// <summary>Settles a record of another topic than the jobs.</summary>
    public void Settle(TopicPartition partition, SettleAction action, long offset)
    {
        WorkerResponse response = default;
        node.Enter(() => response = session.Send([new(partition, Generation, [new(offset, offset, action)])], null, default));
        Assert.Equal([SettleOutcome.Done], script.Await(response.Settled).Single().Value);
    }

    /// <summary>Accepts all that is available, and returns the offsets in the order of their delivery.</summary>
    public List<long> Drain(int records = 1_000)
    {
        var all = new List<long>();
        while (Fetch(records) is [_, ..] offsets)
        {
            Settle(SettleAction.Accept, offsets);
            all.AddRange(offsets);
        }

        return all;
    }

    public void Close() => node.Enter(session.Close);
}
