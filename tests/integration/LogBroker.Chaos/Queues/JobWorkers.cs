using System.Collections.Concurrent;

namespace LogBroker.Chaos;

/// <summary>The worker processes of a run, and all that they have printed. One is Java's share consumer if KAFKA_HOME is set.</summary>
internal sealed class JobWorkers(ChaosEnvironment stage) : IAsyncDisposable
{
    /// <summary>The workers of the SDK have the numbers below this one.</summary>
    public const int Java = 3;

    private static readonly string? KafkaHome = Environment.GetEnvironmentVariable("KAFKA_HOME");

    private readonly Dictionary<int, NodeProcess> _processes = [];
    private readonly ConcurrentDictionary<(int Partition, bool IsJava), int> _acknowledged = [];

    public static bool HasJava => !string.IsNullOrEmpty(KafkaHome);

    public ConcurrentQueue<JobEvent> History { get; } = new();

    public int Kills { get; private set; }

    /// <summary>The number of acknowledged accepts so far.</summary>
    public int AcknowledgedIn(int partition) => _acknowledged.Where(count => count.Key.Partition == partition).Sum(count => count.Value);

    /// <summary>Starts all workers, and waits until each kind has finished a job.</summary>
    public Task StartAsync(TimeSpan timeout)
    {
        for (int worker = 0; worker < (HasJava ? Java + 1 : Java); worker++)
        {
            Start(worker);
        }

        bool EachKindHasWorked()
        {
            RequireRunning();
            return _acknowledged.Keys.DistinctBy(key => key.IsJava).Count() == (HasJava ? 2 : 1);
        }

        return Wait.UntilAsync(EachKindHasWorked, timeout);
    }

    /// <summary>kill -9, and a new process in its place.</summary>
    public async Task ReplaceAsync(int worker)
    {
        RequireRunning();
        await _processes[worker].DisposeAsync();
        Kills++;
        Start(worker);
    }

    public void RequireRunning()
    {
        if (_processes.Values.FirstOrDefault(p => p.HasEnded) is { } ended)
        {
            throw new InvalidOperationException($"a worker ended by itself with {ended.ExitCode}:\n{ended.LastLines}");
        }
    }

    /// <summary>Kills the workers. The history is complete afterwards.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_processes.Values.Select(p => p.DisposeAsync().AsTask()));
        _processes.Clear();
    }

    private void Start(int worker)
    {
        string[] words = worker != Java ? [Programs.Chaos, JobWorker.Command, stage.Cluster.Servers] :
        [
            "java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", Path.GetFullPath($"{KafkaHome}/libs/*"),
            Path.Combine(Programs.Root, "tests/integration/LogBroker.Chaos/Queues/JobWorker.java"),
            stage.Cluster.KafkaServers, QueueRun.Name,
        ];
        string log = Path.Combine(stage.Directory, $"worker{worker}.log");
        _processes[worker] = NodeProcess.Start(words, new Dictionary<string, string>(), log, line =>
        {
            if (JobEvent.Parse(line, worker == Java) is { } step)
            {
                History.Enqueue(step);
                if (step.Step == JobStep.Acknowledged)
                {
                    _acknowledged.AddOrUpdate((step.Job.Partition, step.IsJava), 1, (_, count) => count + 1);
                }
            }
        });
    }
}
