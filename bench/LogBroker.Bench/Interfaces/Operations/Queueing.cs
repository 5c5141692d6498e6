using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.Bench.Interfaces;

/// <summary>Workers start, take and accept the jobs that wait in a queue, and stop; and the queues' administration.</summary>
internal sealed class Queueing(Node node, Samples samples)
{
    private const string Queue = "jobs";
    private const string OneJob = "queue: one job";
    private const string Describe = "queue: describe";
    private const int Workers = 8;
    private const int PeekedJobs = 20;

    public IEnumerable<Operation> All() =>
    [
        Working(OneJob, jobs: 1, workers: 1, Writing.One),
        Working("queue: 1,000 jobs, 8 at a time", Samples.Many, Workers, OneJob),
        Describing(Describe, "orders", Samples.Partitions, sibling: null, samples.TopicsAsync),
        Describing("queue: describe, 1,000 partitions", "wide", Samples.Many, Describe, samples.WideTopicAsync),
        new Query("queue: peek at 20", PeekedJobs)
        {
            Sibling = Describe,
            Setup = async () =>
            {
                await samples.TopicsAsync();
                await node.Sdk.Queues.CreateAsync("peeked", ["orders"]);
            },
            [Interface.Cli] = () => node.Cli.LinesAsync("queue peek peeked -o jsonl"),
            [Interface.Console] = async () => (await node.Console.GetAsync("jobs?queue=peeked")).GetProperty("jobs").GetArrayLength(),
        },
        new Query("queue: list 1,000", Samples.Many)
        {
            Sibling = Describe,
            Setup = async () =>
            {
                await samples.ManyTopicsAsync();
                await node.CreateTopicAsync("dead");
                var settings = new Dictionary<string, string> { [QueueSetting.DeadLetterTopic] = "dead" };
                await Samples.ForManyAsync(number => node.Sdk.Queues.CreateAsync($"many-queue-{number}", [$"many-{number}"], settings));
            },
            [Interface.Sdk] = async () => await node.Sdk.Queues.DescribeAllAsync().CountAsync(queue => Samples.IsOfMany(queue.Name)),
            [Interface.Cli] = () => node.Cli.LinesAsync("queue list | grep ^many-"),
            [Interface.Console] = async () => Samples.CountOfMany((await node.Console.GetAsync("queues")).GetProperty("queues"), "name"),
        },
    ];

    private Change Working(string name, int jobs, int workers, string sibling) => new(name, jobs, AcceptedAsync)
    {
        Sibling = sibling,
        Setup = () => samples.OnceAsync(Queue, () => node.Cli.RunAsync($"queue create {Queue} -p 1")),
        Prepare = () => node.WriteAsync(Queue, samples.Records.Take(jobs)),
        [Interface.Sdk] = () => WorkBySdkAsync(jobs, workers),
        [Interface.Kafka] = () => ShareConsumer.AcceptAsync(node.Kafka, Queue, jobs, recordsPerFetch: workers),
        [Interface.Http] = () => Parallel.ForAsync(0, jobs, new ParallelOptions { MaxDegreeOfParallelism = workers }, async (_, _) =>
        {
            JsonElement job = await node.Http.PostAsync($"queues/{Queue}/jobs", Array.Empty<byte>());
            await node.Http.PostAsync($"queues/{Queue}/jobs/{job.GetProperty("receipt").GetString()}/accept", Array.Empty<byte>());
        }),
        [Interface.Cli] = () => node.Cli.RunAsync($"queue work {Queue} -n {jobs} -j {workers} -- true"),
    };

    private Query Describing(string name, string topic, int partitions, string? sibling, Func<Task> createTopic) => new(name, partitions)
    {
        Sibling = sibling,
        Setup = async () =>
        {
            await createTopic();
            await node.Sdk.Queues.CreateAsync($"on-{topic}", [topic]);
        },
        [Interface.Sdk] = async () => (await node.Sdk.Queues.DescribeAsync($"on-{topic}")).Partitions.Count(p => p.Counts is not null),
        [Interface.Cli] = () => node.Cli.LinesAsync($"queue describe on-{topic} | grep ^partitions"),
        [Interface.Console] = async () =>
            (await node.Console.GetAsync($"queue?queue=on-{topic}")).GetProperty("partitions").GetArrayLength(),
    };

    private async Task WorkBySdkAsync(int jobs, int workers)
    {
        using var stop = new CancellationTokenSource();
        int left = jobs;
        try
        {
            await node.Sdk.HandleQueueAsync<byte[]?, byte[]>(
                Queue,
                (_, _) => Interlocked.Decrement(ref left) == 0 ? stop.CancelAsync() : Task.CompletedTask,
                new HandlerOptions { Concurrency = workers },
                cancellationToken: stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The worker has settled its jobs.
        }
    }

    private async Task<long> AcceptedAsync() => (await node.Sdk.Queues.DescribeAsync(Queue)).Total.Accepted;
}
