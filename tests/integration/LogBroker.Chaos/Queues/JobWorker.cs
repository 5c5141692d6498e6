using LogBroker.Client;
using Microsoft.Extensions.Logging;

namespace LogBroker.Chaos;

/// <summary>A worker of the SDK in a process of its own. It prints each step of each job, and runs until its parent exits.</summary>
internal sealed class JobWorker : ILoggerFactory, ILogger
{
    public const string Command = "--queue-worker";

    /// <summary>The SDK's log event for accepts that the broker has acknowledged.</summary>
    private const int AcceptedEvent = 708;

    public static async Task<int> RunAsync(string servers)
    {
        await using var client = new LogBrokerClient(new LogBrokerClientOptions { Servers = servers, LoggerFactory = new JobWorker() });
        var options = new HandlerOptions { IsRetriable = e => e is not InvalidDataException };
        Task parentExit = Task.Factory.StartNew(() => Console.OpenStandardInput().ReadByte(), TaskCreationOptions.LongRunning);
        await await Task.WhenAny(parentExit, client.HandleQueueAsync<string?, string>(QueueRun.Name, HandleAsync, options));
        return 0;
    }

    public void Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter)
    {
        if (eventId.Id != AcceptedEvent)
        {
            Console.Error.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {formatter(state, exception)}");
            return;
        }

        Dictionary<string, object> fields = ((IEnumerable<KeyValuePair<string, object>>)state!).ToDictionary();
        for (long offset = (long)fields["First"]; offset <= (long)fields["Last"]; offset++)
        {
            Print(JobStep.Acknowledged, ((Protocol.TopicPartition)fields["Partition"]).Partition, offset, 0);
        }
    }

    public bool IsEnabled(LogLevel logLevel) => true;

    public ILogger CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<T>(T state) => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => Console.Out.Flush();

    private static async Task HandleAsync(Record<string?, string> job, CancellationToken cancellation)
    {
        Print(JobStep.Started, job.Partition, job.Offset, job.Attempt);
        JobKind kind = Enum.Parse<JobKind>(job.Value);
        await Wait.ForAsync(kind == JobKind.Slow ? QueueRun.Lock * 1.2 : TimeSpan.FromMilliseconds(Random.Shared.Next(20)), cancellation);
        if (kind is JobKind.Poison or JobKind.Invalid || (kind == JobKind.Flaky && job.Attempt == 1))
        {
            throw kind == JobKind.Invalid ? new InvalidDataException(job.Value) : new IOException(job.Value);
        }

        Print(JobStep.Succeeded, job.Partition, job.Offset, job.Attempt);
    }

    private static void Print(JobStep step, int partition, long offset, int attempt) =>
        Console.WriteLine(new JobEvent(GroupHistory.NowNs, step, new JobId(partition, offset), attempt));
}
