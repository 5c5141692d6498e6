using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Chaos;

/// <summary>What all clients of a run share. Thread-safe.</summary>
internal sealed class LoadContext(ChaosCluster cluster, HistoryRecorder recorder, string topic, int partitionsCount)
{
    private readonly ConcurrentDictionary<string, int> _outcomes = [];
    private readonly ConcurrentQueue<string> _problems = [];
    private long _acked;

    public ChaosCluster Cluster => cluster;

    public HistoryRecorder Recorder => recorder;

    public string Topic => topic;

    public int PartitionsCount => partitionsCount;

    /// <summary>The nodes of each partition, by its number; null while every node has all.</summary>
    public IReadOnlyList<IReadOnlyList<int>>? Placement { get; set; }

    /// <summary>Records acknowledged so far.</summary>
    public long Acked => Interlocked.Read(ref _acked);

    /// <summary>How often sends ended in which way other than by an acknowledgement.</summary>
    public IReadOnlyDictionary<string, int> Outcomes => _outcomes;

    /// <summary>What went wrong besides the history, a sentence each.</summary>
    public IReadOnlyList<string> Problems => [.. _problems];

    /// <summary>The partitions of which a node has a replica.</summary>
    public int[] PartitionsOf(int node) => [.. Enumerable.Range(0, partitionsCount).Where(p => Placement?[p].Contains(node) ?? true)];

    public void CountAck() => Interlocked.Increment(ref _acked);

    public void CountOutcome(string what) => _outcomes.AddOrUpdate(what, 1, (_, count) => count + 1);

    public void AddProblem(string sentence)
    {
        // A few tell the story; a run must not drown in them.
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

    /// <summary>Makes the topic, with a replica on each node; waits until the cluster is there to make it.</summary>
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

    // Right after forming the controller may know of no node yet, and refuse three replicas.
    private static bool IsForming(LogBrokerException e) =>
        e.IsRetriable || e is OutcomeUnknownException || e.Reason == ErrorCode.InvalidReplicationFactor;
}
