using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;

namespace LogBroker.Testing;

/// <summary>
/// The real broker inside this process: the code of <c>logbrokerd</c>, with one node or three at first, on free loopback ports.
/// <see cref="DisposeAsync"/> removes its data. Thread-safe, except that faults of one node are caused one at a time.
/// </summary>
/// <example><code>
/// await using var broker = await LogBrokerTestServer.StartAsync();
/// await using var client = broker.CreateClient();
/// await client.Topics.EnsureAsync("orders", t => t.Partitions = 1);
/// </code></example>
public sealed class LogBrokerTestServer : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private readonly LogBrokerTestServerOptions _options;
    private readonly string? _directory;
    private readonly ConcurrentBag<HeldPorts> _ports = [];
    private readonly SemaphoreSlim _adding = new(1, 1);
    private volatile LogBrokerTestNode[] _nodes;
    private long _queueClockAheadTicks;

    private LogBrokerTestServer(LogBrokerTestServerOptions options)
    {
        _options = options;
        _directory = options.InMemory ? null : Directory.CreateTempSubdirectory("logbroker-test-").FullName;
        _nodes = NewNodes(1, options.Nodes);
        if (_nodes.Length > 1)
        {
            SetBootstrapPeers(_nodes);
        }
    }

    /// <summary>The nodes, in order of id; the first has id 1. Those that were removed from the cluster stay in the list.</summary>
    public IReadOnlyList<LogBrokerTestNode> Nodes => _nodes;

    /// <summary>The bootstrap servers: HOST:PORT of each node, separated by commas.</summary>
    public string Servers => string.Join(',', Nodes.Select(n => n.Server));

    /// <summary>
    /// What Kafka clients take as <c>bootstrap.servers</c>; "" unless <see cref="LogBrokerTestServerOptions.ServesKafka"/> is true.
    /// </summary>
    public string KafkaServers => string.Join(',', Nodes.Select(n => n.KafkaServer).Where(server => server.Length > 0));

    /// <summary>
    /// What Confluent's serializers take as <c>schema.registry.url</c>: the address of each node, separated by commas; "" unless
    /// <see cref="LogBrokerTestServerOptions.ServesRegistry"/> is true.
    /// </summary>
    public string RegistryUrls => string.Join(',', Nodes.Select(n => n.RegistryUrl).Where(url => url.Length > 0));

    /// <summary>The temporary directory, or null in memory.</summary>
    public string? DirectoryPath => _directory;

    /// <summary>Starts one node in memory, which serves when this returns.</summary>
    /// <param name="timeProvider">See <see cref="LogBrokerTestServerOptions.TimeProvider"/>.</param>
    /// <param name="cancellationToken">Cancels the startup.</param>
    public static Task<LogBrokerTestServer> StartAsync(TimeProvider? timeProvider = null, CancellationToken cancellationToken = default) =>
        StartAsync(new LogBrokerTestServerOptions { TimeProvider = timeProvider ?? TimeProvider.System }, cancellationToken);

    /// <summary>Starts the nodes. They serve when this returns, and three have formed a cluster.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The number of nodes is neither one nor three.</exception>
    /// <exception cref="LogBrokerException">A node cannot start, for example with a bad configuration.</exception>
    /// <exception cref="TimeoutException">They did not serve within <see cref="LogBrokerTestServerOptions.StartTimeout"/>.</exception>
    public static async Task<LogBrokerTestServer> StartAsync(
        LogBrokerTestServerOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Nodes is not (1 or 3))
        {
            throw new ArgumentOutOfRangeException(nameof(options), options.Nodes, "Nodes must be 1 or 3");
        }

        var server = new LogBrokerTestServer(options);
        try
        {
            await Task.WhenAll(server.Nodes.Select(n => n.StartAsync(cancellationToken))).ConfigureAwait(false);
            await server.UntilReadyAsync(cancellationToken).ConfigureAwait(false);
            return server;
        }
        catch
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>A client of all nodes; dispose it before the server.</summary>
    public LogBrokerClient CreateClient() => new(Servers);

    /// <summary>
    /// Moves the clock of all queues forward, so that a test need not wait for a scheduled record or a backoff. The clock stays ahead, also
    /// after restarts. Locks, retention and the timestamps of records are not affected.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is negative, or more than 100 years.</exception>
    public void AdvanceQueueClock(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(by, TimeSpan.FromDays(36_525));
        var ahead = new TimeSpan(Interlocked.Add(ref _queueClockAheadTicks, by.Ticks));
        foreach (var node in _nodes)
        {
            node.SetQueueClockAhead(ahead);
        }
    }

    /// <summary>Waits until every running node takes part in the cluster and every partition has a leader.</summary>
    /// <exception cref="TimeoutException">The cluster was not ready within
    /// <see cref="LogBrokerTestServerOptions.StartTimeout"/>.</exception>
    public Task UntilReadyAsync(CancellationToken cancellationToken = default) => UntilAsync(
        _ => Task.FromResult(Nodes.All(n => !n.IsRunning || n.IsReadyAmong(Nodes.Where(other => other.IsRunning)))), cancellationToken);

    /// <summary>
    /// Adds a node with the next id to the cluster, starts it, and waits until it takes part. It has no partitions until some are moved to
    /// it, by <c>client.Cluster.ReassignAsync</c> or <c>ReplaceNodeAsync</c>. A single node is restarted first, as a cluster of one.
    /// </summary>
    /// <exception cref="LogBrokerException">The cluster refuses the node, or the node cannot start.</exception>
    /// <exception cref="TimeoutException">No controller was available, or the node did not join, within the start timeout.</exception>
    public async Task<LogBrokerTestNode> AddNodeAsync(CancellationToken cancellationToken = default)
    {
        await _adding.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_nodes is [{ Cluster: null } alone])
            {
                await alone.StopAsync().ConfigureAwait(false);
                SetBootstrapPeers(_nodes);
                await alone.StartAsync(cancellationToken).ConfigureAwait(false);
            }

            LogBrokerTestNode node = NewNodes(_nodes.Length + 1, 1)[0];
            node.Cluster = (ClusterKeys.Join, string.Join(',', _nodes.Select(n => n.PeerAddress)));
            await UntilAsync(token => TryAdmitAsync(node, token), cancellationToken).ConfigureAwait(false);
            _nodes = [.. _nodes, node];
            AdvanceQueueClock(TimeSpan.Zero);
            await node.StartAsync(cancellationToken).ConfigureAwait(false);
            await UntilReadyAsync(cancellationToken).ConfigureAwait(false);
            return node;
        }
        finally
        {
            _adding.Release();
        }
    }

    /// <summary>Ends all nodes, without waiting for what is in flight, and removes their data.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(n => n.CloseAsync())).ConfigureAwait(false);
        foreach (HeldPorts ports in _ports)
        {
            ports.Dispose();
        }

        if (_directory is not null && Directory.Exists(_directory))
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    private static void SetBootstrapPeers(LogBrokerTestNode[] nodes)
    {
        string peers = string.Join(',', nodes.Select(n => $"{n.Id}@{n.PeerAddress}"));
        foreach (LogBrokerTestNode node in nodes)
        {
            node.Cluster = (ConfigTable.ClusterPeers, peers);
        }
    }

    private LogBrokerTestNode[] NewNodes(int firstId, int count)
    {
        var held = new HeldPorts((2 + (_options.ServesKafka ? 1 : 0) + (_options.ServesRegistry ? 1 : 0)) * count);
        _ports.Add(held);
        if (_options.IsPortable)
        {
            held.Dispose(); // Windows and macOS let no server listen on a port that is held
        }

        IReadOnlyList<int> ports = held.Numbers;
        return
        [
            .. Enumerable.Range(0, count).Select(i => new LogBrokerTestNode(
                firstId + i, ports[i], ports[count + i], _options.ServesKafka ? ports[(2 * count) + i] : null,
                _options.ServesRegistry ? ports[^(i + 1)] : null, _options, _directory)),
        ];
    }

    /// <summary>False while there is no controller that can take the change.</summary>
    private async Task<bool> TryAdmitAsync(LogBrokerTestNode node, CancellationToken cancellationToken)
    {
        if (Nodes.Select(n => n.Broker).FirstOrDefault(b => b is not null && b.Controller == b.NodeId) is not { } controller)
        {
            return false;
        }

        BrokerError? error = await controller.Moves.AddNode(new NodeId(node.Id), node.PeerAddress, cancellationToken).ConfigureAwait(false);
        return error is { Code: ErrorCode.InvalidArgument or ErrorCode.LimitExceeded }
            ? throw new LogBrokerException(error.Code, $"node {node.Id} cannot be added: {error.Message}")
            : error is null;
    }

    private async Task UntilAsync(Func<CancellationToken, Task<bool>> condition, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(_options.StartTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        using var timer = new PeriodicTimer(PollInterval);
        try
        {
            while (!await condition(either.Token).ConfigureAwait(false))
            {
                await timer.WaitForNextTickAsync(either.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"the test server was not ready within {_options.StartTimeout.TotalSeconds} s: "
                + string.Join("; ", Nodes.Select(n => $"node {n.Id} {n.StatusText}")));
        }
    }
}
