using System.Collections.Concurrent;
using LogBroker.Client;
using Microsoft.Extensions.Logging;

namespace LogBroker.Features.Tests.Handling;

/// <summary>A handler with its own client. It records started calls, finished calls and log messages. Disposing of it stops it.</summary>
internal sealed class RunningHandler : IAsyncDisposable, ILoggerFactory, ILogger
{
    public static readonly HandlerOptions Quick = new()
    {
        Attempts = 3,
        RetryBackoff = TimeSpan.FromMilliseconds(1),
        RetryBackoffMax = TimeSpan.FromMilliseconds(10),
    };

    private readonly CancellationTokenSource _stop = new();
    private readonly LogBrokerClient _client;

    public RunningHandler(
        HandlerBroker broker,
        string topic,
        Func<string, CancellationToken, Task> handle,
        HandlerOptions? options = null,
        Func<ConsumerOptions, ConsumerOptions>? change = null)
    {
        _client = new LogBrokerClient(new LogBrokerClientOptions { Servers = broker.Server.Servers, LoggerFactory = this });
        var consumer = new ConsumerOptions { GroupId = topic, Topics = [topic], CommitInterval = TimeSpan.FromMilliseconds(20) };
        Running = _client.HandleAsync<string, string>(
            change?.Invoke(consumer) ?? consumer,
            async (record, cancellation) =>
            {
                Begun.Enqueue(record.Value);
                await handle(record.Value, cancellation);
                Done.Enqueue(record.Value);
            },
            options ?? Quick,
            cancellationToken: _stop.Token);
    }

    /// <summary>A worker of the queue that has the topic's name. It notes each call as the value, a slash and the attempt.</summary>
    public RunningHandler(
        LogBrokerTestServer server,
        string topic,
        Func<string, CancellationToken, Task> handle,
        HandlerOptions? options = null,
        TimeProvider? clock = null,
        bool readsAllTopics = false)
    {
        _client = new LogBrokerClient(
            new LogBrokerClientOptions { Servers = server.Servers, LoggerFactory = this, TimeProvider = clock ?? TimeProvider.System });
        Running = readsAllTopics
            ? _client.HandleQueueAsync<string, string>(topic, HandleAsync, options ?? Quick, cancellationToken: _stop.Token)
            : _client.HandleQueueAsync<string, string>(topic, topic, HandleAsync, options ?? Quick, cancellationToken: _stop.Token);

        async Task HandleAsync(Record<string, string> record, CancellationToken cancellation)
        {
            string call = $"{record.Value}/{record.Attempt}";
            Begun.Enqueue(call);
            await handle(call, cancellation);
            Done.Enqueue(call);
        }
    }

    public Task Running { get; }

    public ConcurrentQueue<string> Begun { get; } = new();

    public ConcurrentQueue<string> Done { get; } = new();

    public ConcurrentQueue<(int Id, string Text)> Logged { get; } = new();

    public static Task Succeed(string value, CancellationToken cancellation) => Task.CompletedTask;

    public static Task Hang(CancellationToken cancellation) => new TaskCompletionSource().Task.WaitAsync(cancellation);

    public static Task FailIf(bool fails) => fails ? throw new InvalidDataException("out of stock") : Task.CompletedTask;

    public async Task StopAsync()
    {
        _stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Running.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await Running.WaitAsync(TimeSpan.FromMinutes(1)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _client.DisposeAsync();
    }

    void ILogger.Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter) =>
        Logged.Enqueue((eventId.Id, formatter(state, exception)));

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    IDisposable? ILogger.BeginScope<T>(T state) => null;

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    void IDisposable.Dispose() => _stop.Dispose();
}
