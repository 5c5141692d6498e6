using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Chaos;

/// <summary>State shared by all clients of a run. Thread-safe.</summary>
internal sealed class LoadContext(ChaosCluster cluster, HistoryRecorder recorder, string topic, int partitionsCount)
{
    private readonly ConcurrentDictionary<string, int> _outcomes = [];
    private readonly ConcurrentQueue<string> _problems = [];
    private long _acked;

    public ChaosCluster Cluster => cluster;

    public HistoryRecorder Recorder => recorder;

    public string Topic => topic;

    public int PartitionsCount => partitionsCount;

    /// <summary>The replica nodes, indexed by partition. Null while every node hosts every partition.</summary>
    public IReadOnlyList<IReadOnlyList<int>>? Placement { get; set; }

    /// <summary>Records acknowledged so far.</summary>
    public long Acked => Interlocked.Read(ref _acked);

    /// <summary>Counts of unacknowledged sends, by result.</summary>
    public IReadOnlyDictionary<string, int> Outcomes => _outcomes;

    /// <summary>Failures found outside the history check, one sentence each.</summary>
    public IReadOnlyList<string> Problems => [.. _problems];

    /// <summary>The partitions of which a node has a replica.</summary>
    public int[] PartitionsOf(int node) => [.. Enumerable.Range(0, partitionsCount).Where(p => Placement?[p].Contains(node) ?? true)];

    public void CountAck() => Interlocked.Increment(ref _acked);

    public void CountOutcome(string what) => _outcomes.AddOrUpdate(what, 1, (_, count) => count + 1);

    public void AddProblem(string sentence)
    {
        // The first few are enough for a diagnosis.
        if (_problems.Count < 50)
        {
            _problems.Enqueue(sentence);
        }
    }

    /// <summary>A client that knows all nodes.</summary>
    public LogBrokerClient NewClient(string name) => new(new LogBrokerClientOptions
    {
        Servers = cluster.Servers,
        ClientId = name,
        RequestTimeout = TimeSpan.FromSeconds(10),
        ConnectTimeout = TimeSpan.FromSeconds(5),
    });

    /// <summary>Creates the topic with a replica on each node. Retries until the cluster is ready.</summary>
    public async Task MakeTopicAsync(int segmentBytes, TimeSpan deadline, params (string Key, string Value)[] config)
    {
        await using var client = NewClient("chaos");
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    await client.Topics.EnsureAsync(topic, spec =>
                    {
                        spec.Partitions = partitionsCount;
                        spec.ReplicationFactor = cluster.Nodes.Count;
                        spec.Config["segment.bytes"] = $"{segmentBytes}";
                        foreach (var (key, value) in config)
                        {
                            spec.Config[key] = value;
                        }
                    });
                    return true;
                }
                catch (LogBrokerException e) when (IsForming(e))
                {
                    return false;
                }
            },
            deadline,
            () => "the topic is made");
    }

    // Right after cluster bootstrap the controller may know no nodes yet, and reject a replication factor of 3.
    private static bool IsForming(LogBrokerException e) =>
        e.IsRetriable || e is OutcomeUnknownException || e.Reason == ErrorCode.InvalidReplicationFactor;
}
