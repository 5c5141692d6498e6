using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Three nodes with an archive, on which days pass in seconds: expiries in monotonic time are short, and the wall clock jumps. Nodes 1 and
/// 2 are never restarted.
/// </summary>
internal sealed class AgeingCluster : IDisposable
{
    private const int CheckMs = 500;

    private readonly Lazy<IndexBuilder> _builder = new(() => new IndexBuilder());
    private readonly IndexWorkload _words;

    public AgeingCluster()
    {
        Script = Script.Start(3, isChecked: false, prepare: Configure);
        _words = new IndexWorkload(Script.Clients, () => []);
    }

    public Script Script { get; }

    public SimObjectStore Store { get; private set; } = null!;

    private SimCluster Cluster => Script.Cluster;

    public void Dispose() => Cluster.End();

    /// <summary>Calls one node after the other, the controller first, until one succeeds.</summary>
    public T Call<T>(Func<Broker, ValueTask<Result<T>>> call)
    {
        var errors = new HashSet<string>();
        for (int attempt = 0; attempt < 100; attempt++)
        {
            foreach (SimNode node in Cluster.Nodes.OrderByDescending(node => node.Broker!.Controller == node.Id))
            {
                Task<Result<T>>? task = null;
                node.Call(broker => task = call(broker).AsTask());
                Result<T> result = Await(task!);
                if (result.IsOk)
                {
                    return result.Value;
                }

                errors.Add(result.Error.Message);
            }

            Script.Run(20);
        }

        throw new InvalidOperationException($"no node succeeded: {string.Join("; ", errors)}");
    }

    public void Do(Func<Broker, ValueTask<BrokerError?>> call) =>
        Call<bool>(async broker => await call(broker) is { } error ? error : true);

    public T Await<T>(Task<T> task)
    {
        Until(() => task.IsCompleted);
        return task.Result;
    }

    public void Until(Func<bool> holds) => Assert.True(Cluster.RunUntil(holds, SimScheduler.Ms(60_000)));

    public SimNode LeaderOf(TopicPartition partition)
    {
        SimNode? Find() => Cluster.Nodes.FirstOrDefault(
            node => node.Broker!.Hosted.Find(partition, out HostedPartition hosted) is null && hosted.Replica?.View.Serves == true);
        Until(() => Find() is not null);
        return Find()!;
    }

    /// <summary>
    /// Makes a node the controller and the leader of most partitions. Node 1 keeps one coordinator of each kind and the shared topic,
    /// because a change of leader frees what they might leak.
    /// </summary>
    public void LeadAllFrom(int node)
    {
        foreach (TopicPartition partition in Script.Node(node).Broker!.Hosted.Replicas.Select(replica => replica.Name).ToArray())
        {
            var leader = new NodeId(partition.Partition == 1 || partition == Tenant.Shared ? 1 : node);
            if (LeaderOf(partition).Id != leader)
            {
                Call(broker => broker.TransferLeader(partition, leader, default));
            }
        }

        Script.Run(CheckMs);
    }

    /// <summary>Lets more time pass than any default expiry takes, and lets the nodes notice it.</summary>
    public void SkipEightDays()
    {
        foreach (SimNode node in Cluster.Nodes)
        {
            node.WallOffsetTicks += 8 * TimeSpan.TicksPerDay;
        }

        Run(3 * CheckMs);
    }

    /// <summary>Lets time pass, and does the work of the threads that index.</summary>
    public void Run(int ms)
    {
        Script.Run(ms);
        foreach (SimNode node in Cluster.Nodes)
        {
            node.Enter(() => ((SearchIndexes)node.Broker!.SearchIndexes).UpdateOnCallersThread(_words, _builder));
        }
    }

    /// <summary>Changes a quota until the metadata log is trimmed again, so that every round ends with a log of the same length.</summary>
    public void TrimMetadata()
    {
        PartitionLog log = Script.Node(1).Broker!.Cluster.Metadata.Replica.Log;
        Offset end = log.Bounds.End;
        for (int rate = 1; rate < 100 && log.Bounds.LogStart < end; rate++)
        {
            AccessChange change = new AccessChange.OfQuota(new QuotaEntity("filler"), QuotaKeys.ProducerByteRate, rate);
            Call<AccessChange[]>(broker => new(broker.Access.Change(_ => [change], default)));
            Script.Run(Script.Node(1).Broker!.Cluster.Metadata.Snapshot?.Start >= end ? 3 * CheckMs : 50);
        }
    }

    /// <summary>Restarts node 3. Returns what it reads until it is ready, and what it lists in the store when it leads.</summary>
    public Usage[] Restart()
    {
        var bytes = new Usage("bytes that a restart reads", noise: 2 * SimFile.PageBytes);
        var entries = new Usage("entries that a restart reads", noise: 2);
        var listings = new Usage("prefixes that are listed after a restart", noise: 1);
        SimNode node = Script.Node(3);
        node.Stop();
        Until(() => node.State == SimNodeState.Down);

        long entriesBefore = node.Store.EntriesRead;
        node.Disk.WasRead = (path, read) => bytes.Add(Footprint.WithoutNumbers(path), Footprint.InBlocks(read));
        node.Start();
        Until(() => node.Broker is { NotReady: null });
        node.Disk.WasRead = null;

        HashSet<string> listed = [];
        Store.Refuses = (request, key) =>
        {
            if (request == "list" && listed.Add(key))
            {
                listings.Add(Footprint.WithoutNumbers(key), 1);
            }

            return false;
        };
        LeadAllFrom(3);
        Store.Refuses = null;
        entries.Add("state store", node.Store.EntriesRead - entriesBefore);
        return [bytes, entries, listings];
    }

    private void Configure(SimCluster cluster)
    {
        Store = new SimObjectStore(cluster.Scheduler, new SimRandom(1));
        BrokerSettings usual = cluster.Settings;
        cluster.Settings = usual with
        {
            ClockJumpHoldMs = 0,
            RetentionCheckMs = CheckMs,
            MetadataSnapshotBytes = 2_048,
            ProducerExpiryMs = 3_000,
            Groups = usual.Groups with { OffsetsCheckMs = CheckMs, SessionTimeoutMsDefault = 1_000, InitialRebalanceDelayMs = 0 },
            Defaults = usual.Defaults with { TransactionalIdExpiryMs = 3_000, OffsetsRetentionMs = 7 * TimeSpan.MillisecondsPerDay },
            Queues = new QueueSettings { Partitions = 2, SegmentBytes = 2 << 20 },
            Archive = new ArchiveSettings
            {
                Url = Store.Url,
                OpenStore = () => Store,
                StoresBackups = true,
                UploadIntervalMs = CheckMs,
                ListIntervalMs = CheckMs,
                DownloadBytesMax = 1_024,
            },
        };
    }
}
