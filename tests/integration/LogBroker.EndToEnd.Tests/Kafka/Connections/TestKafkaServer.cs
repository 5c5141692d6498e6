using System.Diagnostics.Metrics;
using System.Net;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Server.Kafka;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A Kafka server with the test's handlers and no broker.</summary>
internal sealed class TestKafkaServer : IAsyncDisposable, ILoggerFactory, ILogger
{
    private readonly Meter _meter = new("LogBroker.TestKafkaServer");
    private readonly List<string> _lines = [];
    private readonly KafkaServer _server;

    private TestKafkaServer(KafkaServerOptions options, IReadOnlyList<IKafkaHandler> handlers) =>
        _server = new KafkaServer(options, [.. handlers, new ApiVersionsHandler(handlers)], new KafkaMetrics(_meter), this);

    /// <summary>The logged lines.</summary>
    public IReadOnlyList<string> Lines
    {
        get
        {
            lock (_lines)
            {
                return [.. _lines];
            }
        }
    }

    /// <summary>HOST:PORT.</summary>
    public string Address => _server.BoundEndPoints[0].ToString();

    public static Task<TestKafkaServer> StartAsync(params IKafkaHandler[] handlers) => StartAsync(options => options, handlers);

    public static async Task<TestKafkaServer> StartAsync(
        Func<KafkaServerOptions, KafkaServerOptions> change, params IKafkaHandler[] handlers)
    {
        var options = new KafkaServerOptions { EndPoints = [new IPEndPoint(IPAddress.Loopback, 0)], Authenticator = NoAuth.Authenticator };
        var server = new TestKafkaServer(change(options), handlers);
        await server._server.StartAsync();
        return server;
    }

    /// <summary>A handler that responds at once.</summary>
    public static TestHandler Echo() => new((_, _) => Task.FromResult<IKafkaMessage?>(new HeartbeatResponse()));

    public Task<KafkaConnection> ConnectAsync() => KafkaConnection.OpenAsync(Address);

    /// <summary>Checks that a new client gets a response.</summary>
    public async Task AssertRespondsAsync()
    {
        await using KafkaConnection client = await ConnectAsync();
        ApiVersionsResponse response = await client.RequestAsync<ApiVersionsResponse>(new ApiVersionsRequest(), version: 0);
        Assert.Equal(0, response.ErrorCode);
    }

    public Task StopAsync(TimeSpan grace) => _server.StopAsync(grace);

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _meter.Dispose();
    }

    void IDisposable.Dispose()
    {
    }

    // Kestrel warns of a busy machine.
    ILogger ILoggerFactory.CreateLogger(string categoryName) =>
        categoryName.StartsWith("LogBroker.", StringComparison.Ordinal) ? this : NullLogger.Instance;

    void ILoggerFactory.AddProvider(ILoggerProvider provider)
    {
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (logLevel >= LogLevel.Warning)
        {
            lock (_lines)
            {
                _lines.Add(formatter(state, exception));
            }
        }
    }
}
