using LogBroker.Bench.Systems;
using LogBroker.Client;

namespace LogBroker.Bench.Interfaces;

/// <summary>A running node with its defaults, and a client of each interface.</summary>
internal sealed class Node : IAsyncDisposable
{
    private const string AnyPort = "127.0.0.1:0";

    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(1);

    private readonly IRunningProcess _process;

    private Node(IRunningProcess process, ReadyLine ready, CliCalls cli, string directory)
    {
        _process = process;
        Directory = directory;
        Sdk = new LogBrokerClient(ready.Grpc);
        Producer = Sdk.CreateProducer();
        TransactionalProducer = Sdk.CreateTransactionalProducer("sdk");
        Kafka = new KafkaCalls(ready.Kafka);
        Http = new HttpCalls($"http://{ready.Http}/v1/");
        Registry = new HttpCalls($"http://{ready.Fields["registry"]}/");
        Console = new HttpCalls($"http://{ready.Http}/console/api/");
        Cli = cli;
    }

    /// <summary>Holds input and output files, and is the CLI's working directory.</summary>
    public string Directory { get; }

    public LogBrokerClient Sdk { get; }

    public Producer Producer { get; }

    public TransactionalProducer TransactionalProducer { get; }

    public KafkaCalls Kafka { get; }

    public HttpCalls Http { get; }

    public HttpCalls Registry { get; }

    public HttpCalls Console { get; }

    public CliCalls Cli { get; }

    public static async Task<Node> StartAsync(
        string server, string cli, string directory, IProcessStarter processes, CancellationToken cancellation)
    {
        var started = new TaskCompletionSource<ReadyLine>(TaskCreationOptions.RunContinuationsAsynchronously);
        string data = Path.Combine(directory, "data");
        IRunningProcess process = processes.Start(
            server,
            ["--data-dir", data, "--grpc", AnyPort, "--http", AnyPort, "--kafka", AnyPort, "--registry", AnyPort],
            onLine: line =>
            {
                if (ReadyLine.TryParse(line) is { } parsed)
                {
                    started.TrySetResult(parsed);
                }
            });
        try
        {
            ReadyLine ready = await started.Task.WaitAsync(StartLimit, cancellation);
            return new Node(process, ready, new CliCalls(cli, ready.Grpc, directory, processes), directory);
        }
        catch (TimeoutException)
        {
            throw new BenchException($"{server} did not start: {process.OutputTail}");
        }
    }

    public Task CreateTopicAsync(string topic, int partitions = 1, params (string Key, string Value)[] settings) =>
        Sdk.Topics.EnsureAsync(topic, spec =>
        {
            spec.Partitions = partitions;
            foreach ((string key, string value) in settings)
            {
                spec.Config[key] = value;
            }
        });

    /// <summary>The sum of the partitions' end offsets.</summary>
    public async Task<long> EndOfAsync(string topic) => (await Sdk.ListOffsetsAsync(topic, Position.End)).Sum(end => end.Offset);

    public async Task WriteAsync(string topic, IEnumerable<ProducerRecord> records)
    {
        foreach (ProducerRecord record in records)
        {
            await Producer.EnqueueAsync(topic, record);
        }

        await Producer.FlushAsync();
    }

    public Task<long> ReadAsync(string topic, ReadOptions? options = null) =>
        Sdk.ReadAsync(topic, Position.Start, Position.End, options: options).LongCountAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        Registry.Dispose();
        Console.Dispose();
        await Kafka.DisposeAsync();
        await TransactionalProducer.DisposeAsync();
        await Producer.DisposeAsync();
        await Sdk.DisposeAsync();
        await _process.KillAsync();
    }
}
