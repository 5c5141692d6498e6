using System.Text;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// Fault 36: segments of 64 KiB are compacted and deleted continuously, while they are read from both ends and leaders are killed. Only
/// eligible records are removed, and every gap that a reader sees is reported to it.
/// </summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class RetentionRaceTests
{
    private const int Rounds = 3;
    private const int RecordsPerRound = 500;
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);

    /// <summary>The pause between two polls, which leaves CPU time to the brokers.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(30);

    [HeavyFact]
    public async Task Fault36_compaction_through_kills_and_reads_removes_only_what_has_a_newer_record()
    {
        await using var load = await KeyedLoad.StartAsync(
            ("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0.1"), ("delete.retention.ms", "0"));
        using var stop = new CancellationTokenSource();
        var reading = Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Task.Run(() => ReadFromStartAsync(load, stop.Token))));
        await load.ProgressAsync(RecordsPerRound);
        for (int i = 0; i < Rounds; i++)
        {
            await load.KillLeaderAsync(i % KeyedLoad.PartitionsCount, RecordsPerRound);
        }

        await load.StopAsync();
        await stop.CancelAsync();
        await reading;
        foreach (var node in load.Cluster.Nodes)
        {
            for (int partition = 0; partition < KeyedLoad.PartitionsCount; partition++)
            {
                await CheckCompactedAsync(load, node.Id, partition);
            }
        }
    }

    [HeavyFact]
    public async Task Fault36_retention_through_kills_and_reads_keeps_a_whole_suffix_and_its_start_never_goes_back()
    {
        const int RetentionBytes = 192 * 1024;
        await using var load = await KeyedLoad.StartAsync(("retention.bytes", $"{RetentionBytes}"));
        using var stop = new CancellationTokenSource();
        var starts = Task.Run(() => WatchStartsAsync(load, stop.Token));
        var reading = Task.WhenAll(
            Task.Run(() => FollowAsync(load, Position.Start, isRestarted: false, stop.Token)),
            Task.Run(() => FollowAsync(load, Position.Start, isRestarted: true, stop.Token)));
        await load.ProgressAsync(RecordsPerRound);
        for (int i = 0; i < Rounds; i++)
        {
            await load.KillLeaderAsync(i % KeyedLoad.PartitionsCount, RecordsPerRound);
        }

        await load.StopAsync();
        await stop.CancelAsync();
        await reading;
        Assert.True(await starts > 0, "nothing was deleted while it was looked at");
        foreach (var node in load.Cluster.Nodes)
        {
            for (int partition = 0; partition < KeyedLoad.PartitionsCount; partition++)
            {
                var (start, records) = await load.ReplicaAsync(node.Id, partition);
                long end = load.Acked.Keys.Where(place => place.Partition == partition).Max(place => place.Offset) + 1;
                Assert.Equal(end - start, records.Count);
                Assert.Equal((start, end - 1), (records.Keys.First(), records.Keys.Last()));
                Assert.All(records, record => Assert.Equal(load.Acked[(partition, record.Key)], record.Value));
                Assert.True(start > 0, $"node {node.Id} has deleted nothing of partition {partition}");
                long bytes = records.Values.Sum(record => record.Key.Length + record.Value.Length);
                Assert.True(bytes > RetentionBytes * 3 / 4, $"node {node.Id} has kept only {bytes} bytes of partition {partition}");
            }
        }
    }

    private static async Task CheckCompactedAsync(KeyedLoad load, int node, int partition)
    {
        int written = load.Acked.Keys.Count(place => place.Partition == partition);
        (long LogStart, SortedDictionary<long, (string Key, string Value)> Records) replica = (-1, []);
        await Wait.UntilAsync(
            async () => (replica = await load.ReplicaAsync(node, partition)).Records.Count < written * 2 / 3,
            WaitLimit,
            () => $"node {node} has compacted partition {partition}: {replica.Records.Count} of {written} records are there");
        Assert.Equal(0, replica.LogStart);
        Assert.All(replica.Records, record => Assert.Equal(load.Acked[(partition, record.Key)], record.Value));
        foreach (var (key, place) in load.Newest.Where(newest => newest.Value.Partition == partition))
        {
            Assert.True(replica.Records.ContainsKey(place.Offset), $"node {node} lost the newest record of {key}, {place}");
        }
    }

    /// <summary>
    /// Reads from the start repeatedly. Each pass must find, for each key, a record at least as new as when the pass began.
    /// </summary>
    private static async Task ReadFromStartAsync(KeyedLoad load, CancellationToken stop)
    {
        await using var client = load.Load.NewClient("reader");
        int passes = 0;
        while (!stop.IsCancellationRequested)
        {
            var due = load.Newest.ToDictionary();
            var seen = new Dictionary<string, long>();
            var caughtUp = new HashSet<int>();
            long[] next = new long[KeyedLoad.PartitionsCount];
            await foreach (var read in client.ReadEventsAsync([KeyedLoad.Topic], Position.Start, cancellationToken: default))
            {
                Assert.NotEqual(ReadEventKind.Truncated, read.Kind);
                if (read.Kind == ReadEventKind.Record)
                {
                    Assert.True(read.Offset >= next[read.Partition], $"{read.Partition}@{read.Offset} behind {next[read.Partition]}");
                    next[read.Partition] = read.Offset + 1;
                    seen[Encoding.ASCII.GetString(read.Record.Key!.Value.Span)] = read.Offset;
                }
                else if (read.Kind == ReadEventKind.CaughtUp && caughtUp.Add(read.Partition) && caughtUp.Count == KeyedLoad.PartitionsCount)
                {
                    break;
                }
            }

            foreach (var (key, place) in due)
            {
                Assert.True(seen[key] >= place.Offset, $"{key} was seen at {seen[key]}, not {place}");
            }

            passes++;
            await Wait.ForAsync(Pause);
        }

        Assert.True(passes > 0, "no pass was finished");
    }

    /// <summary>Checks that each record has its acknowledged offset, and that every gap was reported.</summary>
    private static async Task FollowAsync(KeyedLoad load, Position from, bool isRestarted, CancellationToken stop)
    {
        await using var client = load.Load.NewClient("follower");
        do
        {
            var next = new Dictionary<int, long>();
            var caughtUp = new HashSet<int>();
            try
            {
                await foreach (var read in client.ReadEventsAsync([KeyedLoad.Topic], from, cancellationToken: stop))
                {
                    if (read.Kind is ReadEventKind.Truncated or ReadEventKind.Gap)
                    {
                        Assert.Equal(next.GetValueOrDefault(read.Partition, read.PreviousOffset), read.PreviousOffset);
                        next[read.Partition] = read.Offset;
                    }
                    else if (read.Kind == ReadEventKind.Record)
                    {
                        Assert.Equal(next.GetValueOrDefault(read.Partition, read.Offset), read.Offset);
                        next[read.Partition] = read.Offset + 1;
                    }
                    else if (isRestarted && caughtUp.Add(read.Partition) && caughtUp.Count == KeyedLoad.PartitionsCount)
                    {
                        break;
                    }
                }
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The test has stopped the reader.
            }
        }
        while (isRestarted && !stop.IsCancellationRequested);
    }

    /// <summary>Checks that the log start of no replica decreases. Returns how often one advanced.</summary>
    private static async Task<int> WatchStartsAsync(KeyedLoad load, CancellationToken stop)
    {
        var starts = new Dictionary<(int Node, int Partition), long>();
        int moves = 0;
        while (!stop.IsCancellationRequested)
        {
            foreach (var node in load.Cluster.Nodes)
            {
                for (int partition = 0; partition < KeyedLoad.PartitionsCount; partition++)
                {
                    if (await load.FetchAsync(node.Id, partition, 0) is not { HighWatermark: > 0 } fetched)
                    {
                        continue;
                    }

                    long before = starts.GetValueOrDefault((node.Id, partition));
                    long start = fetched.LogStartOffset;
                    Assert.True(start >= before, $"node {node.Id}: {partition} began at {before}, now {start}");
                    moves += start > before ? 1 : 0;
                    starts[(node.Id, partition)] = start;
                }
            }

            await Wait.ForAsync(Pause);
        }

        return moves;
    }
}
