using System.Collections.Concurrent;
using System.Text;
using LogBroker.Client;
using static LogBroker.Chaos.ArchiveProgram;

namespace LogBroker.Chaos;

/// <summary>
/// Uses the features that the other loads leave out, each step by step, and keeps the amount in use the same. A step may fail while a
/// node is down. A wrong result ends the run.
/// </summary>
internal sealed class FeatureLoad(ChaosCluster cluster, LogBrokerClient client)
{
    private const string Events = "events";
    private const string Stock = "stock";
    private const int RecordsPerTransaction = 12;
    private const int Keys = 500;
    private const double FailedShareMax = 0.1;

    /// <summary>Searches go this far back: past the local retention, and well within the topic's.</summary>
    private static readonly TimeSpan SearchedAge = TimeSpan.FromMinutes(2);

    private static readonly string[] ConsolePages = ["cluster", "topics", "groups", "queues", "flow", "transactions", "connections?node=1"];

    private readonly ConcurrentDictionary<string, (int Done, int Failed, string LastError)> _steps = [];
    private readonly ConcurrentQueue<(int Number, bool IsCommitted, DateTime EndedAt)> _transactions = [];

    public async Task RunAsync(CancellationToken end)
    {
        await CreateTopicAsync(
            Events, (ArchiveAdmin.EnableKey, "true"), ("search.index", "true"), ("local.retention.ms", "30s"), ("retention.ms", "6m"));
        await CreateTopicAsync(Stock, ("cleanup.policy", "compact"), ("delete.retention.ms", "30s"));
        await using TransactionalProducer producer = client.CreateTransactionalProducer("soak");
        await using var table = client.OpenTable<string, int>(Stock);
        using var http = new HttpClient
        {
            BaseAddress = new Uri($"http://{ReadyLine.TryParse(await cluster.Node(1).Process!.Ready)!.Http}"),
        };
        Task[] loads =
        [
            RepeatAsync("transactions", 1_000, number => TransactAsync(producer, number), end),
            RepeatAsync("searches", 5_000, _ => SearchAsync(), end),
            RepeatAsync("writes and reads of a table", 500, number => PutAndGetAsync(table, number), end),
            RepeatAsync("clients, topics, groups and queues that came and went", 10_000, ComeAndGoAsync, end),
            RepeatAsync("pages of the console", 1_000, number => OpenPageAsync(http, number), end),
        ];
        await await Task.WhenAny(loads);
        await Task.WhenAll(loads);
    }

    public IEnumerable<string> Faults() => _steps
        .Where(step => step.Value.Failed > FailedShareMax * step.Value.Done)
        .Select(step => $"{step.Value.Failed} {step.Key} failed, and {step.Value.Done} did not; the last error: {step.Value.LastError}");

    public override string ToString() => "| steps | done | failed | last error |\n|---|---|---|---|\n"
        + string.Concat(_steps.Select(step => $"| {step.Key} | {step.Value.Done} | {step.Value.Failed} | {step.Value.LastError} |\n"));

    private static async Task PutAndGetAsync(Table<string, int> table, int number)
    {
        string key = $"key-{number % Keys}";
        await table.PutAsync(key, number);
        int value = (await table.GetAsync(key, new TableReadOptions { Linearizable = true })).Value;
        Require(value == number, $"{key} has the value {value} after {number} was written");
        await table.PutAsync($"once-{number}", number);
        await table.DeleteAsync($"once-{number}");
    }

    private static async Task OpenPageAsync(HttpClient http, int number)
    {
        string path = number % 30 == 0 ? "/metrics" : $"/console/api/{ConsolePages[number % ConsolePages.Length]}";
        using HttpResponseMessage response = await http.GetAsync(new Uri(path, UriKind.Relative));
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"{path}: {await response.Content.ReadAsStringAsync()}");
        }
    }

    private async Task RepeatAsync(string name, int pauseMs, Func<int, Task> step, CancellationToken end)
    {
        (int Done, int Failed, string LastError) counts = (0, 0, "");
        for (int number = 0; !end.IsCancellationRequested; number++)
        {
            try
            {
                await step(number);
                counts.Done++;
            }
            catch (Exception e) when (e is LogBrokerException or HttpRequestException)
            {
                counts = (counts.Done, counts.Failed + 1, e.Message);
            }

            _steps[name] = counts;
            await Wait.ForAsync(TimeSpan.FromMilliseconds(pauseMs), CancellationToken.None);
        }
    }

    private Task CreateTopicAsync(string name, params (string Key, string Value)[] config) => client.Topics.EnsureAsync(name, topic =>
    {
        topic.Partitions = 3;
        topic.Config["segment.ms"] = "20s";
        foreach ((string key, string value) in config)
        {
            topic.Config[key] = value;
        }
    });

    /// <summary>Aborts every third transaction, after its records have reached the log.</summary>
    private async Task TransactAsync(TransactionalProducer producer, int number)
    {
        bool isCommitted = number % 3 != 1;
        await using Transaction transaction = await producer.BeginAsync();
        for (int i = 0; i < RecordsPerTransaction; i++)
        {
            byte[] value = Encoding.UTF8.GetBytes($"record {i} of transaction{number}".PadRight(1_000));
            await transaction.EnqueueAsync(Events, new ProducerRecord(value) { Partition = i % 3 });
        }

        await transaction.FlushAsync();
        await (isCommitted ? transaction.CommitAsync() : transaction.AbortAsync());
        _transactions.Enqueue((number, isCommitted, DateTime.UtcNow));
    }

    /// <summary>The oldest transaction that is remembered must be found whole, or not at all if it was aborted.</summary>
    private async Task SearchAsync()
    {
        while (_transactions.TryPeek(out var oldest) && DateTime.UtcNow - oldest.EndedAt > SearchedAge)
        {
            _transactions.TryDequeue(out _);
        }

        // Its markers are written once the next one has ended.
        if (_transactions.Count > 1 && _transactions.TryPeek(out var wanted))
        {
            int found = await client.SearchAsync(Events, new SearchQuery { Query = $"transaction{wanted.Number}" }).CountAsync();
            Require(found == (wanted.IsCommitted ? RecordsPerTransaction : 0), $"a search found {found} records of {wanted}");
        }
    }

    private async Task ComeAndGoAsync(int number)
    {
        string topic = $"short-{number}";
        await using LogBrokerClient visitor = Connect(cluster);
        await CreateTopicAsync(topic);
        try
        {
            var settings = new Dictionary<string, string> { [QueueSetting.DeadLetterTopic] = "short.dead" };
            await visitor.Queues.CreateAsync($"{topic}-queue", [topic], settings);
            await using Producer producer = visitor.CreateProducer();
            await producer.ProduceAsync(topic, new ProducerRecord(new byte[10]));
            await using Consumer consumer = visitor.CreateConsumer(topic, topic);
            await consumer.ConsumeAsync().FirstAsync().AsTask().WaitAsync(Deadline);
            await visitor.Queues.DeleteAsync($"{topic}-queue");
        }
        finally
        {
            await visitor.Topics.DeleteAsync(topic);
        }
    }
}
