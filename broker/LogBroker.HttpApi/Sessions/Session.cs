using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>The SDK clients of one user at one address, or of all users on a node without authentication. Thread-safe.</summary>
internal sealed class Session : IAsyncDisposable
{
    /// <summary><see cref="RequestBodies"/> bounds the memory. In a full buffer, all writes would wait for one partition.</summary>
    private const int BufferBytes = 1024 * 1024 * 1024;

    private readonly CancellationTokenSource _ended = new();
    private readonly IForwardedCaller? _forwarded;
    private readonly HttpMessageInvoker? _inProcess;
    private readonly Lazy<Producer> _producer;

    /// <exception cref="LogBrokerException">The node is still starting.</exception>
    public Session(IConsoleHost host, IConsoleUser user, string clientId)
    {
        NodeEndpoint node = host.FindEndpoint() ?? throw new LogBrokerException(ErrorCode.Busy, "the node is still starting");
        Node = node;
        User = user;
        _forwarded = user.Forward();
        _inProcess = node.ConnectInProcess?.Invoke();
        Client = new LogBrokerClient(new LogBrokerClientOptions
        {
            Servers = node.Advertised,
            Route = address => address == node.Advertised ? node.Direct : address,
            OwnNode = _inProcess is null ? null : (node.Direct, _inProcess),
            Tls = node.UsesTls ? new TlsOptions { AuthorityFile = node.AuthorityFile } : null,
            Credentials = _forwarded is { } caller ? Credentials.Forwarded(() => caller.Authorization) : null,
            SaslPlaintext = !node.UsesTls,
            ClientId = clientId,
            ConnectTimeout = TimeSpan.FromSeconds(5),
            RequestTimeout = TimeSpan.FromSeconds(15),
            MetadataMaxAge = TimeSpan.FromSeconds(5),
        });
        FastClient = new LogBrokerClient(
            Client.Options with { ConnectTimeout = TimeSpan.FromSeconds(2), RequestTimeout = TimeSpan.FromSeconds(3) });
        _producer = new(() => Client.CreateProducer(
            new() { DeliveryTimeout = Client.Options.RequestTimeout, BufferBytes = BufferBytes, PooledBatchesMax = 32 }));
    }

    /// <summary>The node that serves the console.</summary>
    public NodeEndpoint Node { get; }

    public IConsoleUser User { get; }

    public LogBrokerClient Client { get; }

    /// <summary>Shared by the session's requests, so that they share batches and one producer id.</summary>
    public Producer Producer => _producer.Value;

    /// <summary>A client with short timeouts, for requests to all nodes: an unreachable node must not hold up the page.</summary>
    public LogBrokerClient FastClient { get; }

    /// <summary>
    /// Describes topics with data from their leaders. Do not dispose of the result: that would dispose of <see cref="FastClient"/>.
    /// </summary>
    public TopicSurvey Topics => new(Client, FastClient);

    /// <summary>Until then the pages of users do not ask for quotas again.</summary>
    public DateTimeOffset QuotasDeniedUntil { get; set; }

    public CancellationToken Ended => _ended.Token;

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        if (_producer.IsValueCreated)
        {
            await _producer.Value.DisposeAsync();
        }

        await Client.DisposeAsync();
        await FastClient.DisposeAsync();
        _inProcess?.Dispose();
        _forwarded?.Dispose();
    }
}
