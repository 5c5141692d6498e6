using System.Diagnostics;
using System.Text;
using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>Produces jobs for a queue while its workers and the nodes are killed, lets the queue drain, and checks the history.</summary>
internal sealed class QueueRun(ChaosCluster cluster, LogBrokerClient client, JobWorkers workers, int seed)
{
    /// <summary>The name of the queue and of its topic.</summary>
    public const string Name = "jobs";

    public static readonly TimeSpan Lock = TimeSpan.FromSeconds(3);

    private const int Partitions = 3;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private int _produced;
    private int _nodeKills;

    public int JobsPerSecond { get; init; } = 250;

    public static async Task<(string Report, bool IsValid)> RunAsync(int seed, TimeSpan time, string? directory, CancellationToken stop)
    {
        await using var stage = await ChaosEnvironment.StartAsync(
            new ScenarioSettings { Network = new DirectNetwork(servesKafka: true), Directory = directory });
        await using var client = new LogBrokerClient(
            new LogBrokerClientOptions { Servers = stage.Cluster.Servers, RequestTimeout = Deadline });
        await using var workers = new JobWorkers(stage);
        var run = new QueueRun(stage.Cluster, client, workers, seed);
        await run.CreateQueueAsync(stop);
        using var faultsEnded = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task producing = run.ProduceAsync(faultsEnded.Token);
        try
        {
            await workers.StartAsync(Deadline).WaitAsync(stop);
            await run.KillAsync(time, stop);
        }
        finally
        {
            await faultsEnded.CancelAsync();
        }

        await producing.WaitAsync(stop);
        return await run.ReportAsync(await run.DrainAsync(stop), run._nodeKills);
    }

    public async Task CreateQueueAsync(CancellationToken stop)
    {
        await client.Topics.EnsureAsync(Name, topic => (topic.Partitions, topic.ReplicationFactor) = (Partitions, 3), stop);
        var settings = new Dictionary<string, string>
        {
            [QueueSetting.LockMs] = $"{Lock.TotalMilliseconds}",
            [QueueSetting.Attempts] = $"{JobChecker.AttemptsMax}",
            [QueueSetting.BackoffMs] = "20",
        };
        await client.Queues.CreateAsync(Name, [Name], settings, cancellationToken: stop);
    }

    public async Task ProduceAsync(CancellationToken end)
    {
        var random = new Random(seed);
        await using Producer producer = client.CreateProducer(new ProducerOptions { DeliveryTimeout = 2 * Deadline });
        while (!end.IsCancellationRequested)
        {
            JobKind kind = random.Next(1_000) switch
            {
                < 2 => JobKind.Slow,
                < 20 => JobKind.Poison,
                < 40 => JobKind.Invalid,
                < 100 => JobKind.Flaky,
                _ => JobKind.Good,
            };
            byte[]? key = kind == JobKind.Slow || random.Next(10) == 0 ? null : Encoding.UTF8.GetBytes($"key-{random.Next(100)}");
            DateTimeOffset? due = key is null ? DateTimeOffset.UtcNow.AddMilliseconds(random.Next(2_000)) : null;
            await producer.EnqueueAsync(Name, new(key, Encoding.UTF8.GetBytes($"{kind}")) { DeliverAt = due }, CancellationToken.None);
            await Wait.ForAsync(TimeSpan.FromSeconds(++_produced % 5 == 0 ? 5.0 / JobsPerSecond : 0), CancellationToken.None);
        }

        await producer.FlushAsync(CancellationToken.None);
    }

    /// <summary>Kills each node in turn and then all at once, with a worker each time. A slow machine takes longer.</summary>
    private async Task KillAsync(TimeSpan time, CancellationToken stop)
    {
        var random = new Random(seed);
        int[] nodes = [1, 2, 3];
        random.Shuffle(nodes);
        var clock = Stopwatch.StartNew();
        for (int round = 0; round < 4 || clock.Elapsed < time; round++)
        {
            await workers.ReplaceAsync(JobWorkers.HasJava && round % 8 == 2 ? JobWorkers.Java : random.Next(JobWorkers.Java));
            await Wait.ForAsync(TimeSpan.FromMilliseconds(random.Next(1_000)), stop);
            int[] victims = round % 4 == 3 ? nodes : [nodes[round % 4]];
            Console.Error.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} kill -9 of node {string.Join(", ", victims)}");
            RequireRunning();
            await Task.WhenAll(victims.Select(cluster.KillAsync));
            _nodeKills += victims.Length;
            await Wait.ForAsync(TimeSpan.FromMilliseconds(random.Next(2_000)), stop);
            await Task.WhenAll(victims.Select(cluster.StartAsync));

            // The next kill must hit a queue that is working again.
            int[] before = [.. Enumerable.Range(0, Partitions).Select(workers.AcknowledgedIn)];
            bool AllPartitionsAcknowledge()
            {
                RequireRunning();
                return before.Index().All(partition => workers.AcknowledgedIn(partition.Index) >= partition.Item + 30);
            }

            await Wait.UntilAsync(AllPartitionsAcknowledge, Deadline).WaitAsync(stop);
        }
    }

    private void RequireRunning()
    {
        workers.RequireRunning();
        if (cluster.UnexpectedEnds is [var first, ..])
        {
            throw new InvalidOperationException(first);
        }
    }

    /// <summary>The deadline is for each decrease of the backlog, because a slow machine builds a larger one during the kills.</summary>
    public async Task<QueueRecordCounts> DrainAsync(CancellationToken stop)
    {
        QueueDescription? queue = null;
        long backlog = long.MaxValue;
        async Task<bool> HasShrunkAsync()
        {
            RequireRunning();
            queue = await client.Queues.DescribeAsync(Name, stop);
            return queue.IsComplete && queue.Total.Unfinished < backlog && queue.Partitions.Sum(p => p.End) >= _produced;
        }

        while (backlog > 0)
        {
            await Wait.UntilAsync(HasShrunkAsync, Deadline, () => $"the backlog shrinks:\n{string.Join('\n', queue!.Partitions)}");
            backlog = queue!.Total.Unfinished;
        }

        await workers.DisposeAsync();
        return queue!.Total;
    }

    public async Task<(string Report, bool IsValid)> ReportAsync(QueueRecordCounts counts, int nodeKills)
    {
        List<Job> jobs = await client.ReadAsync<string?, string>(Name, Position.Start, Position.End)
            .Select(r => new Job(new JobId(r.Partition, r.Offset), r.Key, Enum.Parse<JobKind>(r.Value))).ToListAsync();
        var letters = await client.Queues.ReadDeadLettersAsync(Name)
            .Select(dead => (new JobId(dead.Letter.Partition, dead.Letter.Offset), dead.Letter.Attempts)).ToListAsync();
        List<string> faults = [.. JobChecker.Check(jobs, workers.History, letters)];
        if (jobs.Count != _produced || counts.Accepted + counts.Dead != _produced || counts.Dead != letters.Count)
        {
            faults.Insert(0, $"the topic has {jobs.Count} of {_produced} jobs, and the queue counts {counts}");
        }

        int Steps(JobStep step, bool isJava) => workers.History.Count(e => e.Step == step && e.IsJava == isJava);
        string Work(bool isJava) =>
            $"{Steps(JobStep.Started, isJava)} attempts, {Steps(JobStep.Acknowledged, isJava)} acknowledged accepts";
        string report = $"""
            # A queue through kill -9, seed {seed}

            | what | count |
            |---|---|
            | jobs | {jobs.Count}, of which {jobs.Count(j => j.Kind is JobKind.Poison or JobKind.Invalid)} can never succeed |
            | accepted | {counts.Accepted} |
            | dead letters | {letters.Count} |
            | kills | {nodeKills} nodes, {workers.Kills} workers |
            | SDK | {Work(isJava: false)} |
            | Java | {(JobWorkers.HasJava ? Work(isJava: true) : "skipped: KAFKA_HOME is not set")} |
            | violations | {faults.Count} |

            {string.Concat(faults.Take(50).Select(fault => $"- {fault}\n"))}
            """;
        return (report, faults.Count == 0);
    }
}
