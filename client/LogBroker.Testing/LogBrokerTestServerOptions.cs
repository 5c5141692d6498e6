using LogBroker.Server.Configuration;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Testing;

/// <summary>The options of a <see cref="LogBrokerTestServer"/>. Immutable.</summary>
public sealed record LogBrokerTestServerOptions
{
    /// <summary>Nodes: 1 or 3. Default 1.</summary>
    public int Nodes { get; init; } = 1;

    /// <summary>
    /// True, the default: data is in memory, which is quicker and needs no RocksDB. False: in a temporary directory, which is removed at
    /// the end, with RocksDB for the small state, as in production.
    /// </summary>
    public bool InMemory { get; init; } = true;

    /// <summary>True: Kafka clients are served too, see <see cref="LogBrokerTestServer.KafkaServers"/>. Default false.</summary>
    public bool ServesKafka { get; init; }

    /// <summary>
    /// True: the schema registry's REST API is served too, see <see cref="LogBrokerTestServer.RegistryUrls"/>. Default false; the SDK's
    /// <c>client.Schemas</c> works without it.
    /// </summary>
    public bool ServesRegistry { get; init; }

    /// <summary>
    /// The wall clock for records, retention, tombstones and table TTLs. Timeouts use the machine's monotonic clock, because sockets do.
    /// Default: the system clock.
    /// </summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>
    /// Settings as named in docs/reference/configuration.md, such as <c>TopicDefaults:Partitions</c>. Addresses, node ids and directories
    /// are the test server's own.
    /// </summary>
    public IReadOnlyDictionary<string, string> Configuration { get; init; } = new Dictionary<string, string>();

    /// <summary>Receives the log of the nodes. Default: nothing is logged.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>The startup timeout. Default 30 seconds.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>True on Windows and macOS, and where the configuration selects the portable disk.</summary>
    internal bool IsPortable => !HostSystem.UsesLinuxCalls || Configuration.Any(setting =>
        string.Equals(setting.Key, ConfigTable.Disk.Name, StringComparison.OrdinalIgnoreCase)
        && string.Equals(setting.Value, HostSystem.Portable, StringComparison.OrdinalIgnoreCase));
}
