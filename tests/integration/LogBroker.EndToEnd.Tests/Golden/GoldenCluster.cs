using Google.Protobuf;
using LogBroker.Chaos;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Writes and verifies the three data directories of a cluster of an earlier version.</summary>
internal static class GoldenCluster
{
    public const int Count = 30;
    public const string Topic = "replicated";

    private const int BatchCount = 3;
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(10);

    /// <summary>Writes the data directories, with a kill -9 of the leader on the way, and stops the nodes cleanly.</summary>
    /// <param name="directory">Where <c>node1</c> to <c>node3</c> are made.</param>
    /// <param name="program">The logbrokerd of the earlier version.</param>
    public static async Task WriteAsync(string directory, string program)
    {
        await using var cluster = await StartAsync(directory, program);
        var load = new LoadContext(cluster, new TestKit.HistoryRecorder(TimeProvider.System), Topic, 1);
        await load.MakeTopicAsync(64 * 1024, WaitLimit);
        var producer = await cluster.InitProducerAsync();
        for (int offset = 0; offset < Count; offset += BatchCount)
        {
            if (offset == Count / 2)
            {
                await KillLeaderAsync(cluster);
            }

            var (ack, _) = await SendAsync(cluster, Batch(producer, offset));
            Assert.Equal(offset, ack.Receipt.BaseOffset);
        }

        foreach (var node in cluster.Nodes)
        {
            await ReadsAsync(cluster, node.Id);
        }

        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(0, await cluster.StopAsync(node.Id));
        }
    }

    /// <summary>Starts a cluster on the directories.</summary>
    /// <param name="directory">The parent of the data directories.</param>
    /// <param name="program">The logbrokerd; null for the current one.</param>
    public static Task<ChaosCluster> StartAsync(string directory, string? program = null) => ChaosCluster.StartAsync(
        directory,
        new DirectNetwork(),
        new PlainDisks(directory),
        _ => new Dictionary<string, string>
        {
            ["LOGBROKER__Limits__ProducerExpiry"] = "36500d",
            ["LOGBROKER__Groups__OffsetsRetention"] = "36500d",
            ["LOGBROKER__TopicDefaults__RetentionTime"] = "36500d",
        },
        program: program);

    /// <summary>Waits until a replica has every record, and compares them. Returns the producer of the last batch.</summary>
    public static async Task<ProducerId> ReadsAsync(ChaosCluster cluster, int node)
    {
        var records = new List<string>();
        var producer = ProducerId.None;
        await Wait.UntilAsync(
            async () =>
            {
                // A response ends at a segment boundary.
                if (await FetchAsync(cluster, node, records.Count) is { Error: null, Batches.Length: > 0 } fetched)
                {
                    records.AddRange(GoldenRecords.Read(fetched.Batches.Memory));
                    producer = new RecordBatch(fetched.Batches.Span).ProducerId;
                }

                return records.Count >= Count;
            },
            WaitLimit,
            () => $"node {node} has {Count} records, not {records.Count}");
        Assert.Equal(GoldenRecords.Expected(Topic, 0, Count), records.Take(Count));
        return producer;
    }

    /// <summary>A batch of the producer, with the sequence number of its first record.</summary>
    public static ByteString Batch(ProducerId producer, int offset) =>
        GoldenRecords.Batch(Topic, offset, BatchCount, producer: producer, sequence: offset);

    /// <summary>
    /// Sends a batch to the current leader. Returns its acknowledgement, and whether an earlier attempt may have written it.
    /// </summary>
    public static async Task<(ProduceAck Ack, bool MayBeRepeated)> SendAsync(ChaosCluster cluster, ByteString records)
    {
        ProduceAck? ack = null;
        bool mayBeRepeated = false;
        string lastError = "nothing";
        await Wait.UntilAsync(
            async () =>
            {
                foreach (var node in cluster.Nodes.Where(node => node.IsUp))
                {
                    await using var client = new NodeClient(cluster.Network.ClientAddress(node.Id));
                    try
                    {
                        ack = await client.ProduceAsync(new ProduceBatch { CorrelationId = 1, Topic = Topic, Records = records }, CallTime);
                        if (ack.Error is null)
                        {
                            return true;
                        }

                        lastError = ack.Error.Message;
                        mayBeRepeated |= TestClient.Explain(ack.Error).Reason == "OUTCOME_UNKNOWN";
                    }
                    catch (RpcException e)
                    {
                        lastError = e.Status.Detail;
                        mayBeRepeated = true;
                    }
                }

                return false;
            },
            WaitLimit,
            () => $"a batch is acknowledged: {lastError}");
        return (ack!, mayBeRepeated);
    }

    private static async Task<FetchedPartition?> FetchAsync(ChaosCluster cluster, int node, long offset)
    {
        await using var client = new NodeClient(cluster.Network.ClientAddress(node));
        try
        {
            return await client.ReadHereAsync(new FetchPartition { Topic = Topic, Offset = offset }, CallTime);
        }
        catch (RpcException)
        {
            return null;
        }
    }

    private static async Task KillLeaderAsync(ChaosCluster cluster)
    {
        await using var client = new LogBrokerClient(cluster.Servers);
        int leader = (await client.Topics.GetAsync(Topic)).Partitions[0].LeaderNodeId;
        await cluster.KillAsync(leader);
        await cluster.StartAsync(leader);
    }
}
