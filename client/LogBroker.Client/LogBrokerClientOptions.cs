using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Client;

/// <summary>How a <see cref="LogBrokerClient"/> finds and talks to brokers.</summary>
public sealed record LogBrokerClientOptions
{
    /// <summary>The port of a server that is named without one.</summary>
    public const int PortDefault = 7070;

    /// <summary>
    /// Brokers to ask first, as <c>host:port</c> separated by commas; the port defaults to <see cref="PortDefault"/>, and a prefix
    /// <c>http://</c> is allowed. One that answers is enough: it names the others. A client that reaches none of the nodes that it knows
    /// returns to this list. Default <c>localhost:7070</c>.
    /// </summary>
    public string Servers { get; init; } = "localhost:7070";

    /// <summary>Encrypts the connections to all nodes, and checks their certificates. Default null: no TLS.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>A password or token; needs <see cref="Tls"/>. Default null: the client certificate says who calls, if any.</summary>
    public Credentials? Credentials { get; init; }

    /// <summary>
    /// Allows <see cref="Credentials"/> without TLS, for a SASL_PLAINTEXT listener on a network that encrypts by itself. Default false.
    /// </summary>
    public bool SaslPlaintext { get; init; }

    /// <summary>Names this program in logs and quotas; at most 255 bytes of UTF-8. Default: the name of the process.</summary>
    public string ClientId { get; init; } = AppDomain.CurrentDomain.FriendlyName;

    /// <summary>
    /// How long a call looks for a server that can be reached, before it fails with <see cref="ServerUnreachableException"/>. Each server
    /// is tried at least once. Producers and readers that have once been connected wait longer: see
    /// <see cref="ProducerOptions.DeliveryTimeout"/> and <see cref="ReadOptions.UnreachableTimeout"/>. Default 10 seconds, at most 1 hour.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long one server may take to accept a connection before the next one is tried. The slow one is then left alone for up to 10
    /// seconds. Default 2 seconds; 10 ms to 1 minute.
    /// </summary>
    public TimeSpan NodeConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The rack that this program runs in, as brokers name theirs. Readers that may read from followers prefer those of their rack. Default
    /// empty: no preference. At most 255 bytes of UTF-8.
    /// </summary>
    public string Rack { get; init; } = string.Empty;

    /// <summary>How long one call may take in all, retries included. Default 30 seconds, at most 1 hour.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long an answer about topics and leaders is used before the client asks again. Default 5 minutes.</summary>
    public TimeSpan MetadataMaxAge { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The wait before the first retry; it doubles with each further one, with jitter. Default 20 ms.</summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest wait between two retries, unless the broker asks for a longer one. Default 250 ms.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Lets busy producers, readers and tables open a second connection to the same port, which carries their records without HTTP/2.
    /// Where that fails, as behind a proxy, they stay on gRPC. False spares such a proxy the attempts. Default true.
    /// </summary>
    public bool DirectConnections { get; init; } = true;

    /// <summary>Receives the log. Event ids are stable. Default: nothing is logged.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Where time comes from. Default: the system clock.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Where to connect for an address. A broker in a container may not reach the one that it tells its clients.</summary>
    internal Func<string, string> Route { get; init; } = static address => address;

    /// <summary>
    /// Servers, TLS and credentials as the command line finds them: from the variables that <see cref="ClientProfile"/> names, and from the
    /// profile <c>LOGBROKER_PROFILE</c> or the current one. A client looks at neither unless its options come from here.
    /// </summary>
    /// <exception cref="ArgumentException">Something is missing, contradicts itself or cannot be read.</exception>
    /// <exception cref="InvalidDataException">The profile file cannot be used.</exception>
    public static LogBrokerClientOptions FromEnvironment() => new ClientProfile().Complete().ToOptions();

    /// <summary>Servers, TLS and credentials of one profile of <see cref="ProfileFile"/>.</summary>
    /// <exception cref="ArgumentException">There is no such profile, or what it names cannot be read.</exception>
    /// <exception cref="InvalidDataException">The profile file cannot be used.</exception>
    public static LogBrokerClientOptions FromProfile(string name) => ProfileFile.Load().Get(name).ToOptions();

    /// <summary>Throws <see cref="ArgumentException"/> for the first option that is out of its range.</summary>
    /// <exception cref="ArgumentException">It names the option, the value and the range.</exception>
    /// <exception cref="FormatException">The list of servers is empty or an entry is no <c>host:port</c>.</exception>
    public void Validate()
    {
        ServerList.Parse(Servers);
        Check.Text(ClientId, 1, 255, nameof(ClientId));
        Check.Range(ConnectTimeout, TimeSpan.Zero, TimeSpan.FromHours(1), nameof(ConnectTimeout));
        Check.Range(NodeConnectTimeout, TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1), nameof(NodeConnectTimeout));
        Check.Text(Rack, 0, 255, nameof(Rack));
        Check.Range(RequestTimeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1), nameof(RequestTimeout));
        Check.Range(MetadataMaxAge, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1), nameof(MetadataMaxAge));
        Check.Range(RetryBackoff, TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1), nameof(RetryBackoff));
        Check.Range(RetryBackoffMax, RetryBackoff, TimeSpan.FromHours(1), nameof(RetryBackoffMax));
        ArgumentNullException.ThrowIfNull(LoggerFactory);
        ArgumentNullException.ThrowIfNull(TimeProvider);
        if (Tls is not null)
        {
            _ = new TlsFiles(Tls);
        }
        else if (Credentials is not null && !SaslPlaintext)
        {
            throw new ArgumentException(
                $"Credentials ({Credentials}) are not sent without TLS; set Tls too, or SaslPlaintext if the network encrypts");
        }
    }
}
