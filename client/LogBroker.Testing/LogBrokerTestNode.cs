using System.Globalization;
using LogBroker.Client;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Server;
using LogBroker.Server.Configuration;
using LogBroker.Storage;

namespace LogBroker.Testing;

/// <summary>
/// One node of a <see cref="LogBrokerTestServer"/>, with the faults that a test can cause. Call its methods one at a time; properties may
/// be read at any time.
/// </summary>
public sealed class LogBrokerTestNode
{
    private readonly Lock _clockLock = new();
    private readonly LogBrokerTestServerOptions _options;
    private readonly string _dataDirectory;
    private readonly int _port;
    private readonly int? _kafkaPort;
    private readonly string _registryAddress;
    private readonly MemoryDisk? _memory;
    private readonly MemoryStateStore? _memoryState;
    private readonly SemaphoreSlim _changes = new(1, 1);
    private TimeSpan _queueClockAhead;
    private volatile EmbeddedNode? _node;
    private NodeDisk? _disk;
    private NodeStateStore? _state;
    private bool _isDiskFull;
    private volatile string? _failure;
    private TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal LogBrokerTestNode(
        int id, int peerPort, int port, int? kafkaPort, int? registryPort, LogBrokerTestServerOptions options, string? directory)
    {
        Id = id;
        PeerAddress = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{peerPort}");
        _port = port;
        _kafkaPort = kafkaPort;
        _registryAddress = registryPort is null ? "" : string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{registryPort}");
        _options = options;
        _dataDirectory = (directory ?? "/memory") + "/node-" + id.ToString(CultureInfo.InvariantCulture);
        if (directory is null)
        {
            _memory = new MemoryDisk();
            _memoryState = new MemoryStateStore();
        }
    }

    /// <summary>Its id, from 1.</summary>
    public int Id { get; }

    /// <summary>HOST:PORT, the same through restarts.</summary>
    public string Server => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_port}");

    /// <summary>HOST:PORT for Kafka clients, the same through restarts; "" when they are not served.</summary>
    public string KafkaServer => _kafkaPort is { } port ? string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}") : "";

    /// <summary>The address of the schema registry's REST API, the same through restarts; "" when it is not served.</summary>
    public string RegistryUrl => _registryAddress.Length == 0 ? "" : $"http://{_registryAddress}";

    /// <summary>True from a start to the next stop, kill or failure.</summary>
    public bool IsRunning => _node is not null;

    /// <summary>Why the node stopped on its own, such as a failed fsync or its removal from the cluster; null when it did not.</summary>
    public string? Failure => _failure;

    /// <summary>Completes when the node has ended, for any reason.</summary>
    public Task Ended => _ended.Task;

    /// <summary>While true, every write fails and producers get <see cref="ErrorCode.DiskFull"/>. It persists across restarts.</summary>
    public bool IsDiskFull
    {
        get => _isDiskFull;
        set
        {
            _isDiskFull = value;
            if (_disk is { } disk)
            {
                disk.IsFull = value;
            }
        }
    }

    internal string PeerAddress { get; }

    /// <summary>The cluster setting (key and value) for its next start. Null for a standalone node.</summary>
    internal (ConfigKey Key, string Value)? Cluster { get; set; }

    internal Broker? Broker => _node?.Broker;

    internal string StatusText => _node is not { } node ? $"has ended{(_failure is null ? "" : ": " + _failure)}"
        : node.Broker.NotReady?.Message ?? $"has {node.Broker.Status.PartitionsLeaderless} partitions without a leader";

    /// <summary>Starts the node with the data of its previous run. Does nothing if it is running.</summary>
    /// <exception cref="LogBrokerException">It cannot start.</exception>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        await _changes.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_node is null)
            {
                await StartOnceAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            if (_node is null)
            {
                ReleaseStorage();
            }

            _changes.Release();
        }
    }

    /// <summary>Stops it as SIGTERM does: it transfers its partition leaderships first.</summary>
    public Task StopAsync() => EndAsync(static async node => await node.DisposeAsync().ConfigureAwait(false), isKill: false);

    /// <summary>
    /// Ends it as SIGKILL does: connections break, and nothing in progress is finished or written. What it had written is there at the next
    /// start.
    /// </summary>
    public Task KillAsync() => EndAsync(static node => node.KillAsync(), isKill: true);

    /// <summary>Closes client connections and refuses new ones. The node keeps running, and keeps its leaderships.</summary>
    public async Task RefuseConnectionsAsync()
    {
        if (_node is { } node)
        {
            await node.CloseListenersAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Accepts connections again, on the same port.</summary>
    public async Task AcceptConnectionsAsync()
    {
        if (_node is { } node)
        {
            await node.OpenListenersAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Makes every access to the disk wait until <see cref="ResumeDisk"/>. Nothing is acknowledged meanwhile.</summary>
    public void PauseDisk() => _disk?.Pause();

    /// <summary>Ends <see cref="PauseDisk"/>.</summary>
    public void ResumeDisk() => _disk?.Resume();

    /// <summary>
    /// Makes the next fsync fail. The broker does not trust a disk after that: it acknowledges nothing more and ends; see
    /// <see cref="Ended"/> and <see cref="Failure"/>. <see cref="StartAsync"/> starts it again.
    /// </summary>
    public void FailNextFsync() => _disk?.FailNextSync();

    /// <summary>True when it serves, and knows all of these nodes.</summary>
    internal bool IsReadyAmong(IEnumerable<LogBrokerTestNode> nodes) => Broker is { IsBootstrapped: true, NotReady: null } broker
        && broker.Status.PartitionsLeaderless == 0
        && (Cluster is null || !nodes.Select(n => n.Id)
            .Except(broker.DescribeCluster().Nodes.Where(n => n.Registered is not null).Select(n => n.Node.Value)).Any());

    /// <summary>
    /// Handles a fatal failure of the broker. The shutdown runs on the thread pool, because the caller is a broker thread.
    /// </summary>
    internal void Fail(string what, NodeDisk ownerDisk, NodeStateStore state)
    {
        if (!ownerDisk.IsDisconnected && _failure is null)
        {
            _failure = what;
            ownerDisk.Disconnect();
            state.Disconnect();
            _ = Task.Run(() => EndAsync(static node => node.KillAsync(), isKill: false, ownerDisk));
        }
    }

    /// <summary>Stops the node without disconnecting its disk first, and without waiting for requests in flight.</summary>
    internal Task CloseAsync()
    {
        _disk?.Resume();
        return EndAsync(static node => node.KillAsync(), isKill: false);
    }

    private async Task StartOnceAsync(CancellationToken cancellationToken)
    {
        _failure = null;
        _ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _disk = new NodeDisk(_memory ?? (_options.IsPortable ? new PortableDisk() : HostSystem.Disk)) { IsFull = _isDiskFull };
        _state = new NodeStateStore(_memoryState is null ? OpenState() : _memoryState);
        NodeDisk disk = _disk;
        var settings = new EmbeddedNodeSettings
        {
            Configuration = Configuration(),
            Disk = _disk,
            State = _state,
            Fatal = new NodeFailure(this, _disk, _state),
            Time = new WallClock(_options.TimeProvider),
            Loggers = _options.LoggerFactory,
            Removed = why =>
            {
                _failure = why;
                _ = Task.Run(() => EndAsync(static node => node.KillAsync(), isKill: false, disk), CancellationToken.None);
            },
        };
        Result<EmbeddedNode> started = await EmbeddedNode.StartAsync(settings, cancellationToken).ConfigureAwait(false);
        if (!started.IsOk)
        {
            throw new LogBrokerException(started.Error.Code, $"node {Id} cannot start: {started.Error.Message}");
        }

        lock (_clockLock)
        {
            _node = started.Value;
            if (_queueClockAhead > TimeSpan.Zero)
            {
                started.Value.Broker.Queues.AdvanceClock(_queueClockAhead);
            }
        }
    }

    /// <summary>Sets how far the clock of its queues is ahead, now and after a restart. It never goes back.</summary>
    internal void SetQueueClockAhead(TimeSpan ahead)
    {
        lock (_clockLock)
        {
            if (ahead > _queueClockAhead)
            {
                Broker?.Queues.AdvanceClock(ahead - _queueClockAhead);
                _queueClockAhead = ahead;
            }
        }
    }

    /// <summary>Ends the node's current run. If a disk is given, only if that run uses it, because the node may have restarted.</summary>
    private async Task EndAsync(Func<EmbeddedNode, Task> end, bool isKill, NodeDisk? ownerDisk = null)
    {
        if (isKill)
        {
            // First, because a call that met the lost disk would send its error, which a killed process cannot.
            await RefuseConnectionsAsync().ConfigureAwait(false);
            _disk?.Disconnect();
            _state?.Disconnect();
        }

        await _changes.WaitAsync().ConfigureAwait(false);
        try
        {
            if (_node is { } node && (ownerDisk is null || ownerDisk == _disk))
            {
                _node = null;
                try
                {
                    await end(node).ConfigureAwait(false);
                }
                finally
                {
                    ReleaseStorage();
                }
            }
        }
        finally
        {
            _changes.Release();
        }
    }

    private void ReleaseStorage()
    {
        _disk?.Disconnect();
        _disk?.Dispose();
        _state?.Disconnect();
        _state?.Dispose();
        _disk = null;
        _state = null;
        _ended.TrySetResult();
    }

    private RocksStateStore OpenState()
    {
        Directory.CreateDirectory(_dataDirectory);
        return RocksStateStore.Open(_dataDirectory + "/state");
    }

    private Dictionary<string, string> Configuration()
    {
        var configuration = new Dictionary<string, string>(_options.Configuration, StringComparer.OrdinalIgnoreCase)
        {
            ["Node:Id"] = Id.ToString(CultureInfo.InvariantCulture),
            ["Listen:Grpc"] = Server,
            ["Listen:Kafka"] = KafkaServer,
            ["Listen:Registry"] = _registryAddress,
            ["Listen:Http"] = "127.0.0.1:0",
            ["Storage:DataDirectory"] = _dataDirectory,
        };
        if (Cluster is var (key, value))
        {
            configuration[key.Name] = value;
        }

        // Tests move the clock forward on purpose, so disable the clock jump guard.
        configuration.TryAdd("Storage:ClockJumpHold", "0");

        // Allow short session timeouts, so that tests need not wait seconds for a group member to expire.
        configuration.TryAdd("Groups:MinTimeout", "100ms");

        return configuration;
    }

    private sealed class NodeFailure(LogBrokerTestNode node, NodeDisk disk, NodeStateStore state) : IFatalFailure
    {
        public void Fail(string what, Exception cause) =>
            node.Fail($"{what}: {(cause is DiskException ? cause.Message : cause.ToString())}", disk, state);
    }
}
