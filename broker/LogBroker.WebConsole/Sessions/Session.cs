using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>The SDK clients of one user, or of all users on a node without authentication. Thread-safe.</summary>
internal sealed class Session : IAsyncDisposable
{
    private readonly CancellationTokenSource _ended = new();

    public Session(NodeEndpoint node, IConsoleUser? user, Credentials? credentials)
    {
        Node = node;
        User = user;
        Client = new LogBrokerClient(new LogBrokerClientOptions
        {
            Servers = node.Advertised,
            Route = address => address == node.Advertised ? node.Direct : address,
            Tls = node.UsesTls ? new TlsOptions { AuthorityFile = node.AuthorityFile } : null,
            Credentials = credentials,
            SaslPlaintext = !node.UsesTls,
            ClientId = "logbroker-console",
            ConnectTimeout = TimeSpan.FromSeconds(5),
            RequestTimeout = TimeSpan.FromSeconds(15),
            MetadataMaxAge = TimeSpan.FromSeconds(5),
        });
        FastClient = new LogBrokerClient(
            Client.Options with { ConnectTimeout = TimeSpan.FromSeconds(2), RequestTimeout = TimeSpan.FromSeconds(3) });
    }

    /// <summary>The node that serves the console.</summary>
    public NodeEndpoint Node { get; }

    /// <summary>Null on a node without authentication.</summary>
    public IConsoleUser? User { get; }

    public LogBrokerClient Client { get; }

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
        await Client.DisposeAsync();
        await FastClient.DisposeAsync();
    }
}
