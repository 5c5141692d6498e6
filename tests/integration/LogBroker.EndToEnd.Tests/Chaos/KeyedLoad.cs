using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using LogBroker.Chaos;
using LogBroker.Client;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// Three nodes with tiny segments and frequent cleaning, one topic, and an idempotent producer that keeps overwriting a few keys. Tracks
/// the partition and offset of every acknowledged record. One thread drives it, and another one writes.
/// </summary>
internal sealed class KeyedLoad : IAsyncDisposable
{
    public const int KeysCount = 40;
    public const int PartitionsCount = 2;
    public const string Topic = "keyed";

    private const int PaddingChars = 400;
    private const int RecordsPerSecond = 600;
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(5);

    private readonly TestDirectory _directory;
    private readonly ConcurrentBag<Task> _sent = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly LogBrokerClient _client;
    private readonly Producer _producer;
    private readonly Dictionary<int, NodeClient> _replicas;
    private Task _writing = Task.CompletedTask;
    private int _number;

    private KeyedLoad(TestDirectory directory, ChaosCluster cluster)
    {
        _directory = directory;
        Cluster = cluster;
        Load = new LoadContext(cluster, new HistoryRecorder(TimeProvider.System), Topic, PartitionsCount);
        _replicas = cluster.Nodes.ToDictionary(node => node.Id, node => new NodeClient(cluster.Network.ClientAddress(node.Id)));
        _client = Load.NewClient("writer");
        _producer = _client.CreateProducer(new ProducerOptions { DeliveryTimeout = TimeSpan.FromMinutes(2) });
    }

    public ChaosCluster Cluster { get; }

    public LoadContext Load { get; }

    /// <summary>The acknowledged records, by partition and offset.</summary>
    public ConcurrentDictionary<(int Partition, long Offset), (string Key, string Value)> Acked { get; } = [];

    /// <summary>The newest acknowledged offset of each key.</summary>
    public ConcurrentDictionary<string, (int Partition, long Offset)> Newest { get; } = [];

    public static async Task<KeyedLoad> StartAsync(params (string Key, string Value)[] config)
    {
        var directory = new TestDirectory();
        var cluster = await ChaosCluster.StartAsync(
            directory.Path,
            new DirectNetwork(),
            new PlainDisks(directory.Path),
            _ => new Dictionary<string, string>
            {
                ["LOGBROKER__Storage__CleanerInterval"] = "100ms",
                ["LOGBROKER__Storage__RetentionCheckInterval"] = "100ms",
            });
        var load = new KeyedLoad(directory, cluster);
        await load.Load.MakeTopicAsync(64 * 1024, WaitLimit, config);
        load._writing = Task.Run(load.WriteAsync);
        return load;
    }

    /// <summary>Kills the leader of a partition, lets the other nodes run for a while, and restarts it.</summary>
    public async Task KillLeaderAsync(int partition, int records)
    {
        int leader = 0;
        await Wait.UntilAsync(
            async () => (leader = (await _client.Topics.GetAsync(Topic)).Partitions[partition].LeaderNodeId) != 0,
            WaitLimit,
            () => $"partition {partition} has a leader to kill");
        await Cluster.KillAsync(leader);
        await ProgressAsync(records);
        await Cluster.StartAsync(leader);
        await ProgressAsync(records);
    }

    /// <summary>Waits until this many more records are acknowledged.</summary>
    public Task ProgressAsync(int records)
    {
        int goal = Acked.Count + records;
        return Wait.UntilAsync(() => Acked.Count >= goal, WaitLimit, () => $"{records} more are acknowledged");
    }

    /// <summary>Stops writing; everything that was sent is acknowledged then.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _writing;
        await Task.WhenAll(_sent).WaitAsync(WaitLimit);
    }

    /// <summary>Waits until a replica has caught up, and returns its log start and its records by offset.</summary>
    public async Task<(long LogStart, SortedDictionary<long, (string Key, string Value)> Records)> ReplicaAsync(int node, int partition)
    {
        long end = Acked.Keys.Where(place => place.Partition == partition).Max(place => place.Offset) + 1;
        FetchedPartition? fetched = null;
        await Wait.UntilAsync(
            async () => (fetched = await FetchAsync(node, partition, 0)) is { } f && f.HighWatermark >= end,
            WaitLimit,
            () => $"node {node} has {partition}@{end}: {fetched}");
        long start = fetched!.LogStartOffset;
        var records = new SortedDictionary<long, (string Key, string Value)>();
        for (long next = start; next < end;)
        {
            FetchedPartition? more = null;
            await Wait.UntilAsync(
                async () => (more = await FetchAsync(node, partition, next)) is not null, WaitLimit, () => $"node {node} answers");
            if (more?.Error is not null && more.LogStartOffset > next)
            {
                // The offset was deleted meanwhile, so continue at the new log start.
                records.Clear();
                next = start = more.LogStartOffset;
                continue;
            }

            Assert.True(more is { Error: null, Batches.Length: > 0 }, $"node {node}, {partition}@{next}: {more}");
            next = Read(more.Batches.Memory, next, records);
        }

        return (start, records);
    }

    /// <summary>
    /// Fetches from a replica. Returns the response even if it has an error; null if there is none, or if a new leader does not serve yet.
    /// </summary>
    public async Task<FetchedPartition?> FetchAsync(int node, int partition, long offset)
    {
        try
        {
            var wanted = new FetchPartition { Topic = Topic, Partition = partition, Offset = offset };
            return await _replicas[node].ReadHereAsync(wanted, CallTime);
        }
        catch (RpcException)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _client.DisposeAsync();
        foreach (var replica in _replicas.Values)
        {
            await replica.DisposeAsync();
        }

        await Cluster.DisposeAsync();
        _directory.Dispose();
    }

    private static long Read(ReadOnlyMemory<byte> batches, long from, SortedDictionary<long, (string Key, string Value)> records)
    {
        long next = from;
        while (batches.Length > 0)
        {
            Assert.Null(Protocol.RecordReader.TryOpen(batches, Protocol.Limits.BatchBytesMax, out var reader));
            while (reader.MoveNext())
            {
                var record = reader.Current;
                if (record.Offset.Value >= from)
                {
                    records.Add(record.Offset.Value, (Text(record.Key), Text(record.Value)));
                }
            }

            next = new Protocol.RecordBatch(batches.Span).LastOffset.Value + 1;
            batches = batches[reader.TotalBytes..];
        }

        return next;
    }

    private static string Text(ReadOnlyMemory<byte>? bytes) => Encoding.ASCII.GetString(bytes!.Value.Span);

    private async Task WriteAsync()
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!_stop.IsCancellationRequested)
        {
            for (int i = 0; i < RecordsPerSecond / 50; i++)
            {
                _sent.Add(SendAsync(_number++));
            }

            await pace.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    private async Task SendAsync(int number)
    {
        string key = string.Create(CultureInfo.InvariantCulture, $"key {number * 7 % KeysCount}");
        string value = string.Create(CultureInfo.InvariantCulture, $"{number} ").PadRight(PaddingChars, (char)('a' + (number % 26)));
        var receipt = await _producer.ProduceAsync(Topic, new ProducerRecord(Encoding.ASCII.GetBytes(key), Encoding.ASCII.GetBytes(value)));
        var place = (receipt.Partition, receipt.Offset);
        Acked[place] = (key, value);
        Newest.AddOrUpdate(key, place, (_, newest) => newest.Offset > receipt.Offset ? newest : place);
    }
}
